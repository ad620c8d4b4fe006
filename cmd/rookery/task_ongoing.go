package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
)

func newTaskDeleteCommand() *cobra.Command {
	cmd := onDatabase("delete URL/DATABASE TASK", "Delete an ETL, queue sink, replication, backup or subscription task", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		t, err := db.ongoingTask(cmd, args[0])
		if err != nil {
			return err
		}
		return said(cmd, db.exchange(cmd.Context(), http.MethodDelete, "/admin/tasks", given("type", t.Kind, "taskName", t.Name), nil, nil), "Task %s deleted.", t.Name)
	})
	cmd.Long = cmd.Short + ", with its position and its dead letters.\nWhat it has sent or written stays, and so does its connection string."
	return cmd
}

// ongoingTask finds a task by its name or by KIND/NAME, and refuses one that a configuration makes.
func (d remoteDatabase) ongoingTask(cmd *cobra.Command, name string) (found remoteTask, err error) {
	var got struct{ Tasks []remoteTask }
	if err := d.get(cmd.Context(), "/tasks/status", nil, &got); err != nil {
		return found, err
	}
	var names []string
	for _, t := range got.Tasks {
		switch names = append(names, t.Name); {
		case !strings.EqualFold(t.Name, name) && !strings.EqualFold(t.Kind+"/"+t.Name, name):
		case found.Name != "":
			return found, usagef("two tasks are named %q: write %s/%s or %s/%s", name, found.Kind, found.Name, t.Kind, t.Name)
		default:
			found = t
		}
	}
	switch {
	case found.Name == "":
		err = fmt.Errorf("task %q does not exist%s", name, didYouMean(name, names))
	case found.TaskID == 0 && found.Kind != "Subscription" && found.Kind != "Backup":
		err = fmt.Errorf("task %s comes from the configuration of the database: turn it off with 'rookery database', or pause it", found.Name)
	}
	return found, err
}

func newTaskHistoryCommand() *cobra.Command {
	return onDatabase("history URL/DATABASE TASK", "Print the last definitions of an ETL, queue sink or replication task", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var got struct{ Results json.RawMessage }
		if err := db.get(cmd.Context(), "/admin/tasks/history", given("name", args[0]), &got); err != nil {
			return err
		}
		return printJSON(cmd, got.Results)
	})
}
