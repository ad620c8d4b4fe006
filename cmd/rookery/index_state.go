package main

import (
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"
)

// indexStateCommands returns the commands that change how indexes run, and those that look into one.
func indexStateCommands() []*cobra.Command {
	return []*cobra.Command{
		newIndexChangeCommand("pause", "Pause indexes on one node until the database reloads", http.MethodPost, "/admin/indexes/stop", "paused"),
		newIndexChangeCommand("resume", "Resume paused indexes", http.MethodPost, "/admin/indexes/start", "resumed"),
		newIndexChangeCommand("disable", "Disable indexes on all nodes, also after a restart", http.MethodPost, "/admin/indexes/disable", "disabled"),
		newIndexChangeCommand("enable", "Enable disabled indexes", http.MethodPost, "/admin/indexes/enable", "enabled"),
		newIndexChangeCommand("clear-errors", "Clear the indexing errors of indexes", http.MethodDelete, "/indexes/errors", "cleared of errors"),
		newIndexModeCommand("lock", "unlocked|ignore|error", "Set whether changes of a definition are ignored or refused", "Mode",
			[2]string{"unlocked", "Unlock"}, [2]string{"ignore", "LockedIgnore"}, [2]string{"error", "LockedError"}),
		newIndexModeCommand("priority", "low|normal|high", "Set the priority of an index", "Priority",
			[2]string{"low", "Low"}, [2]string{"normal", "Normal"}, [2]string{"high", "High"}),
		withLimit(onDatabase("terms URL/DATABASE NAME FIELD", "List the terms of an index field", named(3, 3), listTerms)),
		withOutput(onDatabase("performance URL/DATABASE NAME", "List the recent batches of an index with their durations", named(2, 2), listBatches)),
		newMapReduceCommand(), newIndexTestCommand(),
	}
}

func newIndexModeCommand(verb, words, short, property string, choices ...[2]string) *cobra.Command {
	return onDatabase(verb+" URL/DATABASE NAME "+words, short, named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		value, err := choose(args[1], choices...)
		if err != nil {
			return err
		}
		err = db.exchange(cmd.Context(), http.MethodPost, "/indexes/set-"+verb, nil, object{"IndexNames": args[:1], property: value}, nil)
		if err == nil {
			note(cmd, "index %s: %s set to %s", args[0], verb, args[1])
		}
		return err
	})
}

func listTerms(cmd *cobra.Command, db remoteDatabase, args []string) error {
	var got struct{ Terms []string }
	if err := db.get(cmd.Context(), "/indexes/terms", given("name", args[0], "field", args[1], "pageSize", pageSize(cmd)), &got); err != nil {
		return orMissing(err, "index %s not found", args[0])
	}
	rows := make([]struct{ Term string }, len(got.Terms))
	for i, term := range got.Terms {
		rows[i].Term = term
	}
	return showAll(cmd, limited(cmd, rows, "No terms. 'rookery index show' prints the definition with its fields."))
}

func listBatches(cmd *cobra.Command, db remoteDatabase, args []string) error {
	type batch struct {
		Started                              string
		DurationInMs                         float64
		InputCount, OutputCount, FailedCount int64
		EndedBy                              string
	}
	var got struct {
		Results []struct{ Performance []json.RawMessage }
	}
	if err := db.get(cmd.Context(), "/indexes/performance", url.Values{"name": args}, &got); err != nil || len(got.Results) == 0 {
		return orMissing(err, "index %s not found", args[0])
	}
	return showResults(cmd, noteIfEmpty(cmd, got.Results[0].Performance, "No batches since the index was loaded."), func(b *batch) any { return b }, wholeTable)
}

func newMapReduceCommand() *cobra.Command {
	return onDatabase("map-reduce URL/DATABASE NAME ID", "Print how a document contributes to the results of an index", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var tree json.RawMessage
		if err := db.get(cmd.Context(), "/indexes/map-reduce", given("name", args[0], "docId", args[1]), &tree); err != nil {
			return orMissing(err, "index %s not found", args[0])
		}
		return printJSON(cmd, tree)
	})
}

func newIndexTestCommand() *cobra.Command {
	var count uint16
	cmd := onDatabase("test URL/DATABASE FILE", "Print what a definition makes of some documents, without saving it", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		text, err := readFileOr(cmd.InOrStdin(), args[0])
		if err != nil {
			return err
		}
		definitions, err := readDefinitions(text, "Test")
		for i := 0; err == nil && i < len(definitions); i++ {
			var result json.RawMessage
			if err = db.exchange(cmd.Context(), http.MethodPost, "/indexes/test", nil, object{"Definition": definitions[i], "Documents": count}, &result); err == nil {
				err = printJSON(cmd, result)
			}
		}
		return err
	})
	cmd.Flags().Uint16Var(&count, "documents", 10, "`number` of documents to test on")
	return explained(cmd, `FILE is as for "rookery index put".`)
}
