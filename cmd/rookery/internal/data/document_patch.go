package data

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// withParamFlag adds the flag --param (-p) to cmd. Use parseParamFlag to read its values.
func withParamFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringArrayP("param", "p", nil, "parameter as `name=value`; the value is JSON or a plain string; can be repeated")
	return cmd
}

// parseParamFlag returns the values of --param by name. They have the same syntax as the parameters
// of "rookery query".
func parseParamFlag(cmd *cobra.Command) (map[string]json.RawMessage, error) {
	texts, _ := cmd.Flags().GetStringArray("param")
	qr := queryRunner{params: map[string]json.RawMessage{}}
	for _, text := range texts {
		if err := qr.setParam(text); err != nil {
			return nil, err
		}
	}
	return qr.params, nil
}

// patchResult is the response to a patch of one document.
type patchResult struct {
	Status           string
	ModifiedDocument json.RawMessage
	OriginalDocument json.RawMessage // only in a dry run
	Debug            struct {
		Info    []string
		Actions []struct {
			Name      string
			Arguments json.RawMessage
		}
	}
}

// printScriptOutput prints to standard error the lines that the patch script wrote by calling
// output().
func (p *patchResult) printScriptOutput(cmd *cobra.Command) {
	for _, line := range p.Debug.Info {
		cli.Notef(cmd, "output: %s", line)
	}
}

func newDocumentPatchCommand() *cobra.Command {
	var dryRun bool
	cmd := cli.DatabaseCommand("patch URL/DATABASE ID SCRIPT", "Change a document with a script", cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			values, err := parseParamFlag(cmd)
			if err != nil {
				return err
			}
			script, err := cli.ReadScript(cmd, args[1])
			if err != nil {
				return err
			}
			var resp patchResult
			params := cli.Params("id", args[0], "debug", "true", "test", strconv.FormatBool(dryRun))
			err = db.SendJSON(cmd.Context(), http.MethodPatch, "/docs", params,
				cli.Object{"Patch": cli.Object{"Script": script, "Values": values}}, &resp)
			switch resp.printScriptOutput(cmd); {
			case err != nil:
				return err
			case resp.Status == "DocumentDoesNotExist":
				return fmt.Errorf("document %q does not exist", args[0])
			case dryRun:
				return cli.PrintJSON(cmd, resp.ModifiedDocument)
			case resp.Status == "NotModified":
				return cli.PrintIfOK(cmd, nil, "Document %q unchanged.", args[0])
			}
			return cli.PrintIfOK(cmd, nil, "Document %q patched.", args[0])
		})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print the changed document without saving it")
	return cli.Requires(access.WriteDatabase, "PATCH /databases/{db}/docs",
		cli.WithLongHelp(withParamFlag(cmd),
			`SCRIPT is JavaScript: this is the document, and args has the parameters. Use @FILE for a file, or "-" for standard input.
See docs/develop/patching.md.`))
}

// byQueryFlags holds the flags that patch-by-query and delete-by-query share.
type byQueryFlags struct {
	dryRun, noWait, allowStale bool
	rate                       uint32
}

// newCommand returns a command that takes URL/DATABASE QUERY, and stores the values of its flags in
// the receiver. The command calls run with the query and its parameters, as the JSON object that
// the API expects.
func (flags *byQueryFlags) newCommand(
	name, short, dryRunHelp string, run func(cmd *cobra.Command, db cli.Remote, query cli.Object) error,
) *cobra.Command {
	cmd := cli.DatabaseCommand(name+" URL/DATABASE QUERY", short, cli.NonEmptyArgs(2, 2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		values, err := parseParamFlag(cmd)
		if err != nil {
			return err
		}
		text, err := cli.ReadScript(cmd, args[0])
		if err != nil {
			return err
		}
		return run(cmd, db, cli.Object{"Query": text, "QueryParameters": values})
	})
	cmd.Flags().BoolVar(&flags.dryRun, "dry-run", false, dryRunHelp)
	cmd.Flags().BoolVar(&flags.noWait, "no-wait", false, "print the ID of the operation, and let it run on the server")
	cmd.Flags().BoolVar(&flags.allowStale, "allow-stale", false, "do not wait for the index to include all current writes")
	cmd.Flags().Uint32Var(&flags.rate, "rate", 0, "maximum `number` of documents per second (default: no limit)")
	return cli.WithLongHelp(cli.WithConfirmation(withParamFlag(cmd)),
		`The documents are changed in many transactions: if you interrupt the command, those that were changed stay changed. Use @FILE to
read QUERY from a file, or "-" for standard input.`)
}

