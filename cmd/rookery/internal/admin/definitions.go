package admin

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// newDefinitionsCommand returns the command "definitions". A definition is the JSON description of
// one index, task, policy or similar part of a database's configuration. The subcommands keep each
// definition in its own file.
func newDefinitionsCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "definitions", Short: "Keep indexes, tasks and policies in files, and apply them to other environments",
	},
		`FOLDER has one JSON file for each index, analyzer, sorter, subscription, backup task, ETL task, queue sink, replication task and policy, for version control.
Files hold no secrets: tasks name their connection strings, which each environment has for itself. See docs/operate/environments.md.`)
	cmd.Example = `  rookery definitions export http://127.0.0.1:8080/Northwind definitions
  rookery definitions diff http://127.0.0.1:8080/Northwind definitions
  rookery definitions apply http://127.0.0.1:8080/Northwind definitions --yes`
	export := cli.ServerCommand("export URL/DATABASE FOLDER", "Write the definitions of a database to FOLDER",
		cobra.ExactArgs(2), exportDefinitions)
	export.Flags().Bool("prune", false, "delete the files of definitions that the database does not have")
	diff := cli.WithLongHelp(cli.ServerCommand("diff URL/DATABASE FOLDER",
		"Show how the files in FOLDER differ from the database", cobra.ExactArgs(2), diffDefinitions),
		"The exit code is 0 without differences, 1 with differences, and 2 if they could not be compared or a file is refused.")
	apply := cli.WithLongHelp(cli.WithConfirmation(cli.ServerCommand("apply URL/DATABASE FOLDER",
		"Show the differences, then make the database match FOLDER", cobra.ExactArgs(2), applyDefinitions)),
		`All files are checked first: if one is refused, nothing changes. Changed indexes are built side by side, and locked ones stay.
Positions, secrets, preferred nodes and whether a task is paused are kept. New backup tasks and webhooks start disabled.`)
	apply.Flags().Bool("prune", false, "delete the definitions that have no file")
	apply.Flags().Bool("force", false, forceSwitchUsage)
	cmd.AddCommand(
		cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/definitions", export),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/definitions", diff),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/definitions", apply),
	)
	return cmd
}

// definitionPlan lists the differences between definition files and a database. The Action of a
// change is one of these:
//   - Create, Update or Delete.
//   - Keep: the definition has no file, and stays because --prune was not given.
//   - Locked: the definition stays unchanged, and the other changes are applied.
//   - Refused: the change cannot be made, so nothing at all is applied.
type definitionPlan struct {
	Changes []struct{ Kind, Name, File, Action, Note, Diff string }
	// Plan identifies this list of changes. "definitions apply" sends it back with the request that
	// applies them, so that the server refuses if the differences are no longer the confirmed ones.
	Plan     string
	Warnings []string
}

func (p *definitionPlan) count(actions ...string) (n int) {
	for _, c := range p.Changes {
		if slices.Contains(actions, c.Action) {
			n++
		}
	}
	return n
}

func (p *definitionPlan) writeTo(out io.Writer) {
	for _, c := range p.Changes {
		fmt.Fprintf(out, "%s %s", strings.ToLower(c.Action), cli.OneLine(c.File))
		if c.Action == "Keep" {
			fmt.Fprint(out, ": only the database has it\n\n")
			continue
		}
		if c.Note != "" {
			fmt.Fprint(out, ": ", c.Note)
		}
		fmt.Fprintf(out, "\n%s\n", c.Diff)
	}
}

func (p *definitionPlan) summary() string {
	var parts []string
	for _, action := range [][2]string{
		{"Create", "to create"},
		{"Update", "to update"},
		{"Delete", "to delete"},
		{"Keep", "only in the database"},
		{"Locked", "locked"},
		{"Refused", "refused"},
	} {
		if n := p.count(action[0]); n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", action[1]))
		}
	}
	return strings.Join(parts, ", ")
}

// exitCodeError wraps an error and sets the exit code of the process.
type exitCodeError struct {
	error
	code int
}

func (e exitCodeError) ExitCode() int { return e.code }

func (e exitCodeError) Unwrap() error { return e.error }

// compareDefinitions reads the files in folder, asks the server to compare them with the database
// in a dry run, and prints the differences.
func compareDefinitions(cmd *cobra.Command, db cli.Remote, folder string, prune bool) (files []definitionFile, plan definitionPlan, err error) {
	if files, err = readDefinitionFiles(folder); err != nil {
		return nil, plan, err
	}
	if prune && len(files) == 0 {
		return nil, plan, fmt.Errorf("%s has no JSON files, so --prune would delete all definitions", folder)
	}
	err = db.SendJSON(cmd.Context(), http.MethodPost, "/admin/definitions",
		withForce(cmd, cli.Params("dryRun", "true", "prune", strconv.FormatBool(prune))), definitionList{files}, &plan)
	plan.writeTo(cli.TerminalSafe(cmd.OutOrStdout()))
	cli.PrintWarnings(cli.TerminalSafe(cmd.ErrOrStderr()), plan.Warnings)
	return files, plan, err
}

// diffDefinitions implements "definitions diff". As with diff(1), the exit code 1 means that there
// are differences, so failures exit with 2 (cli.ExitUsage) instead.
func diffDefinitions(cmd *cobra.Command, db cli.Remote, args []string) error {
	switch _, plan, err := compareDefinitions(cmd, db, args[0], false); {
	case err != nil:
		return exitCodeError{err, cli.ExitUsage}
	case plan.count("Refused") > 0:
		return exitCodeError{fmt.Errorf("the files cannot be applied: %s", plan.summary()), cli.ExitUsage}
	case len(plan.Changes) > 0:
		return fmt.Errorf("the definitions differ: %s", plan.summary())
	}
	return cli.PrintIfOK(cmd, nil, "No differences.")
}

func applyDefinitions(cmd *cobra.Command, db cli.Remote, args []string) error {
	prune, _ := cmd.Flags().GetBool("prune")
	files, plan, err := compareDefinitions(cmd, db, args[0], prune)
	applicableCount := plan.count("Create", "Update", "Delete")
	switch {
	case err != nil:
		return err
	case plan.count("Refused") > 0:
		return fmt.Errorf("nothing was changed: %s", plan.summary())
	case len(plan.Changes) == 0:
		return cli.PrintIfOK(cmd, nil, "No differences.")
	case applicableCount == 0:
		return cli.PrintIfOK(cmd, nil, "Nothing to change: %s.", plan.summary())
	}
	if err := cli.Confirm(cmd, "change the definitions of database %q (%s)", db.Name, plan.summary()); err != nil {
		return err
	}
	err = db.SendJSON(cmd.Context(), http.MethodPost, "/admin/definitions",
		withForce(cmd, cli.Params("plan", plan.Plan, "prune", strconv.FormatBool(prune))), definitionList{files}, nil)
	return cli.PrintIfOK(cmd, err, "Applied: %s.",
		strings.NewReplacer("to create", "created", "to update", "updated", "to delete", "deleted").Replace(plan.summary()))
}
