package task

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newTaskDeleteCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("delete URL/DATABASE TASK",
		"Delete an ETL, queue sink, replication, backup or subscription task", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			t, err := findDeletableTask(cmd, db, args[0])
			if err != nil {
				return err
			}
			return cli.PrintIfOK(cmd,
				db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/tasks", cli.Params("type", t.Kind, "taskName", t.Name), nil, nil),
				"Task %s deleted.", t.Name)
		})
	cmd.Long = cmd.Short + ", with its position and its dead letters.\nWhat it has sent or written stays, and so does its connection string."
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks", cmd)
}

// findDeletableTask finds a task by its name or by KIND/NAME. It accepts ETL tasks, queue sinks and
// replication tasks, which the list marks with a TaskID, as well as subscriptions and backups. It
// rejects all other tasks, such as expiration, because they come from the database's configuration.
func findDeletableTask(cmd *cobra.Command, db cli.Remote, name string) (found taskStatus, err error) {
	var resp struct{ Tasks []taskStatus }
	if err := db.Get(cmd.Context(), "/tasks/status", nil, &resp); err != nil {
		return found, err
	}
	var names []string
	for _, t := range resp.Tasks {
		switch names = append(names, t.Name); {
		case !strings.EqualFold(t.Name, name) && !strings.EqualFold(t.Kind+"/"+t.Name, name):
		case found.Name != "":
			return found, cli.Usagef("two tasks are named %q: write %s/%s or %s/%s", name, found.Kind, found.Name, t.Kind, t.Name)
		default:
			found = t
		}
	}
	switch {
	case found.Name == "":
		err = fmt.Errorf("task %q does not exist%s", name, cli.DidYouMean(name, names))
	case found.TaskID == 0 && found.Kind != "Subscription" && found.Kind != "Backup":
		err = fmt.Errorf("task %s comes from the configuration of the database: turn it off with 'rookery database', or pause it",
			found.Name)
	}
	return found, err
}

func newTaskHistoryCommand() *cobra.Command {
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/tasks/history",
		cli.DatabaseCommand("history URL/DATABASE TASK",
			"Print the last definitions of an ETL, queue sink or replication task", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				var resp struct{ Results json.RawMessage }
				if err := db.Get(cmd.Context(), "/admin/tasks/history", cli.Params("name", args[0]), &resp); err != nil {
					return err
				}
				return cli.PrintJSON(cmd, resp.Results)
			}))
}
