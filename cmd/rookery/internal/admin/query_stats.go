package admin

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// newQueryStatsCommands returns the subcommands of "operation" that describe past queries.
func newQueryStatsCommands() []*cobra.Command {
	return []*cobra.Command{
		cli.WithLongHelp(
			newQueryListCommand("shapes", "List the queries that took the most time", "/debug/queries/shapes", (*shapeInfo).row),
			"A shape is a query without its values. Each node counts its own queries, since it opened the database.\n"+
				"A note such as OpenRange:3 means that three calls had a hint of that kind."),
		cli.WithLongHelp(
			newQueryListCommand("slow-queries", "List the latest slow queries", "/debug/queries/slow", (*slowQueryInfo).row),
			"Each node keeps the last 256 queries that took at least Monitoring.SlowQueryInMs, without their values."),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/debug/queries/index-advice",
			cli.WithOutput(cli.DatabaseCommand("advice URL/DATABASE", "Suggest cheaper queries, and indexes to delete",
				cobra.ExactArgs(1), listAdvice))),
	}
}

// newQueryListCommand returns a command that prints the first results of a route.
func newQueryListCommand[T any](verb, short, path string, row func(*T) any) *cobra.Command {
	var limit int
	cmd := cli.DatabaseCommand(verb+" URL/DATABASE", short, cobra.ExactArgs(1), func(cmd *cobra.Command, db cli.Remote, _ []string) error {
		if limit < 1 {
			return cli.Usagef("--limit must be at least 1")
		}
		var resp struct{ Results []json.RawMessage }
		if err := db.Get(cmd.Context(), path, cli.Params("pageSize", strconv.Itoa(limit)), &resp); err != nil {
			return err
		}
		return cli.ShowResults(cmd, cli.NoteIfEmpty(cmd, resp.Results, "This node has recorded none."), row, cli.FullTable)
	})
	cmd.Flags().IntVar(&limit, "limit", 20, "the most rows to print")
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}"+path, cli.WithOutput(cmd))
}

type shapeInfo struct {
	Kind, Shape                     string
	Calls, Errors, Results, Scanned int64
	TotalInMs, P50InMs, P99InMs     float64
	Marks, Advice                   []struct{ Kind, Text, Query string }
	Hints                           []hintCount
}

type hintCount struct {
	Kind  string
	Calls int64
}

func (s *shapeInfo) row() any {
	var notes []string
	for _, note := range slices.Concat(s.Marks, s.Advice) {
		notes = append(notes, note.Kind)
	}
	for _, hint := range s.Hints {
		notes = append(notes, hint.Kind+":"+strconv.FormatInt(hint.Calls, 10))
	}
	return struct{ TotalInMs, Calls, P50InMs, P99InMs, Errors, Results, Scanned, Notes, Kind, Shape any }{
		s.TotalInMs, s.Calls, s.P50InMs, s.P99InMs, s.Errors, s.Results, s.Scanned, strings.Join(notes, " "), s.Kind, s.Shape,
	}
}

type slowQueryInfo struct {
	StartTime                   time.Time
	DurationInMs, IndexWaitInMs float64
	Results                     int64
	Error, TraceID, Kind, Shape string
}

func (q *slowQueryInfo) row() any {
	return struct{ Started, DurationInMs, IndexWaitInMs, Results, Error, Trace, Kind, Shape any }{
		cli.FormatTime(q.StartTime), q.DurationInMs, q.IndexWaitInMs, q.Results, q.Error, q.TraceID, q.Kind, q.Shape,
	}
}

func listAdvice(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var shapes struct{ Results []shapeInfo }
	if err := db.Get(cmd.Context(), "/debug/queries/shapes", nil, &shapes); err != nil {
		return err
	}
	var indexes struct {
		Results []struct{ Kind, Index, Text, Command string }
	}
	if err := db.Get(cmd.Context(), "/debug/queries/index-advice", nil, &indexes); err != nil {
		return err
	}
	type row struct{ Kind, Subject, Use, Advice string }
	var rows []row
	for _, s := range shapes.Results {
		for _, a := range s.Advice {
			rows = append(rows, row{a.Kind, s.Shape, a.Query, a.Text})
		}
	}
	for _, a := range indexes.Results {
		rows = append(rows, row{a.Kind, a.Index, a.Command, a.Text})
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, rows, "No advice."))
}
