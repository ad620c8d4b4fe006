package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newOperationCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "operation", Short: "Watch and cancel long-running operations and queries",
		Example: `  rookery operation list http://127.0.0.1:8080/Northwind
  ID=$(rookery document patch-by-query http://127.0.0.1:8080/Northwind 'from Orders update { this.Checked = true }' --yes --no-wait)
  rookery operation show http://127.0.0.1:8080/Northwind $ID
  rookery operation wait http://127.0.0.1:8080/Northwind $ID --timeout 10m
  rookery operation cancel http://127.0.0.1:8080/Northwind $ID
  rookery operation shapes http://127.0.0.1:8080/Northwind
  rookery operation slow-queries http://127.0.0.1:8080/Northwind
  rookery operation advice http://127.0.0.1:8080/Northwind
  rookery operation queries http://127.0.0.1:8080
  rookery operation kill-query http://127.0.0.1:8080/Northwind 7`,
	}, `Imports, exports, backups and changes by query are operations of a database. Compactions and restores are operations of the
server: leave DATABASE out of the URL. An operation is known only to the node that runs it.`)
	var timeout time.Duration
	wait := newOperationIDCommand("wait", "Wait for an operation, and print its result", func(cmd *cobra.Command, o cli.Operation, id string) error {
		return waitForOperation(cmd, o, id, timeout)
	})
	wait.Flags().DurationVar(&timeout, "timeout", 0, "fail if it has not ended by then (default: wait forever)")
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/operations",
			cli.WithOutput(cli.ServerCommand("list URL[/DATABASE]", "List running and recent operations",
				cobra.ExactArgs(1), listOperations))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/operations/state",
			cli.WithOutput(newOperationIDCommand("show", "Show the status, progress and result of an operation",
				func(cmd *cobra.Command, o cli.Operation, id string) error {
					var state json.RawMessage
					if err := o.Remote.Get(cmd.Context(), "/operations/state", cli.Params("id", id), &state); err != nil {
						return err
					}
					return cli.ShowObject(cmd, state)
				}))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/operations/state",
			cli.WithLongHelp(wait, "Exits with 1 unless the operation completes. If you interrupt the command, the operation continues.")),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/operations/kill",
			cli.WithLongHelp(newOperationIDCommand("cancel", "Cancel an operation, and wait until it has ended", cancelOperation),
				"What the operation has already written stays.")),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/debug/queries/running",
			cli.WithOutput(cli.ServerCommand("queries URL[/DATABASE]", "List the running queries, oldest first",
				cobra.ExactArgs(1), listRunningQueries))),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/debug/queries/kill",
			cli.DatabaseCommand("kill-query URL/DATABASE ID", "Kill a running query", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					return cli.PrintIfOK(cmd,
						db.SendJSON(cmd.Context(), http.MethodPost, "/debug/queries/kill", cli.Params("id", args[0]), nil, nil),
						"Query %s killed.", args[0])
				})),
	)
	cmd.AddCommand(newQueryStatsCommands()...)
	return cmd
}

// newOperationIDCommand returns a command that takes the ID of an operation. The command checks
// that the operation exists, and then calls run.
func newOperationIDCommand(verb, short string, run func(cmd *cobra.Command, o cli.Operation, id string) error) *cobra.Command {
	return cli.ServerCommand(verb+" URL[/DATABASE] ID", short, cobra.ExactArgs(2), func(cmd *cobra.Command, target cli.Remote, args []string) error {
		if _, err := strconv.ParseUint(args[0], 10, 63); err != nil {
			return cli.Usagef("%q is not an operation ID: 'rookery operation list' shows them", args[0])
		}
		if err := target.SendJSON(cmd.Context(), http.MethodGet, "/operations/state", cli.Params("id", args[0]), nil, nil); err != nil {
			return cli.ReplaceNotFound(err,
				"operation %s does not exist here: use the URL with which 'rookery operation list' shows it", args[0])
		}
		return run(cmd, cli.Operation{Name: "operation", Remote: target}, args[0])
	})
}

type operationInfo struct {
	ID                 int64
	Kind, Description  string
	StartTime, EndTime time.Time
	State              cli.OperationState
}

func (o *operationInfo) row() any {
	progress := ""
	if done, total := o.State.Progress.Counts(); o.State.Status == cli.StatusInProgress && total > 0 {
		progress = fmt.Sprintf("%d%%", 100*done/total)
	}
	return struct{ ID, Kind, Status, Progress, Started, Ended, Description any }{
		o.ID, o.Kind, o.State.Status, progress, cli.FormatTime(o.StartTime), cli.FormatTime(o.EndTime), o.Description,
	}
}

func listOperations(cmd *cobra.Command, target cli.Remote, _ []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := target.Get(cmd.Context(), target.ScopedPath("/operations"), nil, &resp); err != nil {
		return err
	}
	emptyNote := "No operations."
	if target.Name == "" {
		emptyNote = "No operations of the server. For those of a database, add it to the URL."
	}
	return cli.ShowResults(cmd, cli.NoteIfEmpty(cmd, resp.Results, emptyNote), (*operationInfo).row, cli.FullTable)
}

func waitForOperation(cmd *cobra.Command, o cli.Operation, id string, timeout time.Duration) error {
	if timeout > 0 {
		ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
		defer cancel()
		cmd.SetContext(ctx)
	}
	var result json.RawMessage
	switch err := o.Wait(cmd, id, nil, &result); {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("operation %s is still running after %v", id, timeout)
	case err != nil:
		return err
	}
	return cli.PrintJSON(cmd, result)
}

func cancelOperation(cmd *cobra.Command, o cli.Operation, id string) error {
	if err := o.Cancel(cmd.Context(), cli.Params("id", id)); err != nil {
		return err
	}
	switch err := o.Wait(cmd, id, nil, new(json.RawMessage)); {
	case errors.Is(err, cli.ErrCanceled):
		return cli.PrintIfOK(cmd, nil, "Operation %s canceled.", id)
	case err != nil:
		return err
	}
	return cli.PrintIfOK(cmd, nil, "Operation %s had already completed.", id)
}

func listRunningQueries(cmd *cobra.Command, target cli.Remote, _ []string) error {
	var resp struct {
		Results []struct {
			DatabaseName   string
			RunningQueries []struct {
				QueryID, DurationInMs int64
				IndexName             string
				QueryInfo             struct{ Query string }
			}
		}
	}
	if err := target.Get(cmd.Context(), "/debug/queries/running", nil, &resp); err != nil {
		return err
	}
	type row struct{ Database, ID, DurationInMs, Index, Query any }
	var rows []row
	for _, db := range resp.Results {
		for _, q := range db.RunningQueries {
			rows = append(rows, row{db.DatabaseName, q.QueryID, q.DurationInMs, q.IndexName, q.QueryInfo.Query})
		}
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, rows, "No running queries."))
}
