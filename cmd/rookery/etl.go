package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

func newETLCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "etl",
		Short: "Send documents to other databases, files, search engines and brokers",
		Example: `  rookery connection-string put http://127.0.0.1:8080/Northwind lake --parquet $PWD/lake
  rookery etl test http://127.0.0.1:8080/Northwind sales --to lake --collection Orders --script "loadToOrders(noPartition(), { Freight: this.Freight })"
  rookery etl put http://127.0.0.1:8080/Northwind sales --to lake --collection Orders --script "loadToOrders(noPartition(), { Freight: this.Freight })"
  rookery etl check http://127.0.0.1:8080/Northwind sales
  rookery etl list http://127.0.0.1:8080/Northwind
  rookery etl show http://127.0.0.1:8080/Northwind sales
  rookery etl status http://127.0.0.1:8080/Northwind sales
  rookery etl dead-letters http://127.0.0.1:8080/Northwind sales
  rookery etl retry http://127.0.0.1:8080/Northwind sales --all
  rookery etl discard http://127.0.0.1:8080/Northwind sales --all
  rookery etl reset http://127.0.0.1:8080/Northwind sales
  rookery etl delete http://127.0.0.1:8080/Northwind sales`,
	}
	cmd.AddCommand(
		newETLPutCommand(), newETLListCommand(), newETLShowCommand(), newETLTestCommand(), newETLCheckCommand(), newETLStatusCommand(), newETLResetCommand(), newETLDeadLettersCommand(),
		onDeadLettersOf("/admin/etl", "task", "retry", "Send dead letters again", "Dead letters to send again"),
		onDeadLettersOf("/admin/etl", "task", "discard", "Remove dead letters; their documents stay", "Dead letters discarded"),
		newETLDeleteCommand(),
	)
	return cmd
}

// remoteETL is what a node tells of an ETL task.
type remoteETL struct {
	TaskName, TaskType, ConnectionStringName, Owner, Status, Reason string
	TaskID                                                          uint64 `json:"TaskId"`
	Transforms                                                      []remoteTransform
}

type remoteTransform struct {
	Name, Status, Reason, NextTry, Guarantee, Note string
	Processed, DeadLetters, HeldTombstones         int64
	BatchSize                                      int
	Lag                                            remoteLag
}

type remoteLag struct {
	Items int64
	More  bool
}

func (l remoteLag) String() string {
	if l.More {
		return strconv.FormatInt(l.Items, 10) + "+"
	}
	return strconv.FormatInt(l.Items, 10)
}

// row returns the columns of the table.
func (t *remoteETL) row() any {
	var sum remoteTransform
	for _, each := range t.Transforms {
		sum.Processed, sum.DeadLetters = sum.Processed+each.Processed, sum.DeadLetters+each.DeadLetters
		sum.Lag = remoteLag{sum.Lag.Items + each.Lag.Items, sum.Lag.More || each.Lag.More}
	}
	return struct {
		Name, Type, To, Status, Owner string
		Processed                     int64
		Lag                           string
		DeadLetters                   int64
		Reason                        string
	}{t.TaskName, strings.TrimSuffix(t.TaskType, "Etl"), t.ConnectionStringName, t.Status, t.Owner, sum.Processed, sum.Lag.String(), sum.DeadLetters, t.Reason}
}

func (t *remoteTransform) row() any {
	return struct {
		Transform, Status           string
		Processed                   int64
		Lag                         string
		DeadLetters, HeldTombstones int64
		Guarantee, NextTry, Reason  string
	}{t.Name, t.Status, t.Processed, t.Lag.String(), t.DeadLetters, t.HeldTombstones, t.Guarantee, t.NextTry, t.Reason}
}

// etlStats decodes what the node tells of one task.
func (d remoteDatabase) etlStats(ctx context.Context, name string, into any) error {
	var got struct{ Results []json.RawMessage }
	if err := d.get(ctx, "/etl/stats", url.Values{"name": {name}}, &got); err != nil {
		return err
	}
	if len(got.Results) != 1 {
		return fmt.Errorf("there is no ETL task %q", name)
	}
	return json.Unmarshal(got.Results[0], into)
}

// etlConfiguration returns the definition of a task.
func (d remoteDatabase) etlConfiguration(ctx context.Context, t remoteETL) (json.RawMessage, error) {
	var got struct{ Configuration json.RawMessage }
	err := d.get(ctx, "/task", url.Values{"taskName": {t.TaskName}, "type": {t.TaskType}}, &got)
	return got.Configuration, err
}

