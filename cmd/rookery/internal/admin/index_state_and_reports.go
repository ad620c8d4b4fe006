package admin

import (
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// indexStateAndReportCommands returns the commands that change the state of indexes, and the
// commands that report on an index or a definition.
func indexStateAndReportCommands() []*cobra.Command {
	return []*cobra.Command{
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/indexes/stop",
			newIndexChangeCommand("pause", "Pause indexes on one node until the database reloads", http.MethodPost,
				"/admin/indexes/stop", "paused")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/indexes/start",
			newIndexChangeCommand("resume", "Resume paused indexes", http.MethodPost, "/admin/indexes/start", "resumed")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/indexes/disable",
			newIndexChangeCommand("disable", "Disable indexes on all nodes, also after a restart", http.MethodPost,
				"/admin/indexes/disable", "disabled")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/indexes/enable",
			newIndexChangeCommand("enable", "Enable disabled indexes", http.MethodPost, "/admin/indexes/enable", "enabled")),
		cli.Requires(access.WriteDatabase, "DELETE /databases/{db}/indexes/errors",
			newIndexChangeCommand("clear-errors", "Clear the indexing errors of indexes", http.MethodDelete,
				"/indexes/errors", "cleared of errors")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/indexes/set-lock",
			newIndexModeCommand("lock", "unlocked|ignore|error", "Set whether changes of a definition are ignored or refused", "Mode",
				[2]string{"unlocked", "Unlock"}, [2]string{"ignore", "LockedIgnore"}, [2]string{"error", "LockedError"})),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/indexes/set-priority",
			newIndexModeCommand("priority", "low|normal|high", "Set the priority of an index", "Priority",
				[2]string{"low", "Low"}, [2]string{"normal", "Normal"}, [2]string{"high", "High"})),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes/terms",
			cli.WithLimit(cli.DatabaseCommand("terms URL/DATABASE NAME FIELD", "List the terms of an index field",
				cli.NonEmptyArgs(3, 3), listTerms))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes/performance",
			cli.WithOutput(cli.DatabaseCommand("performance URL/DATABASE NAME",
				"List the recent batches of an index with their durations", cli.NonEmptyArgs(2, 2), listBatches))),
		newMapReduceCommand(),
		newIndexTestCommand(),
	}
}

// newIndexModeCommand returns a command that sets the lock mode or the priority of an index to one
// of choices (see [cli.ParseChoice]). verb names both the command and its route, /indexes/set-VERB.
// property is the JSON property that holds the choice in the request.
func newIndexModeCommand(verb, choicesUsage, short, property string, choices ...[2]string) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE NAME "+choicesUsage, short, cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			value, err := cli.ParseChoice(args[1], choices...)
			if err != nil {
				return err
			}
			err = db.SendJSON(cmd.Context(), http.MethodPost, "/indexes/set-"+verb, nil,
				cli.Object{"IndexNames": args[:1], property: value}, nil)
			if err == nil {
				cli.Notef(cmd, "index %s: %s set to %s", args[0], verb, args[1])
			}
			return err
		})
}

func listTerms(cmd *cobra.Command, db cli.Remote, args []string) error {
	var resp struct{ Terms []string }
	if err := db.Get(cmd.Context(), "/indexes/terms",
		cli.Params("name", args[0], "field", args[1], "pageSize", cli.PageSize(cmd)), &resp); err != nil {
		return cli.ReplaceNotFound(err, "index %s not found", args[0])
	}
	rows := make([]struct{ Term string }, len(resp.Terms))
	for i, term := range resp.Terms {
		rows[i].Term = term
	}
	return cli.ShowList(cmd, cli.ApplyLimit(cmd, rows, "No terms. 'rookery index show' prints the definition with its fields."))
}

// listBatches implements "index performance". An index processes changes in batches, and the
// command prints a row for each recent one. InputCount counts the items passed to the index's maps,
// OutputCount counts the entries that the maps produced, and EndedBy is the reason why the batch
// ended.
func listBatches(cmd *cobra.Command, db cli.Remote, args []string) error {
	type batch struct {
		Started                              string
		DurationInMs                         float64
		InputCount, OutputCount, FailedCount int64
		EndedBy                              string
	}
	var resp struct {
		Results []struct{ Performance []json.RawMessage }
	}
	if err := db.Get(cmd.Context(), "/indexes/performance", url.Values{"name": args}, &resp); err != nil || len(resp.Results) == 0 {
		return cli.ReplaceNotFound(err, "index %s not found", args[0])
	}
	return cli.ShowResults(cmd,
		cli.NoteIfEmpty(cmd, resp.Results[0].Performance, "No batches since the index was loaded."),
		func(b *batch) any { return b }, cli.FullTable)
}

func newMapReduceCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes/map-reduce",
		cli.DatabaseCommand("map-reduce URL/DATABASE NAME ID",
			"Print how a document contributes to the results of an index", cli.NonEmptyArgs(3, 3),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				var tree json.RawMessage
				if err := db.Get(cmd.Context(), "/indexes/map-reduce", cli.Params("name", args[0], "docId", args[1]), &tree); err != nil {
					return cli.ReplaceNotFound(err, "index %s not found", args[0])
				}
				return cli.PrintJSON(cmd, tree)
			}))
}

func newIndexTestCommand() *cobra.Command {
	var count uint16
	cmd := cli.DatabaseCommand("test URL/DATABASE FILE",
		"Test a definition on some documents, without saving it", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			text, err := cli.ReadFileOrStdin(cmd.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			definitions, err := parseIndexDefinitions(text, "Test")
			for i := 0; err == nil && i < len(definitions); i++ {
				var result json.RawMessage
				if err = db.SendJSON(cmd.Context(), http.MethodPost, "/indexes/test", nil,
					cli.Object{"Definition": definitions[i], "Documents": count}, &result); err == nil {
					err = cli.PrintJSON(cmd, result)
				}
			}
			return err
		})
	cmd.Flags().Uint16Var(&count, "documents", 10, "`number` of documents to test on")
	return cli.Requires(access.ReadDatabase, "POST /databases/{db}/indexes/test",
		cli.WithLongHelp(cmd, `FILE is as for "rookery index put".`))
}