// confirmAndRun shows the hints of the query, and asks the user to confirm the number of matching
// documents unless --yes is set. It then starts the operation o, and waits for it unless --no-wait
// is set.
//
// confirmAndRun sets o.Path and o.Params itself. o.Name is the verb in the question, such as
// "patch", and pastVerb is the verb in the final message, such as "patched".
func (flags *byQueryFlags) confirmAndRun(cmd *cobra.Command, o cli.Operation, trial byQueryTrial, pastVerb string) error {
	var shown []queryHint
	if yes, _ := cmd.Flags().GetBool("yes"); yes {
		shown = trial.showHints(cmd)
	} else {
		preview, err := trial.show(cmd.Context(), cmd)
		if err != nil {
			return err
		}
		if err := preview.confirm(cmd, o.Name); err != nil {
			return err
		}
		shown = preview.Hints
	}
	return flags.run(cmd, o, shown, pastVerb)
}

// run is the part of confirmAndRun after the confirmation. It does not repeat the hints in shown.
func (flags *byQueryFlags) run(cmd *cobra.Command, o cli.Operation, shown []queryHint, pastVerb string) error {
	o.Path, o.Params = "/queries", url.Values{"allowStale": {strconv.FormatBool(flags.allowStale)}}
	if flags.rate > 0 {
		o.Params.Set("maxOpsPerSec", fmt.Sprint(flags.rate))
	}
	if flags.noWait {
		id, err := o.Start(cmd.Context())
		return cli.PrintIfOK(cmd, err, "%s", id)
	}
	var result struct {
		Total int64
		Hints []queryHint
	}
	err := o.Run(cmd, &result)
	if errors.Is(err, cli.ErrFailed) || errors.Is(err, cli.ErrCanceled) {
		cli.Notef(cmd, "warning: the %s is incomplete, and any documents that it has %s stay %[2]s", o.Name, pastVerb)
	}
	wasShown := func(hint queryHint) bool { return slices.Contains(shown, hint) }
	printHints(cli.TerminalSafe(cmd.ErrOrStderr()), slices.DeleteFunc(result.Hints, wasShown))
	return cli.PrintIfOK(cmd, err, "Documents %s: %d.", pastVerb, result.Total)
}

func newPatchByQueryCommand() *cobra.Command {
	var flags byQueryFlags
	return cli.Requires(access.WriteDatabase, "PATCH /databases/{db}/queries",
		flags.newCommand("patch-by-query", "Change all documents that match a query",
			"count the matches and print the first one as changed, without saving",
			func(cmd *cobra.Command, db cli.Remote, query cli.Object) error {
				trial := byQueryTrial{db: db, query: query, allowStale: flags.allowStale, send: sendPatchTrial}
				if !flags.dryRun {
					o := cli.Operation{Name: "patch", Remote: db, Method: http.MethodPatch, Body: cli.Object{"Query": query}}
					return flags.confirmAndRun(cmd, o, trial, "patched")
				}
				preview, err := trial.show(cmd.Context(), cmd)
				if err != nil {
					return err
				}
				preview.warnIfRefused(cmd)
				if cli.Notef(cmd, "Matching documents: %d. Nothing was saved.", preview.TotalResults); preview.Patched == nil {
					return nil
				}
				preview.Patched.printScriptOutput(cmd)
				return cli.PrintJSON(cmd, preview.Patched.ModifiedDocument)
			}))
}

func newDeleteByQueryCommand() *cobra.Command {
	var flags byQueryFlags
	return cli.Requires(access.WriteDatabase, "DELETE /databases/{db}/queries",
		flags.newCommand("delete-by-query", "Delete all documents that match a query", "count the matches without deleting them",
			func(cmd *cobra.Command, db cli.Remote, query cli.Object) error {
				trial := byQueryTrial{db: db, query: query, allowStale: flags.allowStale, send: sendDeleteTrial}
				if !flags.dryRun {
					o := cli.Operation{Name: "delete", Remote: db, Method: http.MethodDelete, Body: query}
					return flags.confirmAndRun(cmd, o, trial, "deleted")
				}
				preview, err := trial.show(cmd.Context(), cmd)
				preview.warnIfRefused(cmd)
				return cli.PrintIfOK(cmd, err, "Matching documents: %d. Nothing was deleted.", preview.TotalResults)
			}))
}
