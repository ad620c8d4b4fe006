package task

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newBackupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Create, schedule and verify backups",
		Example: `  rookery backup create http://127.0.0.1:8080/Northwind /backups/once
  rookery backup points http://127.0.0.1:8080 /backups/once
  rookery backup schedule http://127.0.0.1:8080/Northwind nightly /backups/nightly --keep 30d
  rookery backup schedule http://127.0.0.1:8080/Northwind offsite s3://backups/northwind --keep 30d
  rookery backup run http://127.0.0.1:8080/Northwind nightly
  rookery backup status http://127.0.0.1:8080/Northwind
  rookery backup verify http://127.0.0.1:8080/Northwind nightly
  rookery backup drill http://127.0.0.1:8080/Northwind nightly
  rookery backup disable http://127.0.0.1:8080/Northwind nightly
  rookery backup enable http://127.0.0.1:8080/Northwind nightly
  rookery backup delete http://127.0.0.1:8080/Northwind nightly`,
	}
	var incremental bool
	run := newScheduleActionCommand("run", "Run a schedule now, and wait for it", func(cmd *cobra.Command, db cli.Remote, id string) error {
		params := url.Values{"taskId": {id}, "isFullBackup": {strconv.FormatBool(!incremental)}}
		return runBackup(cmd, cli.Operation{Name: "backup", Remote: db, Path: "/admin/backup/database", Params: params})
	})
	run.Flags().BoolVar(&incremental, "incremental", false, "back up only what has changed since the last backup")
	cmd.AddCommand(
		newBackupCreateCommand(),
		newBackupScheduleCommand(),
		newBackupStatusCommand(),
		newBackupPointsCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/backup/database", run),
		newServerWideCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/backups/drill",
			newScheduleActionCommand("drill", "Test-restore the newest backup, and compare it with the database", runDrill)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/backups/verify",
			newScheduleActionCommand("verify", "Read all files of a schedule, and compare them with their hashes", runVerify)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/state",
			newScheduleToggleCommand("enable", "Enable a schedule", false)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/state",
			newScheduleToggleCommand("disable", "Disable a schedule", true)),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks",
			newScheduleActionCommand("delete", "Delete a schedule, and keep its files", func(cmd *cobra.Command, db cli.Remote, id string) error {
				if err := db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/tasks",
					url.Values{"id": {id}, "type": {"Backup"}}, nil, nil); err != nil {
					return err
				}
				_, err := fmt.Fprintln(cmd.OutOrStdout(), "Schedule deleted. Its files stay in the targets.")
				return err
			})),
	)
	return cmd
}

// newScheduleActionCommand returns a command that looks up a backup schedule of a database by name,
// and calls action with its task ID.
func newScheduleActionCommand(verb, short string, action func(cmd *cobra.Command, db cli.Remote, id string) error) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE NAME", short, cobra.ExactArgs(2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		status, err := getBackupStatus(cmd.Context(), db)
		if err != nil {
			return err
		}
		task := status.find(args[0])
		if task == nil {
			return fmt.Errorf("database %s has no backup schedule %q: it has %s", db.Name, args[0], cli.JoinOrNone(status.names()))
		}
		return action(cmd, db, task.TaskID.String())
	})
}

// newScheduleToggleCommand returns "backup enable" or "backup disable". Its success message forms
// "enabled" or "disabled" by appending "d" to verb.
func newScheduleToggleCommand(verb, short string, disable bool) *cobra.Command {
	return newScheduleActionCommand(verb, short, func(cmd *cobra.Command, db cli.Remote, id string) error {
		params := url.Values{"key": {id}, "type": {"Backup"}, "disable": {strconv.FormatBool(disable)}}
		if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/tasks/state", params, nil, nil); err != nil {
			return err
		}
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "Schedule %sd.\n", verb)
		return err
	})
}

// runBackup runs a backup operation, waits for it, and prints where the backup was written. If the
// backup included a restore drill, a failed drill is an error.
func runBackup(cmd *cobra.Command, o cli.Operation) error {
	var result struct {
		Kind         string
		DurationInMs int64
		Targets      []targetStatus
		Drill        *drillResult
	}
	if err := o.Run(cmd, &result); err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "%s backup of %s written and verified in %v:\n", result.Kind, o.Remote.Name,
		time.Duration(result.DurationInMs)*time.Millisecond)
	for _, t := range result.Targets {
		fmt.Fprintf(out, "  %s/%s\n", cli.OneLine(t.Location), cli.OneLine(t.Folder))
	}
	if result.Drill == nil {
		return nil
	}
	return result.Drill.printOrFail(out)
}

// drillResult is the result of a restore drill, which restores a backup into a temporary directory
// and compares it with the database.
type drillResult struct {
	Ok             bool
	Summary, Error string
}

// printOrFail prints the summary of a drill that passed, and returns an error for a drill that
// failed.
func (d *drillResult) printOrFail(out io.Writer) error {
	if !d.Ok {
		return fmt.Errorf("the restore drill failed: %s", cli.OneLine(d.Error))
	}
	_, err := fmt.Fprintf(out, "Restore drill passed: %s\n", cli.OneLine(d.Summary))
	return err
}

func runDrill(cmd *cobra.Command, db cli.Remote, id string) error {
	var drill drillResult
	if err := (cli.Operation{
		Name: "restore drill", Remote: db, Path: "/admin/backups/drill", Params: url.Values{"taskId": {id}},
	}).Run(cmd, &drill); err != nil {
		return err
	}
	return drill.printOrFail(cmd.OutOrStdout())
}

func runVerify(cmd *cobra.Command, db cli.Remote, id string) error {
	// These are totals of intact files: a damaged file makes the operation fail.
	var verified struct{ Files, Bytes int64 }
	if err := (cli.Operation{
		Name: "verification", Remote: db, Path: "/admin/backups/verify", Params: url.Values{"taskId": {id}},
	}).Run(cmd, &verified); err != nil {
		return err
	}
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "All %d files are intact (%s).\n", verified.Files, cli.FormatSize(verified.Bytes))
	return err
}
