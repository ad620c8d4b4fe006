package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Backup says what a backup writes, and where. It needs one target at least.
type Backup struct {
	Folder string // on the server
	S3     *S3Target
	Azure  *AzureTarget
	SFTP   *SFTPTarget

	Logical        bool   // an export file, which any version reads, instead of a snapshot
	Key            []byte // 32 bytes that encrypt the files. Nil: the key of the database, if that is encrypted
	SkipDrill      bool   // no restore drill after a full backup
	BytesPerSecond int64  // the most that is uploaded; 0: no limit
}

// BackupSchedule is a backup that the cluster repeats.
type BackupSchedule struct {
	Backup

	ID                int64 // 0 creates a schedule; otherwise, the one to replace
	Name              string
	Full, Incremental string // cron expressions
	TimeZone          string // of those, such as Europe/Berlin; empty: UTC
	Continuous        bool   // ship the log between snapshots, so that every transaction is a restore point
	Disabled          bool
	MentorNode        string // tag of the preferred owner

	// Keep is how long backups are kept; 0: forever. KeepLog is how far back every transaction can be restored then; 0: the server's default.
	Keep, KeepLog time.Duration
	ObjectLock    time.Duration // how long S3 or Azure refuse to delete a file
}

// BackupStatus is how well a database is protected.
type BackupStatus struct {
	LastProven time.Time // when a restore drill has last passed; zero: never
	Warnings   []struct{ Kind, Text string }
	Schedules  []BackupScheduleStatus `json:"Tasks"`
}

// BackupScheduleStatus is the state of one schedule. A zero time means never.
type BackupScheduleStatus struct {
	ID                                    int64 `json:"TaskId"`
	Name, State, Owner                    string
	LastFull, LastIncremental, LastProven time.Time
	NextFull, NextIncremental             time.Time
	Targets                               []struct {
		Location, Error string
		RestorableUntil time.Time
		UnprotectedSec  float64 // age of the oldest commit that the target lacks
	}
}

// Backups manages the backups of a store's database.
type Backups struct{ store *Store }

// Backups sends nothing.
func (s *Store) Backups() Backups { return Backups{s} }

// Create starts one full backup. The operation completes when its files are verified.
func (b Backups) Create(ctx context.Context, backup Backup) (*Operation, error) {
	return b.store.begin(ctx, &call{method: http.MethodPost, path: "/admin/backup", body: mustJSON(backup.body())})
}

// Schedule creates or replaces a schedule, and returns its ID.
func (b Backups) Schedule(ctx context.Context, s BackupSchedule) (id int64, err error) {
	query := url.Values{"raft-request-id": {requestID()}}
	var done struct{ TaskID, RaftCommandIndex int64 }
	_, err = b.store.decode(ctx, &call{method: http.MethodPost, path: "/admin/periodic-backup", query: query, body: mustJSON(s.body()), effect: repeatable}, &done)
	b.store.noteRaftIndex(done.RaftCommandIndex)
	return done.TaskID, err
}

// Delete deletes a schedule. Its files stay.
func (b Backups) Delete(ctx context.Context, id int64) error {
	query := url.Values{"id": {strconv.FormatInt(id, 10)}, "type": {"Backup"}, "raft-request-id": {requestID()}}
	var done struct{ RaftCommandIndex int64 }
	_, err := b.store.decode(ctx, &call{method: http.MethodDelete, path: "/admin/tasks", query: query, effect: repeatable}, &done)
	b.store.noteRaftIndex(done.RaftCommandIndex)
	return err
}

// Run starts a full or an incremental backup of a schedule now.
func (b Backups) Run(ctx context.Context, id int64, full bool) (*Operation, error) {
	query := url.Values{"taskId": {strconv.FormatInt(id, 10)}, "isFullBackup": {strconv.FormatBool(full)}}
	return b.store.begin(ctx, &call{method: http.MethodPost, path: "/admin/backup/database", query: query})
}

// Drill starts a restore drill of a schedule's newest backup.
func (b Backups) Drill(ctx context.Context, id int64) (*Operation, error) {
	return b.store.begin(ctx, &call{method: http.MethodPost, path: "/admin/backups/drill", query: url.Values{"taskId": {strconv.FormatInt(id, 10)}}})
}

// Status returns the state of all schedules, and what needs attention.
func (b Backups) Status(ctx context.Context) (BackupStatus, error) {
	var status BackupStatus
	_, err := b.store.decode(ctx, &call{method: http.MethodGet, path: "/admin/backups", effect: reads}, &status)
	return status, err
}

// Restore says which backup becomes which new database. From names one target, and the key of the backup.
type Restore struct {
	From           Backup
	SourceDatabase string // the database that was backed up, if the target has several

	// At most one point. None: the newest.
	Time        time.Time
	Transaction uint64
	Timeline    string // of the point, if the target has several
	OrEarlier   bool   // if the backups lack that point, take the nearest one before it

	Database          string // must not exist
	ReplicationFactor int    // 0: one
	Key               []byte // 32 bytes that encrypt the new database. Nil: it is encrypted if the original was
}

// Restore starts a restore. The new database has its tasks paused until Backups.ResumeTasks.
func (s *Store) Restore(ctx context.Context, r Restore) (*Operation, error) {
	body, err := r.body()
	if err != nil {
		return nil, err
	}
	return s.begin(ctx, &call{method: http.MethodPost, path: "/admin/restore/database", body: mustJSON(body), serverWide: true})
}

// ResumeTasks resumes all that the restore of the store's database has paused.
func (b Backups) ResumeTasks(ctx context.Context) error {
	_, err := b.store.decode(ctx, &call{method: http.MethodPost, path: "/admin/restore/resume-tasks", effect: repeatable}, new(json.RawMessage))
	return err
}
