package task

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

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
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
		newETLPutCommand(),
		newETLListCommand(),
		newETLShowCommand(),
		newETLTestCommand(),
		newETLCheckCommand(),
		newETLStatusCommand(),
		newETLResetCommand(),
		newETLDeleteCommand(),
	)
	cmd.AddCommand(deadLetterCommands[etlDeadLetter](deadLetterKind{
		taskNoun:         "task",
		listPath:         "/etl/dead-letters",
		changePath:       "/admin/etl/dead-letters",
		changePermission: access.AdminDatabase,
		listShort:        "List the documents that an ETL task could not send",
		listDetails:      "The formats json and ndjson also have the input of the script.",
		retryShort:       "Send dead letters again",
		discardShort:     "Remove dead letters; their documents stay",
		retriedLabel:     "Dead letters to send again",
		hasTransforms:    true,
	})...)
	return cmd
}

// etlDeadLetter holds the table columns of a dead letter. Step says where the document failed:
// "Transform" (in the script) or "Load" (at the destination). Line is the line of the script, if
// the error has one.
type etlDeadLetter struct {
	ID, Transform, Step string
	Line                *int
	FailedAt, Error     string
}

// etlStatus is the server's report on an ETL task.
type etlStatus struct {
	TaskName, TaskType, ConnectionStringName, Owner, Status, Reason string
	TaskID                                                          uint64 `json:"TaskId"`
	Transforms                                                      []transformStatus
}

// transformStatus is the server's report on one transform of an ETL task. A transform is a script
// together with the collections that it reads. Guarantee describes the effect at the destination of
// a batch that is repeated after a failure. HeldTombstones counts the tombstones that are retained
// because the transform has not processed them yet.
type transformStatus struct {
	Name, Status, Reason, NextTry, Guarantee, Note string
	Processed, DeadLetters, HeldTombstones         int64
	BatchSize                                      int
	Lag                                            etlLag
}

// etlLag is the number of changes that a transform has not processed yet. If More is true, the
// server stopped counting, and Items is a lower bound.
type etlLag struct {
	Items int64
	More  bool
}

func (l etlLag) String() string {
	if l.More {
		return strconv.FormatInt(l.Items, 10) + "+"
	}
	return strconv.FormatInt(l.Items, 10)
}

// row returns the table row of the task, with totals over its transforms.
func (s *etlStatus) row() any {
	var sum transformStatus
	for _, transform := range s.Transforms {
		sum.Processed, sum.DeadLetters = sum.Processed+transform.Processed, sum.DeadLetters+transform.DeadLetters
		sum.Lag = etlLag{sum.Lag.Items + transform.Lag.Items, sum.Lag.More || transform.Lag.More}
	}
	return struct {
		Name, Type, To, Status, Owner string
		Processed                     int64
		Lag                           string
		DeadLetters                   int64
		Reason                        string
	}{
		s.TaskName, strings.TrimSuffix(s.TaskType, "Etl"), s.ConnectionStringName, s.Status, s.Owner, sum.Processed,
		sum.Lag.String(), sum.DeadLetters, s.Reason,
	}
}

func (t *transformStatus) row() any {
	return struct {
		Transform, Status           string
		Processed                   int64
		Lag                         string
		DeadLetters, HeldTombstones int64
		Guarantee, NextTry, Reason  string
	}{t.Name, t.Status, t.Processed, t.Lag.String(), t.DeadLetters, t.HeldTombstones, t.Guarantee, t.NextTry, t.Reason}
}

// getETLStatus decodes the server's report on the named task into result.
func getETLStatus(ctx context.Context, db cli.Remote, name string, result any) error {
	var resp struct{ Results []json.RawMessage }
	if err := db.Get(ctx, "/etl/stats", url.Values{"name": {name}}, &resp); err != nil {
		return err
	}
	if len(resp.Results) != 1 {
		return fmt.Errorf("there is no ETL task %q", name)
	}
	return json.Unmarshal(resp.Results[0], result)
}

