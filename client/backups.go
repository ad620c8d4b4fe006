package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Backup describes the format of a backup and its targets, the places where its files are stored.
// At least one of Folder, S3, Azure and SFTP must be set.
type Backup struct {
	Folder string // directory on the server
	S3     *S3Target
	Azure  *AzureTarget
	SFTP   *SFTPTarget

	// Logical selects a logical backup (a dump, which any server version can read) instead of a
	// snapshot (a copy of the pages of the data file).
	Logical bool
	// Key is the 32-byte key that encrypts the backup files. If Key is nil and the database is
	// encrypted, the key of the database is used.
	Key []byte
	// SkipDrill disables the restore drill (a test restore) that follows a full backup.
	SkipDrill bool
	// BytesPerSecond limits the upload rate. Zero means no limit.
	BytesPerSecond int64
}

// A BackupSchedule describes a backup that the cluster runs periodically.
type BackupSchedule struct {
	Backup

	ID                int64 // ID of the schedule to replace; 0 creates a new one
	Name              string
	Full, Incremental string // cron expressions for the two kinds of backup
	TimeZone          string // time zone of Full and Incremental, such as "Europe/Berlin"; empty means UTC
	// Continuous ships the journal between snapshots, so that the database can be restored to any
	// transaction.
	Continuous bool
	Disabled   bool
	MentorNode string // tag of the preferred node for running the backups

	// Keep is how long backups are retained; zero means forever. If Keep is set, KeepLog is how far
	// back the database can be restored to any transaction; zero means the server's default.
	Keep, KeepLog time.Duration
	ObjectLock    time.Duration // how long S3 or Azure refuses to delete a backup file
}

// BackupStatus describes the state of a database's backups.
type BackupStatus struct {
	LastProven time.Time // time of the last successful restore drill; zero if there was none
	Warnings   []struct{ Kind, Text string }
	Schedules  []BackupScheduleStatus `json:"Tasks"`
}

// BackupScheduleStatus describes the state of one schedule. Owner is the tag of the node that runs
// it, and State is the state of that task, such as "Active" or "Failing". LastProven is the time of
// the last successful restore drill. A zero time means never.
type BackupScheduleStatus struct {
	ID                                    int64 `json:"TaskId"`
	Name, State, Owner                    string
	LastFull, LastIncremental, LastProven time.Time
	NextFull, NextIncremental             time.Time
	Targets                               []struct {
		Location, Error string
		RestorableUntil time.Time
		UnprotectedSec  float64 // age in seconds of the oldest commit not yet in the target
	}
}

// Backups manages the backups of a store's database. Use [Store.Backups] to obtain one.
type Backups struct{ store *Store }

// Backups returns a handle for managing the backups of the store's database. It does not contact
// the server.
func (s *Store) Backups() Backups { return Backups{s} }

// Create starts a one-time full backup. The returned operation completes when the backup files have
// been verified.
func (b Backups) Create(ctx context.Context, backup Backup) (*Operation, error) {
	return b.store.startOperation(ctx, &call{method: http.MethodPost, path: "/admin/backup", body: mustJSON(backup.body())})
}

// Schedule creates a backup schedule, or replaces one if s.ID is not zero. It returns the ID of the
// schedule.
func (b Backups) Schedule(ctx context.Context, s BackupSchedule) (id int64, err error) {
	query := url.Values{"raft-request-id": {newRequestID()}}
	var result struct{ TaskID, RaftCommandIndex int64 }
	_, err = b.store.doJSON(ctx,
		&call{method: http.MethodPost, path: "/admin/periodic-backup", query: query, body: mustJSON(s.body()), effect: idempotent},
		&result)
	b.store.observeRaftIndex(result.RaftCommandIndex)
	return result.TaskID, err
}

// Delete deletes the schedule with the given ID. Its backup files are kept.
func (b Backups) Delete(ctx context.Context, id int64) error {
	query := url.Values{"id": {strconv.FormatInt(id, 10)}, "type": {"Backup"}, "raft-request-id": {newRequestID()}}
	var result struct{ RaftCommandIndex int64 }
	_, err := b.store.doJSON(ctx, &call{method: http.MethodDelete, path: "/admin/tasks", query: query, effect: idempotent}, &result)
	b.store.observeRaftIndex(result.RaftCommandIndex)
	return err
}

// Run starts a backup of the given schedule immediately. The backup is incremental unless full is
// true.
func (b Backups) Run(ctx context.Context, id int64, full bool) (*Operation, error) {
	query := url.Values{"taskId": {strconv.FormatInt(id, 10)}, "isFullBackup": {strconv.FormatBool(full)}}
	return b.store.startOperation(ctx, &call{method: http.MethodPost, path: "/admin/backup/database", query: query})
}

// Drill starts a restore drill, which tests the newest backup of the given schedule by restoring it
// to a temporary location.
func (b Backups) Drill(ctx context.Context, id int64) (*Operation, error) {
	return b.store.startOperation(ctx, &call{
		method: http.MethodPost, path: "/admin/backups/drill", query: url.Values{"taskId": {strconv.FormatInt(id, 10)}},
	})
}

// Status returns the state of all schedules, and warnings about problems that need attention.
func (b Backups) Status(ctx context.Context) (BackupStatus, error) {
	var status BackupStatus
	_, err := b.store.doJSON(ctx, &call{method: http.MethodGet, path: "/admin/backups", effect: readOnly}, &status)
	return status, err
}

// Restore describes a backup to restore and the new database to create from it.
type Restore struct {
	// From is the location of the backup, and must specify exactly one target. From.Key is the key
	// that decrypts the backup.
	From           Backup
	SourceDatabase string // name of the backed-up database, if the target holds several

	// Time and Transaction select the restore point. At most one of them may be set. If neither is,
	// the newest point is restored.
	Time        time.Time
	Transaction uint64
	Timeline    string // timeline of the restore point, if the target holds several
	OrEarlier   bool   // use the nearest earlier restore point if the requested one is unavailable

	Database          string // name of the new database, which must not exist
	ReplicationFactor int    // number of nodes that hold the new database; 0 means 1
	// Key is the 32-byte key that encrypts the new database. If Key is nil, the new database is
	// encrypted if the original was.
	Key []byte
}

// Restore starts restoring a backup into a new database. The tasks of the new database stay paused
// until [Backups.ResumeTasks] is called.
func (s *Store) Restore(ctx context.Context, r Restore) (*Operation, error) {
	body, err := r.body()
	if err != nil {
		return nil, err
	}
	return s.startOperation(ctx, &call{method: http.MethodPost, path: "/admin/restore/database", body: mustJSON(body), serverWide: true})
}

// ResumeTasks resumes all tasks that were paused when the store's database was restored.
func (b Backups) ResumeTasks(ctx context.Context) error {
	_, err := b.store.doJSON(ctx,
		&call{method: http.MethodPost, path: "/admin/restore/resume-tasks", effect: idempotent}, new(json.RawMessage))
	return err
}