// onETL returns a command on a task that exists.
func onETL(verb, short string, do func(cmd *cobra.Command, db remoteDatabase, t remoteETL) error) *cobra.Command {
	return onDatabase(verb+" URL/DATABASE NAME", short, named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var t remoteETL
		if err := db.etlStats(cmd.Context(), args[0], &t); err != nil {
			return err
		}
		return do(cmd, db, t)
	})
}

func newETLListCommand() *cobra.Command {
	return withOutput(onDatabase("list URL/DATABASE", "List ETL tasks with their owners and lag", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		var got struct{ Results []json.RawMessage }
		if err := db.get(cmd.Context(), "/etl/stats", nil, &got); err != nil {
			return err
		}
		return showResults(cmd, noteIfEmpty(cmd, got.Results, "No ETL tasks. Create one with rookery etl put."), (*remoteETL).row, wholeTable)
	}))
}

func newETLShowCommand() *cobra.Command {
	return onETL("show", "Print the definition of an ETL task, as put --file takes it", func(cmd *cobra.Command, db remoteDatabase, t remoteETL) error {
		text, err := db.etlConfiguration(cmd.Context(), t)
		if err != nil {
			return err
		}
		return printJSON(cmd, escapeControls(withPlainSigns(text)))
	})
}

func newETLStatusCommand() *cobra.Command {
	return withOutput(onDatabase("status URL/DATABASE NAME", "Show how each transform of an ETL task stands", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var got struct{ Transforms []json.RawMessage }
		if err := db.etlStats(cmd.Context(), args[0], &got); err != nil {
			return err
		}
		var notes []string
		err := showResults(cmd, got.Transforms, func(t *remoteTransform) any {
			if t.Note != "" {
				notes = append(notes, t.Name+": "+t.Note)
			}
			return t.row()
		}, wholeTable)
		for _, text := range notes {
			note(cmd, "%s", text)
		}
		return err
	}))
}

func newETLResetCommand() *cobra.Command {
	var transform, from string
	cmd := onETL("reset", "Send all documents again, or go on from another point", func(cmd *cobra.Command, db remoteDatabase, t remoteETL) error {
		params := given("configurationName", t.TaskName, "transformationName", transform, "from", from)
		what := fmt.Sprintf("ETL task %q", t.TaskName)
		if transform != "" {
			what = fmt.Sprintf("Transform %q of %s", transform, what)
		}
		return said(cmd, db.exchange(cmd.Context(), "RESET", "/admin/etl", params, nil, nil), "%s starts again from %s.", what, cmp.Or(from, "the beginning"))
	})
	cmd.Flags().StringVar(&transform, "transform", "", "reset only the transform with this `name`")
	cmd.Flags().StringVar(&from, "from", "", "beginning (the default), now, a time or a change vector")
	return cmd
}

func newETLDeleteCommand() *cobra.Command {
	return onETL("delete", "Delete an ETL task with its dead letters; what it has sent stays", func(cmd *cobra.Command, db remoteDatabase, t remoteETL) error {
		params := url.Values{"id": {strconv.FormatUint(t.TaskID, 10)}, "type": {t.TaskType}}
		return said(cmd, db.exchange(cmd.Context(), http.MethodDelete, "/admin/tasks", params, nil, nil), "ETL task %q deleted.", t.TaskName)
	})
}

func newETLDeadLettersCommand() *cobra.Command {
	var transform string
	var start, limit int
	cmd := onDatabase("dead-letters URL/DATABASE NAME", "List the documents that an ETL task could not send", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var got struct {
			TotalResults int
			Results      []json.RawMessage
		}
		if err := db.get(cmd.Context(), "/etl/dead-letters", given("name", args[0], "transform", transform, "start", strconv.Itoa(start), "pageSize", strconv.Itoa(limit)), &got); err != nil {
			return err
		}
		if next := start + len(got.Results); got.TotalResults == 0 {
			note(cmd, "No dead letters.")
		} else if next < got.TotalResults {
			note(cmd, "Showing %d of %d. Continue with --start %d.", len(got.Results), got.TotalResults, next)
		}
		type letter struct {
			ID, Transform, Step string
			Line                *int
			FailedAt, Error     string
		}
		return showResults(cmd, got.Results, func(l *letter) any { return l }, wholeTable)
	})
	cmd.Long = cmd.Short + ".\nThe formats json and ndjson also have the input of the script."
	cmd.Flags().StringVar(&transform, "transform", "", "only those of the transform with this `name`")
	cmd.Flags().IntVar(&start, "start", 0, "how many to skip")
	cmd.Flags().IntVar(&limit, "limit", 100, "how many to list")
	return withOutput(cmd)
}
