package task

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// deadLetterKind describes the dead letters of one kind of task: subscriptions, ETL tasks or queue
// sinks. A dead letter records a document or message that the task could not deliver, and waits for
// a user to retry or discard it.
type deadLetterKind struct {
	taskNoun string // the noun for the task in help texts

	listPath         string            // the route that lists dead letters, relative to the database
	changePath       string            // the parent of the routes "retry" and "discard"
	changePermission access.Permission // the permission of the routes below changePath

	// listShort, retryShort and discardShort are the short help texts of the three commands.
	listShort    string
	listDetails  string // an optional second line for the long help
	retryShort   string
	discardShort string
	retriedLabel string // printed before the number of retried dead letters

	hasRetries    bool // the task retries before it gives up; adds --retrying
	hasTransforms bool // each dead letter belongs to a transform (a script of an ETL task); adds --transform
	// errEmptyName, if not nil, is the error that "dead-letters" returns for an empty task name, in
	// place of the generic usage error for an empty argument.
	errEmptyName error
}

// deadLetterCommands returns the commands "dead-letters", "retry" and "discard" for one kind of
// task. Columns is a struct type into which each dead letter is decoded; its fields become the
// columns of the table.
func deadLetterCommands[Columns any](kind deadLetterKind) []*cobra.Command {
	return []*cobra.Command{
		newDeadLetterListCommand[Columns](kind),
		newDeadLetterChangeCommand(kind, "retry", kind.retryShort, kind.retriedLabel),
		newDeadLetterChangeCommand(kind, "discard", kind.discardShort, "Dead letters discarded"),
	}
}

func newDeadLetterListCommand[Columns any](kind deadLetterKind) *cobra.Command {
	var flags deadLetterFlags
	list := func(cmd *cobra.Command, db cli.Remote, args []string) error {
		results, err := kind.list(cmd, db, args[0], flags)
		if err != nil {
			return err
		}
		return cli.ShowResults(cmd, results, func(row *Columns) any { return row }, cli.FullTable)
	}
	checkArgs := cli.NonEmptyArgs(2, 2)
	if kind.errEmptyName != nil {
		checkArgs = cobra.ExactArgs(2)
	}
	cmd := cli.DatabaseCommand("dead-letters URL/DATABASE NAME", kind.listShort, checkArgs, list)
	if kind.listDetails != "" {
		cmd.Long = cmd.Short + ".\n" + kind.listDetails
	}
	if kind.hasRetries {
		cmd.Flags().BoolVar(&flags.retrying, "retrying", false, "list the documents that wait for a retry instead")
	}
	if kind.hasTransforms {
		cmd.Flags().StringVar(&flags.transform, "transform", "", "only those of the transform with this `name`")
	}
	cmd.Flags().IntVar(&flags.start, "start", 0, "how many to skip")
	cmd.Flags().IntVar(&flags.limit, "limit", 100, "how many to list")
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}"+kind.listPath, cli.WithOutput(cmd))
}

// deadLetterFlags holds the flags of the command "dead-letters".
type deadLetterFlags struct {
	start, limit int
	retrying     bool
	transform    string
}

// list returns one page of the dead letters of the named task. It prints a note if there are no
// dead letters, or if more pages follow.
func (k deadLetterKind) list(cmd *cobra.Command, db cli.Remote, name string, flags deadLetterFlags) ([]json.RawMessage, error) {
	if name == "" && k.errEmptyName != nil {
		return nil, k.errEmptyName
	}
	params := cli.Params("name", name, "transform", flags.transform)
	params.Set("start", strconv.Itoa(flags.start))
	params.Set("pageSize", strconv.Itoa(flags.limit))
	emptyNote := "No dead letters."
	switch {
	case flags.retrying:
		params.Set("state", "Retrying")
		emptyNote = "No documents wait for a retry."
	case k.hasRetries:
		params.Set("state", "Dead")
	}

	var page struct {
		TotalResults int
		Results      []json.RawMessage
	}
	if err := db.Get(cmd.Context(), k.listPath, params, &page); err != nil {
		return nil, err
	}
	switch next := flags.start + len(page.Results); {
	case page.TotalResults == 0:
		cli.Notef(cmd, "%s", emptyNote)
	case next < page.TotalResults:
		cli.Notef(cmd, "Showing %d of %d. Continue with --start %d.", len(page.Results), page.TotalResults, next)
	}
	return page.Results, nil
}

// newDeadLetterChangeCommand returns the command "retry" or "discard", depending on verb. The
// command acts on the dead letters with the given IDs, or on all of them. It prints label and the
// number of affected dead letters.
func newDeadLetterChangeCommand(kind deadLetterKind, verb, short, label string) *cobra.Command {
	var all bool
	path := kind.changePath + "/" + verb
	change := func(cmd *cobra.Command, db cli.Remote, args []string) error {
		name, ids := args[0], args[1:]
		if all == (len(ids) > 0) {
			return cli.Usagef("pass either document IDs or --all")
		}
		selection := map[string]any{"Ids": ids}
		if all {
			selection = map[string]any{"All": true}
		}
		var result struct{ Count int64 }
		err := db.SendJSON(cmd.Context(), http.MethodPost, path, url.Values{"name": {name}}, selection, &result)
		return cli.PrintIfOK(cmd, err, "%s: %d.", label, result.Count)
	}
	cmd := cli.DatabaseCommand(verb+" URL/DATABASE NAME [ID...]", short, cobra.MinimumNArgs(2), change)
	cmd.Flags().BoolVar(&all, "all", false, "all dead letters of the "+kind.taskNoun)
	return cli.Requires(kind.changePermission, "POST /databases/{db}"+path, cmd)
}
