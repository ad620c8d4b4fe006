package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// uniqueConstraint is a constraint as the HTTP API represents it.
type uniqueConstraint struct {
	Name, Collection string
	Fields           []string
	CaseSensitive    bool
	Where            string                     `json:",omitempty"`
	State            string                     `json:",omitempty"`
	TotalDuplicates  int64                      `json:",omitempty"`
	Hints            []struct{ Message string } `json:",omitempty"`
}

func newUniqueCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "unique", Short: "Manage the unique constraints of a strict database",
		SuggestFor: []string{"constraint"},
		Example: `  rookery database create http://127.0.0.1:8080/Members --consistency strict
  rookery unique add http://127.0.0.1:8080/Members Users Email
  rookery unique add http://127.0.0.1:8080/Members Users Tenant Login --dry-run
  rookery unique list http://127.0.0.1:8080/Members
  rookery unique remove http://127.0.0.1:8080/Members Users/Email`,
	}, "A unique constraint rejects writes that would give two documents of a collection the same value.")
	list := cli.DatabaseCommand("list URL/DATABASE", "List unique constraints", cobra.ExactArgs(1), listUniqueConstraints)
	remove := cli.DatabaseCommand("remove URL/DATABASE NAME", "Remove a unique constraint", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			err := db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/unique-constraints", cli.Params("name", args[0]), nil, nil)
			return cli.PrintIfOK(cmd, err, "Unique constraint %q removed.", args[0])
		})
	cmd.AddCommand(
		cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/unique-constraints", newUniqueAddCommand()),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/unique-constraints", cli.WithOutput(list)),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/unique-constraints", remove),
	)
	return cmd
}

func newUniqueAddCommand() *cobra.Command {
	var c, added uniqueConstraint
	var isDryRun, makeStrict bool
	cmd := cli.DatabaseCommand("add URL/DATABASE COLLECTION FIELD...", "Make a field, or several together, unique", cobra.MinimumNArgs(3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			c.Collection = args[0]
			c.Fields = args[1:]
			if c.Where == "" && cmd.Flags().Changed("where") {
				return errors.New("--where is empty: leave it out to cover all documents")
			}
			put := func(dryRun bool) error {
				params := cli.Params("dryRun", strconv.FormatBool(dryRun))
				return db.SendJSON(cmd.Context(), http.MethodPut, "/admin/unique-constraints", params, c, &added)
			}
			var err error
			if makeStrict && !isDryRun { // Duplicates must not leave the database in another mode.
				if err = put(true); err == nil {
					_, err = putSetting(cmd, db, "Consistency.Mode", new("Strict"))
				}
			}
			if err == nil {
				err = put(isDryRun)
			}
			if err != nil && strings.Contains(err.Error(), "need a strict database") {
				return fmt.Errorf("%w, or add --make-strict to do that now", err)
			}
			if remote, ok := errors.AsType[*cli.RemoteError](err); ok && len(remote.Duplicates) > 0 {
				return errors.Join(err, showDuplicates(cmd, remote.Duplicates))
			}
			for _, hint := range added.Hints {
				fmt.Fprintln(cmd.ErrOrStderr(), "hint:", cli.OneLine(hint.Message))
			}
			if isDryRun {
				return cli.PrintIfOK(cmd, err, "No duplicates found. Nothing was changed.")
			}
			return cli.PrintIfOK(cmd, err, "Unique constraint %q added.", added.Name)
		})
	cmd.Flags().StringVar(&c.Name, "name", "", "name of the constraint (default: COLLECTION/FIELD+FIELD)")
	cmd.Flags().StringVar(&c.Where, "where", "", "a condition in RQL that selects the documents that must be unique")
	cmd.Flags().BoolVar(&c.CaseSensitive, "case-sensitive", false, "treat strings that differ only in case as different")
	cmd.Flags().BoolVar(&makeStrict, "make-strict", false, "first switch the database to strict consistency, which constraints need")
	cmd.Flags().BoolVar(&isDryRun, "dry-run", false, "only look for duplicates")
	return cli.WithLongHelp(cli.WithOutput(cmd),
		`If existing documents have duplicates, the command lists up to 100 of them, and adds nothing.
Documents in which a field is null or missing are not compared.`)
}

func showDuplicates(cmd *cobra.Command, duplicates []json.RawMessage) error {
	type duplicate struct {
		Values     []json.RawMessage
		IDs        []string
		HasMoreIDs bool
	}
	return cli.ShowResults(cmd, duplicates, func(d *duplicate) any {
		var values []string
		for _, value := range d.Values {
			values = append(values, cli.FormatCell(value))
		}
		if d.HasMoreIDs {
			d.IDs = append(d.IDs, "…")
		}
		return struct{ Value, Documents string }{strings.Join(values, ", "), strings.Join(d.IDs, ", ")}
	}, cli.FullTable)
}

func listUniqueConstraints(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := db.Get(cmd.Context(), "/unique-constraints", nil, &resp); err != nil {
		return err
	}
	results := cli.NoteIfEmpty(cmd, resp.Results, "No unique constraints. Add one with 'rookery unique add'.")
	return cli.ShowResults(cmd, results, func(c *uniqueConstraint) any {
		fields := strings.Join(c.Fields, ", ")
		if c.Where != "" {
			fields += " where " + c.Where
		}
		return struct {
			Name, Collection, Fields string
			CaseSensitive            bool
			State                    string
			Duplicates               int64
		}{c.Name, c.Collection, fields, c.CaseSensitive, c.State, c.TotalDuplicates}
	}, cli.FullTable)
}