// getETLDefinition returns the definition of a task, which the API calls its configuration.
func getETLDefinition(ctx context.Context, db cli.Remote, task etlStatus) (json.RawMessage, error) {
	var resp struct{ Configuration json.RawMessage }
	err := db.Get(ctx, "/task", url.Values{"taskName": {task.TaskName}, "type": {task.TaskType}}, &resp)
	return resp.Configuration, err
}

// newETLActionCommand returns a command that looks up an ETL task by name, and calls action with
// it.
func newETLActionCommand(verb, short string, action func(cmd *cobra.Command, db cli.Remote, task etlStatus) error) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE NAME", short, cli.NonEmptyArgs(2, 2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		var task etlStatus
		if err := getETLStatus(cmd.Context(), db, args[0], &task); err != nil {
			return err
		}
		return action(cmd, db, task)
	})
}

func newETLListCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/etl/stats",
		cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List ETL tasks with their owners and lag", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				var resp struct{ Results []json.RawMessage }
				if err := db.Get(cmd.Context(), "/etl/stats", nil, &resp); err != nil {
					return err
				}
				return cli.ShowResults(cmd,
					cli.NoteIfEmpty(cmd, resp.Results, "No ETL tasks. Create one with rookery etl put."), (*etlStatus).row,
					cli.FullTable)
			})))
}

func newETLShowCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/task",
		newETLActionCommand("show", "Print the definition of an ETL task, as put --file takes it",
			func(cmd *cobra.Command, db cli.Remote, task etlStatus) error {
				text, err := getETLDefinition(cmd.Context(), db, task)
				if err != nil {
					return err
				}
				return cli.PrintJSON(cmd, cli.EscapeControls(cli.UnescapeHTML(text)))
			}))
}

func newETLStatusCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/etl/stats",
		cli.WithOutput(cli.DatabaseCommand("status URL/DATABASE NAME", "Show the status of each transform of an ETL task", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				var resp struct{ Transforms []json.RawMessage }
				if err := getETLStatus(cmd.Context(), db, args[0], &resp); err != nil {
					return err
				}
				var notes []string
				err := cli.ShowResults(cmd, resp.Transforms, func(t *transformStatus) any {
					if t.Note != "" {
						notes = append(notes, t.Name+": "+t.Note)
					}
					return t.row()
				}, cli.FullTable)
				for _, text := range notes {
					cli.Notef(cmd, "%s", text)
				}
				return err
			})))
}

func newETLResetCommand() *cobra.Command {
	var transform, from string
	cmd := newETLActionCommand("reset", "Send all documents again, or continue from another point", func(cmd *cobra.Command, db cli.Remote, task etlStatus) error {
		params := cli.Params("configurationName", task.TaskName, "transformationName", transform, "from", from)
		subject := fmt.Sprintf("ETL task %q", task.TaskName)
		if transform != "" {
			subject = fmt.Sprintf("Transform %q of %s", transform, subject)
		}
		return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), "RESET", "/admin/etl", params, nil, nil),
			"%s starts again from %s.", subject, cmp.Or(from, "the beginning"))
	})
	cmd.Flags().StringVar(&transform, "transform", "", "reset only the transform with this `name`")
	cmd.Flags().StringVar(&from, "from", "", "beginning (the default), now, a time or a change vector")
	return cli.Requires(access.AdminDatabase, "RESET /databases/{db}/admin/etl", cmd)
}

func newETLDeleteCommand() *cobra.Command {
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks",
		newETLActionCommand("delete", "Delete an ETL task with its dead letters; what it has sent stays",
			func(cmd *cobra.Command, db cli.Remote, task etlStatus) error {
				params := url.Values{"id": {strconv.FormatUint(task.TaskID, 10)}, "type": {task.TaskType}}
				return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/tasks", params, nil, nil),
					"ETL task %q deleted.", task.TaskName)
			}))
}
