package task

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// backupFlags holds the flags that one-time and scheduled backups share.
type backupFlags struct {
	targetFlags
	logical, noDrill bool
	rateMBPerSec     float64
}

func (f *backupFlags) register(cmd *cobra.Command) {
	f.targetFlags.register(cmd)
	cmd.Flags().BoolVar(&f.logical, "logical", false, "write an export file, which any version reads, instead of a snapshot")
	cmd.Flags().BoolVar(&f.noDrill, "no-drill", false, "skip the restore drill after a full backup")
	cmd.Flags().Float64Var(&f.rateMBPerSec, "max-rate", 0, "upload at most this many `megabytes` per second")
}

// backupDefinition returns the request body for a backup to the targets at locations. The API has
// two backup types: "Snapshot" is a copy of the database's pages, and "Backup" is a logical backup,
// which is an export file.
func (f *backupFlags) backupDefinition(cmd *cobra.Command, db cli.Remote, locations []string) (map[string]any, error) {
	body, err := f.definition(cmd, db.BaseURL, locations)
	if err != nil {
		return nil, err
	}
	body["BackupType"], body["SkipDrill"], body["MaxBytesPerSec"] = "Snapshot", f.noDrill, int64(f.rateMBPerSec*1e6)
	if f.logical {
		body["BackupType"] = "Backup"
	}
	return body, nil
}

func newBackupCreateCommand() *cobra.Command {
	var flags backupFlags
	cmd := cli.DatabaseCommand("create URL/DATABASE TARGET...", "Back up a database once", cobra.MinimumNArgs(2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			body, err := flags.backupDefinition(cmd, db, args)
			if err != nil {
				return err
			}
			return runBackup(cmd, cli.Operation{Name: "backup", Remote: db, Path: "/admin/backup", Body: body})
		})
	flags.register(cmd)
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/backup", cmd)
}

// scheduleFlags holds the flags that define a schedule, for one database or for all.
type scheduleFlags struct {
	backupFlags
	fullCron, incrementalCron, timeZone string
	noContinuous, replace               bool
	keep, keepLog, objectLock           cli.DurationFlag
}

func newBackupScheduleCommand() *cobra.Command {
	var f scheduleFlags
	cmd := cli.DatabaseCommand("schedule URL/DATABASE NAME TARGET...", "Create or replace a backup schedule",
		cobra.MinimumNArgs(3), f.createOrReplaceSchedule)
	cmd.Long = "Create or replace a backup schedule. By default it takes a snapshot now and every night, ships the log continuously,\nand removes nothing." +
		" With --no-continuous or --logical, the first backup waits for its scheduled time."
	f.register(cmd)
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/periodic-backup", cmd)
}

func (f *scheduleFlags) register(cmd *cobra.Command) {
	f.backupFlags.register(cmd)
	cmd.Flags().StringVar(&f.fullCron, "full", "0 2 * * *", "cron expression for full backups")
	cmd.Flags().StringVar(&f.incrementalCron, "incremental", "", "cron expression for incremental backups")
	cmd.Flags().StringVar(&f.timeZone, "time-zone", "UTC", "time zone of the cron expressions, such as Europe/Berlin")
	cmd.Flags().BoolVar(&f.noContinuous, "no-continuous", false, "do not ship the log between snapshots")
	cmd.Flags().BoolVar(&f.replace, "replace", false, "replace the schedule that has this name; options that you omit are dropped")
	cmd.Flags().Var(&f.keep, "keep", "remove backups that are older than this, such as 30d")
	cmd.Flags().Var(&f.keepLog, "keep-log", "with --keep: how far back every transaction can be restored")
	cmd.Flags().Var(&f.objectLock, "object-lock", "have S3 or Azure refuse to delete files for this long")
}

// scheduleDefinition returns the request body that defines a backup schedule. remote is a database,
// or the server for a server-wide schedule.
//
// A continuous backup also uploads the journal records that are written between snapshots. They can
// be applied only to a snapshot, so --logical implies --no-continuous.
func (f *scheduleFlags) scheduleDefinition(cmd *cobra.Command, remote cli.Remote, name string, locations []string) (map[string]any, error) {
	if f.keepLog > 0 && f.keep == 0 {
		return nil, cli.Usagef("--keep-log needs --keep")
	}
	body, err := f.backupDefinition(cmd, remote, locations)
	if err != nil {
		return nil, err
	}
	body["Name"], body["Continuous"], body["TimeZone"], body["ObjectLockFor"] = name, !f.logical && !f.noContinuous, f.timeZone, f.objectLock
	body["FullBackupFrequency"], body["IncrementalBackupFrequency"] = f.fullCron, f.incrementalCron
	if f.keep > 0 {
		body["RetentionPolicy"] = map[string]cli.DurationFlag{"MinimumBackupAgeToKeep": f.keep, "PointInTimeFor": f.keepLog}
	}
	return body, nil
}

func scheduleExistsError(name string) error {
	return fmt.Errorf("the schedule %q exists: to replace it with all its options, add --replace", name)
}

// scheduleOptions holds the options of a stored schedule that must not be dropped unnoticed.
type scheduleOptions struct {
	BackupEncryptionSettings struct{ EncryptionMode string }
	RetentionPolicy          *struct{ Disabled bool }
	ObjectLockFor            *timespan.Span
}

// warnOfDroppedOptions prints a warning for each option that the replaced schedule had, and that
// the flags do not repeat.
func (f *scheduleFlags) warnOfDroppedOptions(cmd *cobra.Command, replaced scheduleOptions) {
	warn := func(option, effect, flag string) {
		cli.Notef(cmd, "warning: the schedule no longer has %s: %s. To keep it, repeat the command with %s", option, effect, flag)
	}
	if replaced.BackupEncryptionSettings.EncryptionMode == "UseProvidedKey" && f.backupKey == "" {
		warn("its encryption key", "new backups are not encrypted, unless the database is", "--backup-key")
	}
	if retention := replaced.RetentionPolicy; retention != nil && !retention.Disabled && f.keep == 0 {
		warn("its retention", "old backups are never deleted", "--keep")
	}
	if replaced.ObjectLockFor.Duration() > 0 && f.objectLock == 0 {
		warn("its object lock", "new backups can be deleted", "--object-lock")
	}
}

func (f *scheduleFlags) createOrReplaceSchedule(cmd *cobra.Command, db cli.Remote, args []string) error {
	body, err := f.scheduleDefinition(cmd, db, args[0], args[1:])
	if err != nil {
		return err
	}
	status, err := getBackupStatus(cmd.Context(), db)
	if err != nil {
		return err
	}
	outcome := "created"
	existing := status.find(args[0])
	if existing != nil {
		// Require --replace, because replacing drops every option that is not given again, such as
		// the encryption key.
		if !f.replace {
			return scheduleExistsError(existing.Name)
		}
		body["TaskId"], outcome = existing.TaskID, "replaced"
	}
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/periodic-backup", nil, body, nil); err != nil {
		return err
	}
	if existing != nil {
		f.warnOfDroppedOptions(cmd, existing.Definition)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Schedule %s %s. 'rookery backup status' shows its state.\n", args[0], outcome)
	return err
}
