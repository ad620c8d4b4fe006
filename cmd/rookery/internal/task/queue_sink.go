package task

import (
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

func newQueueSinkCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "queue-sink",
		Short: "Turn the messages of Kafka and RabbitMQ into documents",
		Long:  "Turn the messages of Kafka and RabbitMQ into documents.\nrookery task pauses, resumes and restarts a sink.",
		Example: `  rookery connection-string put http://127.0.0.1:8080/Northwind events --kafka kafka.example.com:9092
  rookery queue-sink put http://127.0.0.1:8080/Northwind payments --from events --queue payments --script "put('payments/' + this.Id, this)" --disabled
  rookery queue-sink test http://127.0.0.1:8080/Northwind payments --message '{"Id":7,"Amount":12.5}'
  rookery queue-sink list http://127.0.0.1:8080/Northwind
  rookery queue-sink show http://127.0.0.1:8080/Northwind payments
  rookery queue-sink dead-letters http://127.0.0.1:8080/Northwind payments
  rookery queue-sink retry http://127.0.0.1:8080/Northwind payments --all
  rookery queue-sink discard http://127.0.0.1:8080/Northwind payments --all
  rookery queue-sink delete http://127.0.0.1:8080/Northwind payments`,
	}
	cmd.AddCommand(
		newQueueSinkPutCommand(),
		newQueueSinkListCommand(),
		newQueueSinkShowCommand(),
		newQueueSinkTestCommand(),
		newQueueSinkDeleteCommand(),
	)
	cmd.AddCommand(deadLetterCommands[queueSinkDeadLetter](deadLetterKind{
		taskNoun:         "sink",
		listPath:         "/queue-sink/dead-letters",
		changePath:       "/admin/queue-sink/dead-letters",
		changePermission: access.AdminDatabase,
		listShort:        "List the messages that a queue sink could not store",
		listDetails:      "The formats json and ndjson also have the text of each message.",
		retryShort:       "Run the script again for dead letters",
		discardShort:     "Remove dead letters together with their messages",
		retriedLabel:     "Dead letters to try again",
	})...)
	return cmd
}

// queueSinkDeadLetter holds the table columns of a dead letter. Step says where the message failed:
// "Parse", "Script" or "Write". Line is the line of the script, if the error has one.
type queueSinkDeadLetter struct {
	ID, Step        string
	Line            *int
	FailedAt, Error string
}

// queueSinkStatus is the entry of a queue sink in the server's list of tasks.
type queueSinkStatus struct {
	taskStatus
	Kind, ConnectionString string
	TaskID                 uint64 `json:"TaskId"`
	Target                 struct{ Driver string }
	Details                struct {
		Status, Reason string
		DeadLetters    int64
	}
}

func (s *queueSinkStatus) row() any {
	var lag int64
	if s.Lag != nil {
		lag = s.Lag.Items
	}
	return struct {
		Name, Broker, From, Status, Owner string
		Processed, Lag, DeadLetters       int64
		Reason                            string
	}{s.Name, s.Target.Driver, s.ConnectionString, s.Details.Status, s.Owner, s.Processed, lag, s.Details.DeadLetters, s.Details.Reason}
}

// getQueueSinks returns the status of all queue sinks as raw JSON. It also returns the task ID of
// the named sink, or 0 if there is none.
func getQueueSinks(ctx context.Context, db cli.Remote, name string) (sinks []json.RawMessage, id uint64, err error) {
	var resp struct{ Tasks []json.RawMessage }
	if err := db.Get(ctx, "/tasks/status", nil, &resp); err != nil {
		return nil, 0, err
	}
	for _, text := range resp.Tasks {
		var s queueSinkStatus
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, 0, err
		}
		if s.Kind != "QueueSink" {
			continue
		}
		if sinks = append(sinks, text); strings.EqualFold(s.Name, name) {
			id = s.TaskID
		}
	}
	return sinks, id, nil
}

func getQueueSinkDefinition(ctx context.Context, db cli.Remote, name string) (json.RawMessage, error) {
	var resp struct{ Configuration json.RawMessage }
	err := db.Get(ctx, "/task", url.Values{"taskName": {name}, "type": {"QueueSink"}}, &resp)
	return resp.Configuration, err
}

func newQueueSinkListCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/tasks/status",
		cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List queue sinks with their owners and lag", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				sinks, _, err := getQueueSinks(cmd.Context(), db, "")
				if err != nil {
					return err
				}
				return cli.ShowResults(cmd,
					cli.NoteIfEmpty(cmd, sinks, "No queue sinks. Create one with rookery queue-sink put."),
					(*queueSinkStatus).row, cli.FullTable)
			})))
}

func newQueueSinkShowCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/task",
		cli.DatabaseCommand("show URL/DATABASE NAME",
			"Print the definition of a queue sink, as put --file takes it", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				text, err := getQueueSinkDefinition(cmd.Context(), db, args[0])
				if err != nil {
					return err
				}
				return cli.PrintJSON(cmd, cli.EscapeControls(cli.UnescapeHTML(text)))
			}))
}

func newQueueSinkDeleteCommand() *cobra.Command {
	const short = "Delete a queue sink with its offsets and dead letters; its documents stay"
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks",
		cli.DatabaseCommand("delete URL/DATABASE NAME", short, cli.NonEmptyArgs(2, 2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
			_, id, err := getQueueSinks(cmd.Context(), db, args[0])
			if err != nil {
				return err
			}
			if id == 0 {
				return fmt.Errorf("there is no queue sink %q", args[0])
			}
			params := url.Values{"id": {strconv.FormatUint(id, 10)}, "type": {"QueueSink"}}
			return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/tasks", params, nil, nil),
				"Queue sink %q deleted.", args[0])
		}))
}
