package task

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newTaskCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "task",
		Short: "List, pause, restart, move and delete background tasks",
		Example: `  rookery database expiration http://127.0.0.1:8080/Northwind --enable
  rookery task list http://127.0.0.1:8080
  rookery task pause http://127.0.0.1:8080/Northwind Expiration
  rookery task resume http://127.0.0.1:8080/Northwind Expiration
  rookery task restart http://127.0.0.1:8080/Northwind Expiration
  rookery task assign http://127.0.0.1:8080/Northwind Expiration A --pin
  rookery task unassign http://127.0.0.1:8080/Northwind Expiration
  rookery connection-string put http://127.0.0.1:8080/Northwind lake --parquet $PWD/lake
  rookery etl put http://127.0.0.1:8080/Northwind orders --to lake --collection Orders --script 'loadToOrders(noPartition(), this)'
  rookery task history http://127.0.0.1:8080/Northwind orders
  rookery task delete http://127.0.0.1:8080/Northwind orders`,
	}
	restart := newTaskActionCommand("restart URL/DATABASE TASK", "Restart a task from the beginning or from a position",
		"restart", "restarted", 2)
	restart.Flags().String("from", "beginning",
		"beginning, or a position if the task has one to go back to; for a subscription now, a time or a change vector; for a Kafka sink latest")
	assign := newTaskActionCommand("assign URL/DATABASE TASK NODE", "Set the preferred node of a task", "assign", "assigned", 3)
	assign.Flags().Bool("pin", false, "never run the task on another node")
	cmd.AddCommand(
		newTaskListCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/restart", restart),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/assign", assign),
		newResumeRestoredCommand(),
		newTaskDeleteCommand(),
		newTaskHistoryCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/pause",
			newTaskActionCommand("pause URL/DATABASE TASK", "Pause a task", "pause", "paused", 2)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/resume",
			newTaskActionCommand("resume URL/DATABASE TASK", "Resume a paused task", "resume", "resumed", 2)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/assign",
			newTaskActionCommand("unassign URL/DATABASE TASK", "Remove the preferred node of a task", "assign", "unassigned", 2)),
	)
	return cmd
}

// taskStatus is the server's report on a task. Owner is the node that runs the task, and Why is the
// reason for that choice, such as "only node". Lag is nil if the server reports none; if Lag.More
// is true, Lag.Items is only a lower bound.
type taskStatus struct {
	Database, Name, State, Owner, Why, Position string
	Processed                                   int64
	Lag                                         *struct {
		Items int64
		More  bool
	}
	LastError struct{ Message string }

	Kind    string
	TaskID  uint64 // TaskID and the fields below are set for ETL tasks, queue sinks and replication.
	Target  struct{ Location string }
	Details struct{ Reason string }
}

// row returns the table row of the task.
func (t *taskStatus) row() any {
	lag := ""
	if t.Lag != nil {
		if lag = strconv.FormatInt(t.Lag.Items, 10); t.Lag.More {
			lag += "+"
		}
	}
	return struct {
		Database, Task, State, Owner, Why, Position string
		Processed                                   int64
		Lag, LastError, Kind, Target                string
	}{
		t.Database, t.Name, t.State, t.Owner, t.Why, t.Position, t.Processed, lag,
		cmp.Or(t.Details.Reason, t.LastError.Message), t.Kind, t.Target.Location,
	}
}

func newTaskListCommand() *cobra.Command {
	return cli.Requires(access.Operate, "GET /admin/cluster/tasks", cli.WithOutput(&cobra.Command{
		Use: "list URL[/DATABASE]", Short: "List tasks with their owners, progress and lag", Args: cobra.ExactArgs(1),
		Long: "List tasks with their owners, progress and lag: of one database, which needs only read access to it, or of all.\n" +
			"The formats json and ndjson have all properties of the API.",
		RunE: func(cmd *cobra.Command, args []string) error {
			remote, path, err := taskListRoute(args[0])
			if err != nil {
				return err
			}
			var resp struct {
				NodeTag   string
				HasLeader bool
				Tasks     []json.RawMessage
			}
			if err := remote.Get(cmd.Context(), path, nil, &resp); err != nil {
				return err
			}
			if !resp.HasLeader {
				fmt.Fprintf(cmd.ErrOrStderr(), "Node %s has no leader: this list may be out of date.\n", resp.NodeTag)
			}
			if len(resp.Tasks) == 0 {
				fmt.Fprintln(cmd.ErrOrStderr(),
					"No tasks. Create a subscription, a backup or an ETL task, or configure expiration, refresh, "+
						"time series policies or conflict resolution to get one.")
			}
			return cli.ShowResults(cmd, resp.Tasks, (*taskStatus).row, "table")
		},
	}))
}

// taskListRoute parses a URL[/DATABASE] argument, and returns the remote and the route that list
// its tasks.
func taskListRoute(text string) (cli.Remote, string, error) {
	remote, err := cli.ParseServerOrDatabase(text)
	if remote.Name == "" {
		return remote, "/admin/cluster/tasks", err
	}
	return remote, "/tasks/status", err
}

// newTaskActionCommand returns a command that posts to /admin/tasks/ followed by route. Its
// arguments are the database, the task and, if argCount is 3, a node. The route "assign" without a
// node removes the preferred node.
//
// If the caller adds the flags --from or --pin to the command, their values are sent too. The
// confirmation message uses pastVerb, such as "paused".
func newTaskActionCommand(use, short, route, pastVerb string, argCount int) *cobra.Command {
	return cli.DatabaseCommand(use, short, cobra.ExactArgs(argCount), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		params := url.Values{"name": args[:1], "node": args[1:]}
		for _, name := range []string{"from", "pin"} {
			if flag := cmd.Flags().Lookup(name); flag != nil {
				params.Set(name, flag.Value.String())
			}
		}
		resp, err := db.Send(cmd.Context(), http.MethodPost, "/admin/tasks/"+route, params, nil, "")
		if err != nil {
			return err
		}
		var result struct{ Task taskStatus }
		if err := errors.Join(json.NewDecoder(resp.Body).Decode(&result), resp.Body.Close()); err != nil {
			return err
		}
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "Task %s %s. Owner: %s (%s).\n", result.Task.Name, pastVerb,
			cmp.Or(result.Task.Owner, "none"), result.Task.Why)
		return err
	})
}
