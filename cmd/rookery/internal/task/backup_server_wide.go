package task

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const serverWidePath = "/admin/configuration/server-wide"

func newServerWideCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "server-wide", Short: "Manage the schedules that back up all databases",
		Example: `  rookery backup server-wide schedule http://127.0.0.1:8080 nightly /backups --keep 30d --exclude Scratch
  rookery backup server-wide list http://127.0.0.1:8080
  rookery backup server-wide disable http://127.0.0.1:8080 nightly
  rookery backup server-wide enable http://127.0.0.1:8080 nightly
  rookery backup server-wide delete http://127.0.0.1:8080 nightly`,
	}, `Each database, also one that is created later, gets its own subfolder. "rookery backup status" shows the state of its backups.`)
	var f scheduleFlags
	var excluded []string
	schedule := cli.ServerCommand("schedule URL NAME TARGET...", "Create or replace a schedule for all databases", cli.NonEmptyArgs(3, cli.UnlimitedArgs),
		func(cmd *cobra.Command, server cli.Remote, args []string) error {
			body, err := f.scheduleDefinition(cmd, server, args[0], args[1:])
			if err != nil {
				return err
			}
			existing, err := getServerWideSchedule(cmd, server, args[0])
			if err != nil {
				return err
			}
			if existing != nil && !f.replace {
				return scheduleExistsError(args[0])
			}
			body["ExcludedDatabases"] = excluded
			err = server.SendJSON(cmd.Context(), http.MethodPut, serverWidePath+"/backup", nil, body, nil)
			if err == nil && existing != nil {
				f.warnOfDroppedOptions(cmd, *existing)
			}
			return cli.PrintIfOK(cmd, err, "Schedule %q saved.", args[0])
		})
	f.register(schedule)
	schedule.Flags().StringArrayVar(&excluded, "exclude", nil, "do not back up this `database`; can be repeated")
	cmd.AddCommand(
		cli.Requires(access.Operate, "PUT /admin/configuration/server-wide/backup", schedule),
		cli.Requires(access.Operate, "GET /admin/configuration/server-wide/tasks",
			cli.WithOutput(cli.ServerCommand("list URL", "List the server-wide schedules", cobra.ExactArgs(1), listServerWide))),
		cli.Requires(access.Operate, "POST /admin/configuration/server-wide/state",
			newServerWideActionCommand("enable", "Enable a server-wide schedule", http.MethodPost, "/state")),
		cli.Requires(access.Operate, "POST /admin/configuration/server-wide/state",
			newServerWideActionCommand("disable", "Disable a server-wide schedule", http.MethodPost, "/state")),
		cli.Requires(access.Operate, "DELETE /admin/configuration/server-wide/task",
			newServerWideActionCommand("delete", "Delete a server-wide schedule, and keep its files", http.MethodDelete, "/task")),
	)
	return cmd
}

type serverWideSchedule struct {
	Name, BackupType, FullBackupFrequency, IncrementalBackupFrequency string
	Disabled                                                          bool
	ExcludedDatabases                                                 []string
}

func listServerWide(cmd *cobra.Command, server cli.Remote, _ []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := server.Get(cmd.Context(), serverWidePath+"/tasks", cli.Params("type", "Backup"), &resp); err != nil {
		return err
	}
	emptyNote := "No server-wide schedules. Create one with rookery backup server-wide schedule."
	return cli.ShowResults(cmd, cli.NoteIfEmpty(cmd, resp.Results, emptyNote), func(s *serverWideSchedule) any {
		return struct{ Name, Type, Full, Incremental, Disabled, Excluded any }{
			s.Name, s.BackupType, s.FullBackupFrequency, s.IncrementalBackupFrequency, s.Disabled, strings.Join(s.ExcludedDatabases, ","),
		}
	}, cli.FullTable)
}

// getServerWideSchedule returns the options of the named schedule, or nil if it does not exist.
func getServerWideSchedule(cmd *cobra.Command, server cli.Remote, name string) (*scheduleOptions, error) {
	var resp struct{ Results []scheduleOptions }
	err := server.Get(cmd.Context(), serverWidePath+"/tasks", cli.Params("type", "Backup", "name", name), &resp)
	if err != nil || len(resp.Results) == 0 {
		return nil, err
	}
	return &resp.Results[0], nil
}

// newServerWideActionCommand returns a command that sends a request for an existing server-wide
// schedule to serverWidePath+route. verb is "enable", "disable" or "delete". For the first two,
// method is POST, and verb also determines the request's parameter "disable". The success message
// forms the past tense by appending "d" to verb.
func newServerWideActionCommand(verb, short, method, route string) *cobra.Command {
	return cli.ServerCommand(verb+" URL NAME", short, cli.NonEmptyArgs(2, 2), func(cmd *cobra.Command, server cli.Remote, args []string) error {
		if existing, err := getServerWideSchedule(cmd, server, args[0]); err != nil {
			return err
		} else if existing == nil {
			return fmt.Errorf("there is no server-wide schedule %q: 'rookery backup server-wide list' shows them", args[0])
		}
		params := cli.Params("type", "Backup", "name", args[0])
		if method == http.MethodPost {
			params.Set("disable", strconv.FormatBool(verb == "disable"))
		}
		return cli.PrintIfOK(cmd, server.SendJSON(cmd.Context(), method, serverWidePath+route, params, nil, nil),
			"Schedule %q %sd.", args[0], verb)
	})
}
