package task

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// backupStatus is the server's report on the backups of a database.
type backupStatus struct {
	Warnings []struct{ Text string }
	Tasks    []scheduleStatus
}

// scheduleStatus is the state of one schedule. LastProven is when a restore drill last passed, and
// Running is nil unless the schedule is running.
type scheduleStatus struct {
	TaskID               json.Number
	Name, State, Owner   string
	NextFull, LastProven time.Time
	Running              *struct{ Kind string }
	Targets              []targetStatus
	Definition           scheduleOptions
}

// targetStatus is the state of one target of a backup. UnprotectedSec is the age of the oldest
// write that is not backed up yet. It is nil unless the backup is continuous, that is, uploads
// journal records between snapshots.
type targetStatus struct {
	Location, Folder          string
	LastFull, RestorableUntil time.Time
	UnprotectedSec            *float64
}

func getBackupStatus(ctx context.Context, db cli.Remote) (status backupStatus, err error) {
	err = db.Get(ctx, "/admin/backups", nil, &status)
	return status, err
}

func (b *backupStatus) find(name string) *scheduleStatus {
	for i := range b.Tasks {
		if strings.EqualFold(b.Tasks[i].Name, name) {
			return &b.Tasks[i]
		}
	}
	return nil
}

func (b *backupStatus) names() (list []string) {
	for _, t := range b.Tasks {
		list = append(list, t.Name)
	}
	return list
}

// rows returns a table row for each target of each schedule.
func (b *backupStatus) rows() (rows []any) {
	type tableRow struct {
		Schedule, State, Node, Target string
		LastFull                      string `json:"Last full"`
		Until                         string `json:"Restorable until"`
		Unprotected                   string `json:"Unprotected for"`
		Drill                         string `json:"Last drill"`
		NextFull                      string `json:"Next full"`
	}
	for _, task := range b.Tasks {
		row := tableRow{
			Schedule: task.Name, State: task.State, Node: task.Owner, Drill: cli.FormatTime(task.LastProven),
			NextFull: cli.FormatTime(task.NextFull),
		}
		if task.Running != nil {
			row.State = "Running: " + strings.ToLower(task.Running.Kind)
		}
		if len(task.Targets) == 0 {
			rows = append(rows, row)
		}
		for _, t := range task.Targets {
			row.Target, row.LastFull, row.Until, row.Unprotected = t.Location, cli.FormatTime(t.LastFull), cli.FormatTime(t.RestorableUntil), ""
			if t.UnprotectedSec != nil {
				row.Unprotected = (time.Duration(*t.UnprotectedSec) * time.Second).String()
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func newBackupStatusCommand() *cobra.Command {
	var failOnWarning bool
	cmd := cli.WithOutput(cli.DatabaseCommand("status URL/DATABASE",
		"Show the schedules of a database, their targets and warnings", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var text json.RawMessage
			var status backupStatus
			if err := db.Get(cmd.Context(), "/admin/backups", nil, &text); err != nil {
				return err
			}
			if err := json.Unmarshal(text, &status); err != nil {
				return err
			}
			if err := cli.ShowResponse(cmd, text, status.rows()); err != nil {
				return err
			}
			for _, w := range status.Warnings {
				cli.PrintWarnings(cmd.ErrOrStderr(), []string{cli.OneLine(w.Text)})
			}
			if failOnWarning && len(status.Warnings) > 0 {
				return errors.New("the backups need attention")
			}
			return nil
		}))
	cmd.Flags().BoolVar(&failOnWarning, "check", false, "exit with status 1 if there is a warning")
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/backups", cmd)
}

// restorePoints lists the restore points that the server found in a target. For each database,
// Backups are the full and incremental backups, each of which restores one moment. Spans are the
// ranges in which the uploaded journal records allow a restore to any transaction. Gaps are the
// ranges whose journal records are missing, inside which nothing can be restored.
type restorePoints struct {
	Location  string
	Problems  []string
	Databases []struct {
		Name    string
		Backups []struct {
			FileName, Kind, Timeline string
			Full                     bool
			restorePoint
		}
		Spans, Gaps []struct {
			Timeline string
			From, To restorePoint
		}
	}
}

type restorePoint struct {
	Time        time.Time
	Transaction uint64
}

func (p *restorePoints) rows() (rows []any) {
	type tableRow struct{ Database, Kind, From, To, Timeline, Transactions, File string }
	for _, d := range p.Databases {
		for _, b := range d.Backups {
			row := tableRow{Database: d.Name, Kind: b.Kind, From: cli.FormatExactTime(b.Time), Timeline: b.Timeline, File: b.FileName}
			if !b.Full {
				row.Kind += ", incremental"
			}
			if b.Transaction > 0 {
				row.Transactions = fmt.Sprint(b.Transaction)
			}
			rows = append(rows, row)
		}
		for i, s := range append(d.Spans, d.Gaps...) {
			row := tableRow{
				d.Name, "Every transaction", cli.FormatExactTime(s.From.Time), cli.FormatExactTime(s.To.Time),
				s.Timeline, fmt.Sprintf("%d to %d", s.From.Transaction, s.To.Transaction), "",
			}
			if i >= len(d.Spans) {
				row.Kind = "Gap"
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func newBackupPointsCommand() *cobra.Command {
	var flags targetFlags
	cmd := cli.WithOutput(&cobra.Command{
		Use: "points URL TARGET", Short: "List the restore points in a target", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			// taskListRoute serves only to parse the URL, which may or may not name a database.
			remote, _, err := taskListRoute(args[0])
			if err != nil {
				return err
			}
			body, err := flags.source(cmd, remote.BaseURL, args[1])
			if err != nil {
				return err
			}
			var text json.RawMessage
			var points restorePoints
			if err := remote.Server().SendJSON(cmd.Context(), http.MethodPost, "/admin/restore/points", nil, body, &text); err != nil {
				return err
			}
			if err := json.Unmarshal(text, &points); err != nil {
				return err
			}
			for _, problem := range points.Problems {
				cli.PrintWarnings(cmd.ErrOrStderr(), []string{cli.OneLine(problem)})
			}
			if len(points.Databases) == 0 {
				return fmt.Errorf("no readable backups in %s", cmp.Or(points.Location, args[1]))
			}
			return cli.ShowResponse(cmd, text, points.rows())
		},
	})
	flags.register(cmd)
	return cli.Requires(access.Operate, "POST /admin/restore/points", cmd)
}
