package task

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// These are the API's task types for external replication, hubs and sinks.
const (
	externalType = "Replication"
	hubType      = "PullReplicationAsHub"
	sinkType     = "PullReplicationAsSink"
)

// replicationRoles maps the task types of replication to the words that the commands show for them.
// A type that is not listed is not a replication task.
var replicationRoles = map[string]string{externalType: "external", hubType: "hub", sinkType: "sink"}

func newReplicationCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "replication",
		Short: "Replicate a database to or from another cluster",
		Long: `Replicate a database to or from another cluster.

'add' sends all changes to a database that this cluster can reach. For both ways, run it on each side.
If only one side can connect, or may see only some documents, create a hub on the other side and a sink on this one.
'rookery task' pauses, resumes and moves all of these.`,
		Example: `  rookery database create http://127.0.0.1:8080/Copy
  rookery replication add http://127.0.0.1:8080/Northwind http://127.0.0.1:8080/Copy --name copy --delay 1h
  rookery replication list http://127.0.0.1:8080/Northwind
  rookery replication delete http://127.0.0.1:8080/Northwind copy`,
	}
	cmd.AddCommand(
		newReplicationAddCommand(),
		newReplicationListCommand(),
		newReplicationDeleteCommand(),
		newHubCommand(),
		newSinkCommand(),
	)
	return cmd
}

func newReplicationAddCommand() *cobra.Command {
	var f linkFlags
	var delay cli.DurationFlag
	cmd := cli.DatabaseCommand("add URL/DATABASE [TO-URL/DATABASE...]", "Send all changes to a database of another cluster", cobra.MinimumNArgs(1),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			peer, err := f.parsePeer(cmd, args)
			if err != nil {
				return err
			}
			return f.put(cmd, db, linkTask{
				kind: externalType, defaultName: "to-" + cmp.Or(peer.Database, f.connectionString), peer: peer,
				path: "/admin/tasks/external-replication", property: "Watcher",
				definition: map[string]any{"DelayReplicationFor": delay},
			})
		})
	cmd.Long = cmd.Short + ".\nThe addresses are those by which this cluster reaches the other one. One is enough: the other nodes are discovered through it."
	f.register(cmd)
	cmd.Flags().Var(&delay, "delay", "send each change only when it is this old, such as 30m or 1d")
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/external-replication", cmd)
}

// replicationTask is the entry of an external replication, a hub or a sink in the server's list of
// tasks.
type replicationTask struct {
	taskStatus
	Kind             string
	TaskID           uint64 `json:"TaskId"`
	ConnectionString string
	Target           struct{ Location string }
	Details          struct {
		Status, Reason, Note string
		HeldTombstones       int64
	}
}

func (t *replicationTask) row() any {
	lag := ""
	if t.Lag != nil {
		if lag = strconv.FormatInt(t.Lag.Items, 10); t.Lag.More {
			lag += "+"
		}
	}
	return struct{ Task, Type, Other, Status, Owner, Lag, Note string }{
		t.Name, replicationRoles[t.Kind], t.Target.Location, t.Details.Status, t.Owner, lag, cmp.Or(t.Details.Reason, t.Details.Note),
	}
}

// getReplicationTasks returns the replication tasks of a database, both decoded and as raw JSON.
func getReplicationTasks(cmd *cobra.Command, db cli.Remote) (tasks []replicationTask, raw []json.RawMessage, err error) {
	var resp struct{ Tasks []json.RawMessage }
	if err := db.Get(cmd.Context(), "/tasks/status", nil, &resp); err != nil {
		return nil, nil, err
	}
	for _, text := range resp.Tasks {
		var t replicationTask
		if err := json.Unmarshal(text, &t); err != nil {
			return nil, nil, err
		}
		if replicationRoles[t.Kind] != "" {
			tasks, raw = append(tasks, t), append(raw, text)
		}
	}
	return tasks, raw, nil
}

// errNoReplicationTask reports that no replication task has the given name. Its text is part of the
// sentence that findReplicationTask builds.
var errNoReplicationTask = errors.New("does not exist")

// findReplicationTask returns the named task. If there is none, the error wraps
// errNoReplicationTask.
func findReplicationTask(cmd *cobra.Command, db cli.Remote, name string) (replicationTask, error) {
	tasks, _, err := getReplicationTasks(cmd, db)
	if err != nil {
		return replicationTask{}, err
	}
	i := slices.IndexFunc(tasks, func(t replicationTask) bool { return strings.EqualFold(t.Name, name) })
	if i < 0 {
		return replicationTask{}, fmt.Errorf("replication task %q %w: 'rookery replication list' shows the names", name,
			errNoReplicationTask)
	}
	return tasks[i], nil
}

func newReplicationListCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/tasks/status",
		cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List external replication, hubs and sinks with their status", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				_, raw, err := getReplicationTasks(cmd, db)
				if err != nil {
					return err
				}
				if len(raw) == 0 {
					fmt.Fprintln(cmd.ErrOrStderr(), "No replication with other clusters. 'rookery replication --help' shows how to add it.")
				}
				return cli.ShowResults(cmd, raw, (*replicationTask).row, cli.FullTable)
			})))
}

func newReplicationDeleteCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("delete URL/DATABASE TASK", "Delete an external replication, a hub or a sink", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			t, err := findReplicationTask(cmd, db, args[0])
			if err != nil {
				return err
			}
			if err := db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/tasks",
				url.Values{"type": {t.Kind}, "id": {strconv.FormatUint(t.TaskID, 10)}}, nil, nil); err != nil {
				return err
			}
			suffix := ""
			// Also delete the connection string that was created with the task, which has the
			// task's name. If another task uses it, the server refuses, and it stays.
			if t.ConnectionString == t.Name && deletePeerConnectionString(cmd, db, t.Name) == nil {
				suffix = ", with its connection string"
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Task %s deleted%s. The documents stay on both sides.\n", t.Name, suffix)
			return err
		})
	cmd.Long = cmd.Short + ".\nThe connection string that was created with it is deleted too, unless another task uses " +
		"it. Deleting a hub also revokes the access of its sinks."
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks", cmd)
}
