package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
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
		newQueueSinkPutCommand(), newQueueSinkListCommand(), newQueueSinkShowCommand(), newQueueSinkTestCommand(), newQueueSinkDeadLettersCommand(),
		onDeadLettersOf("/admin/queue-sink", "sink", "retry", "Run the script again for dead letters", "Dead letters to try again"),
		onDeadLettersOf("/admin/queue-sink", "sink", "discard", "Remove dead letters, and so their messages", "Dead letters discarded"),
		newQueueSinkDeleteCommand(),
	)
	return cmd
}

// remoteQueueSink is what a node tells of a sink among its tasks.
type remoteQueueSink struct {
	remoteTask
	Kind, ConnectionString string
	TaskID                 uint64 `json:"TaskId"`
	Target                 struct{ Driver string }
	Details                struct {
		Status, Reason string
		DeadLetters    int64
	}
}

func (s *remoteQueueSink) row() any {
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

// queueSinks returns all sinks as the node tells of them, and the ID of the one with a name; 0 if there is none.
func (d remoteDatabase) queueSinks(ctx context.Context, name string) (all []json.RawMessage, id uint64, err error) {
	var got struct{ Tasks []json.RawMessage }
	if err := d.get(ctx, "/tasks/status", nil, &got); err != nil {
		return nil, 0, err
	}
	for _, text := range got.Tasks {
		var s remoteQueueSink
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, 0, err
		}
		if s.Kind != "QueueSink" {
			continue
		}
		if all = append(all, text); strings.EqualFold(s.Name, name) {
			id = s.TaskID
		}
	}
	return all, id, nil
}

func (d remoteDatabase) queueSinkDefinition(ctx context.Context, name string) (json.RawMessage, error) {
	var got struct{ Configuration json.RawMessage }
	err := d.get(ctx, "/task", url.Values{"taskName": {name}, "type": {"QueueSink"}}, &got)
	return got.Configuration, err
}

func newQueueSinkListCommand() *cobra.Command {
	return withOutput(onDatabase("list URL/DATABASE", "List queue sinks with their owners and lag", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		all, _, err := db.queueSinks(cmd.Context(), "")
		if err != nil {
			return err
		}
		return showResults(cmd, noteIfEmpty(cmd, all, "No queue sinks. Create one with rookery queue-sink put."), (*remoteQueueSink).row, wholeTable)
	}))
}

func newQueueSinkShowCommand() *cobra.Command {
	return onDatabase("show URL/DATABASE NAME", "Print the definition of a queue sink, as put --file takes it", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		text, err := db.queueSinkDefinition(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		return printJSON(cmd, escapeControls(withPlainSigns(text)))
	})
}

func newQueueSinkDeleteCommand() *cobra.Command {
	const short = "Delete a queue sink with its offsets and dead letters; its documents stay"
	return onDatabase("delete URL/DATABASE NAME", short, named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		_, id, err := db.queueSinks(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		if id == 0 {
			return fmt.Errorf("there is no queue sink %q", args[0])
		}
		params := url.Values{"id": {strconv.FormatUint(id, 10)}, "type": {"QueueSink"}}
		return said(cmd, db.exchange(cmd.Context(), http.MethodDelete, "/admin/tasks", params, nil, nil), "Queue sink %q deleted.", args[0])
	})
}

func newQueueSinkDeadLettersCommand() *cobra.Command {
	var start, limit int
	cmd := onDatabase("dead-letters URL/DATABASE NAME", "List the messages that a queue sink could not store", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var got struct {
			TotalResults int
			Results      []json.RawMessage
		}
		if err := db.get(cmd.Context(), "/queue-sink/dead-letters", given("name", args[0], "start", strconv.Itoa(start), "pageSize", strconv.Itoa(limit)), &got); err != nil {
			return err
		}
		if next := start + len(got.Results); got.TotalResults == 0 {
			note(cmd, "No dead letters.")
		} else if next < got.TotalResults {
			note(cmd, "Showing %d of %d. Continue with --start %d.", len(got.Results), got.TotalResults, next)
		}
		type letter struct {
			ID, Step        string
			Line            *int
			FailedAt, Error string
		}
		return showResults(cmd, got.Results, func(l *letter) any { return l }, wholeTable)
	})
	cmd.Long = cmd.Short + ".\nThe formats json and ndjson also have the text of each message."
	cmd.Flags().IntVar(&start, "start", 0, "how many to skip")
	cmd.Flags().IntVar(&limit, "limit", 100, "how many to list")
	return withOutput(cmd)
}
