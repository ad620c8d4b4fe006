package server

import (
	"cmp"
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// newBackups returns what runs the backup tasks of the database that the unit has opened.
func (u *unit) newBackups(s *Server) *schedule.Set {
	return schedule.New(schedule.Options{
		Database: u.record.Name, NodeTag: s.NodeTag(), Now: s.now, Logger: s.log, Operations: backupOperations{s, u.record.Name},
		Open: func(b state.Backup, confirm func(context.Context) error, onBackup func(backup.Result, error)) (schedule.Runner, definition.Timetable, error) {
			def, err := s.wholeDefinition(u.record, b)
			if err == nil {
				err = cmp.Or(def.ValidateSchedule(), s.checkApproved(b, def))
			}
			if err != nil {
				return nil, definition.Timetable{}, err
			}
			times, _ := def.Timetable() // it is valid
			runner, err := u.newRunner(s, b, def, backup.Options{Confirm: confirm, OnBackup: onBackup})
			return runner, times, err
		},
		Sweep: func(ctx context.Context, keep func(uint64) bool) error {
			return backup.Sweep(ctx, u.db, s.fs, s.layout.database(u.record.Name), keep)
		},
	})
}

// runBackups is the pass of a backup task.
func (u *unit) runBackups(ctx context.Context, b state.Backup, hold *job.Task) error {
	return u.backups.Run(ctx, b, hold)
}

// newRunner returns what makes the backups of a definition, with the options in o that depend on the task. b is zero for a one-time backup.
func (u *unit) newRunner(s *Server, b state.Backup, def definition.Definition, o backup.Options) (schedule.Runner, error) {
	key, err := s.backupKey(u.record, def)
	if err != nil {
		return nil, err
	}
	c := schedule.ConfigOf(def, s.now())
	c.TaskID, c.Name, c.Key, c.Destinations = b.ID, b.Name, key, destinationsOf(u.record, b, def)
	if limit := s.config.Backup.BytesPerSecond; limit > 0 {
		c.BytesPerSecond = min(cmp.Or(c.BytesPerSecond, limit), limit)
	}
	o.DB, o.Cluster, o.NodeTag, o.Open, o.FS, o.Dir = u.db, s.cluster, s.NodeTag(), s.openTarget, s.fs, s.layout.database(u.record.Name)
	o.Now, o.Random, o.Logger, o.Turn = s.now, s.secrets, s.log, s.backupTurn
	o.Pinned = s.pinnedBackups
	o.DatabaseKey, o.Keys = u.key, u.keysOutside()
	o.TempFS, o.TempDir = s.backupTemp()
	return schedule.NewRunner(o, c), nil
}

// backupTurn waits until this node has room for one more backup.
func (s *Server) backupTurn(ctx context.Context) (done func(), err error) {
	select {
	case s.backupTurns <- struct{}{}:
		return func() { <-s.backupTurns }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// backupKey returns the key of the backups that a definition makes of a database; nil if they are not encrypted.
func (s *Server) backupKey(d *state.Database, def definition.Definition) (*archive.Key, error) {
	if def.EncryptionMode(d.Encrypted) == definition.UseDatabaseKey {
		if !d.Encrypted {
			return nil, errNoDatabaseKey
		}
		key, err := s.keyOf(d)
		if err != nil {
			return nil, err
		}
		defer key.Close()
		return archive.NewKey(key.Open()), nil
	}
	provided, err := def.ProvidedKey()
	if provided == nil {
		return nil, err
	}
	defer clear(provided[:])
	return archive.NewKey(provided), nil
}

var errNoDatabaseKey = &definition.InvalidError{
	Why: "the EncryptionMode UseDatabaseKey needs one encrypted database. Use UseProvidedKey with a Key, or leave out BackupEncryptionSettings: then each encrypted database uses its own key",
}

// BackUpOnce begins a full backup on this node that belongs to no task. id is a reserved one for its operation, or 0. Errors: those of Database, and of a definition that cannot run.
func (s *Server) BackUpOnce(ctx context.Context, database string, def definition.Definition, byOperator bool, id operation.ID) (operation.ID, error) {
	u, err := s.settled(ctx, database)
	if err == nil {
		err = u.err
	}
	if err != nil {
		return 0, err
	}
	if def.Continuous {
		return 0, &definition.InvalidError{Why: "a one-time backup cannot be Continuous: create a backup task"}
	}
	if def, err = def.WithSecretsOf(definition.Definition{}, nil); err != nil {
		return 0, err
	}
	if err := cmp.Or(s.checkPrivileges(def, definition.Definition{}, byOperator), def.ValidateRun(), s.checkTargets(def.Settings)); err != nil {
		return 0, err
	}
	operations := backupOperations{s, u.record.Name}
	if id != 0 && !operations.IsWaiting(int64(id)) {
		return 0, &operation.IDTakenError{ID: id}
	}
	def.FullBackupFrequency, def.IncrementalBackupFrequency, def.RetentionPolicy = nil, nil, nil
	runner, err := u.newRunner(s, state.Backup{}, def, backup.Options{})
	if err != nil {
		return 0, err
	}
	if id == 0 {
		id = operation.ID(operations.Reserve())
	}
	u.backups.Once(int64(id), runner)
	return id, nil
}

// backupOperations are the operations of one database, as its backup tasks use them.
type backupOperations struct {
	server   *Server
	database string
}

// backupOperationKinds are the kinds of those.
var backupOperationKinds = map[schedule.Kind]string{
	schedule.Full: "DatabaseBackup", schedule.Incremental: "DatabaseBackup", schedule.Drill: "RestoreDrill", schedule.Verify: "BackupVerification",
}

func (o backupOperations) Reserve() int64 { return int64(o.server.operations.Reserve(o.database)) }

func (o backupOperations) Run(ctx context.Context, id int64, kind schedule.Kind, task string, work func(context.Context, func(any)) (any, error)) error {
	spec := operation.Spec{Database: o.database, Kind: backupOperationKinds[kind], Description: task, Needs: access.AdminDatabase}
	_, err := o.server.operations.Run(ctx, operation.ID(id), spec, work)
	return err
}

func (o backupOperations) Cancel(id int64) {
	_ = o.server.operations.Kill(o.database, operation.ID(id)) // one that is forgotten is over
}

func (o backupOperations) IsClosing() bool { return o.server.running.Err() != nil }

func (o backupOperations) IsWaiting(id int64) bool {
	status, err := o.server.operations.Status(o.database, operation.ID(id))
	return err == nil && status.StartedAt.IsZero()
}
