package backups

import (
	"cmp"
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// Replica runs the backup tasks of one open database.
type Replica struct {
	*replica.Replica
	backups *schedule.Set
}

// NewReplica returns the service's state for a replica that was just opened. The caller closes it
// after the replica's jobs have stopped.
func (s *Service) NewReplica(r *replica.Replica) *Replica {
	rep := &Replica{Replica: r}
	rep.backups = schedule.New(schedule.Options{
		Database: rep.Record.Name, NodeTag: s.cluster.Tag(), Now: s.now, Logger: s.log, Operations: backupOperations{s, rep.Record.Name},
		Open: func(b state.Backup, confirm func(context.Context) error, onBackup func(backup.Result, error)) (schedule.Runner, backupdef.Timetable, error) {
			def, err := s.definitionWithSecrets(rep.Record, b)
			if err == nil {
				err = cmp.Or(def.ValidateSchedule(), s.recheckPrivileges(b, def))
			}
			if err != nil {
				return nil, backupdef.Timetable{}, err
			}
			times, _ := def.Timetable() // the schedule was validated above
			runner, err := rep.newRunner(s, b, def, backup.Options{ConfirmOwnership: confirm, OnBackup: onBackup})
			return runner, times, err
		},
		Sweep: func(ctx context.Context, keep func(uint64) bool) error {
			return backup.Sweep(ctx, rep.DB, s.fs, s.databaseDir(rep.Record.Name), keep)
		},
	})
	return rep
}

// Close cancels one-time backups, and waits for them.
func (rep *Replica) Close() { rep.backups.Close() }

// Job returns the job that runs backup tasks. Package job normally calls a function for each round
// of work, which it calls a pass (see job.Plan). Here a single pass runs the task's whole schedule,
// and does not return between backups. rep may be nil if the job is only used to list tasks.
func Job(rep *Replica) job.Job {
	return job.Job{
		Name:           state.BackupKind,
		Placement:      job.OneNode,
		Definitions:    rep.definitions,
		FailureMessage: "backup task stopped, restarting",
	}
}

func (rep *Replica) definitions(d *state.Database) iter.Seq[job.Definition] {
	var list []job.Definition
	for _, b := range d.Backups {
		plan := func(o job.Options) (job.Plan, error) {
			// The pass reports 0 items processed, because the schedule saves its progress itself,
			// through o.Task.
			pass := func(ctx context.Context) (int64, error) { return 0, rep.backups.Run(ctx, b, o.Task) }
			return job.Plan{Interval: job.RestartPauseMax, Pass: pass}, nil
		}
		list = append(list, job.Definition{Name: b.Name, Etag: b.Etag, Plan: plan})
	}
	return job.SortedByName(list)
}

// newRunner returns the runner that makes the backups of a definition. opts holds the options that
// depend on the task, and newRunner fills in the rest. b is zero for a one-time backup.
func (rep *Replica) newRunner(s *Service, b state.Backup, def backupdef.Definition, opts backup.Options) (schedule.Runner, error) {
	key, err := s.backupKey(rep.Record, def)
	if err != nil {
		return nil, err
	}
	cfg := schedule.RunnerConfig(def, s.now())
	cfg.TaskID, cfg.Name, cfg.Key, cfg.Destinations = b.ID, b.Name, key, taskDestinations(rep.Record, b, def)
	if limit := s.config.Backup.BytesPerSecond; limit > 0 {
		cfg.BytesPerSecond = min(cmp.Or(cfg.BytesPerSecond, limit), limit)
	}
	opts.DB, opts.Cluster, opts.NodeTag, opts.Open, opts.FS, opts.Dir = rep.DB, s.cluster, s.cluster.Tag(), s.openTarget, s.fs, s.databaseDir(rep.Record.Name)
	opts.Now, opts.Random, opts.Logger = s.now, s.random, s.log
	opts.AcquireSlot = func(ctx context.Context) (release func(), err error) {
		// A backup of an incomplete replica would let retention remove complete ones.
		if err := rep.Refill.Err(); err != nil {
			return nil, err
		}
		return s.acquireBackupSlot(ctx)
	}
	opts.SyncStrict = func(ctx context.Context) error { return s.node.SyncStrict(ctx, rep.Record.Name) }
	opts.PinnedBackups = s.pinnedBackups
	opts.DatabaseKey, opts.Keys = rep.Key, rep.ExternalKeys()
	opts.TempFS, opts.TempDir = s.backupTemp()
	return schedule.NewRunner(opts, cfg), nil
}

// acquireBackupSlot waits until this node may run one more backup. The caller must call release
// when the backup has ended.
func (s *Service) acquireBackupSlot(ctx context.Context) (release func(), err error) {
	select {
	case s.backupSlots <- struct{}{}:
		return func() { <-s.backupSlots }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// backupKey returns the key that encrypts the backups of d under the definition def, or nil if they
// are not encrypted.
func (s *Service) backupKey(d *state.Database, def backupdef.Definition) (*archive.Key, error) {
	if def.EncryptionMode(d.Encrypted) == backupdef.UseDatabaseKey {
		if !d.Encrypted {
			return nil, errNoDatabaseKey
		}
		key, err := s.node.DatabaseKey(d)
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

var errNoDatabaseKey = fault.Errorf(fault.Invalid,
	"invalid backup definition: the EncryptionMode UseDatabaseKey needs one encrypted database. Use "+
		"UseProvidedKey with a Key, or leave out BackupEncryptionSettings: then each encrypted database "+
		"uses its own key")

// StartOneTimeBackup starts a one-time full backup on this node. The backup belongs to no task, so
// there are no stored secrets, and def must contain its secrets rather than masks. id is a reserved
// operation ID, or 0 to get a new ID. StartOneTimeBackup returns the errors of
// replica.Source.Await, or an error if the definition is invalid.
func (s *Service) StartOneTimeBackup(
	ctx context.Context, database string, def backupdef.Definition, byOperator bool, id operation.ID,
) (operation.ID, error) {
	rep, err := s.replicas.Await(ctx, database)
	if err != nil {
		return 0, err
	}
	if def.Continuous {
		return 0, fault.Errorf(fault.Invalid,
			"invalid backup definition: a one-time backup cannot be Continuous: create a backup task")
	}
	if def, err = def.WithSecretsOf(backupdef.Definition{}, nil); err != nil {
		return 0, err
	}
	if err := cmp.Or(s.checkPrivileges(def, backupdef.Definition{}, byOperator), def.ValidateRun(),
		s.taskConfig.CheckTargets(def.Settings)); err != nil {
		return 0, err
	}
	operations := backupOperations{s, rep.Record.Name}
	if id != 0 && !operations.IsReserved(int64(id)) {
		return 0, operation.IDTaken(id)
	}
	def.FullBackupFrequency, def.IncrementalBackupFrequency, def.RetentionPolicy = nil, nil, nil
	runner, err := rep.newRunner(s, state.Backup{}, def, backup.Options{})
	if err != nil {
		return 0, err
	}
	if id == 0 {
		id = operation.ID(operations.Reserve())
	}
	rep.backups.RunOnce(int64(id), runner)
	return id, nil
}

// backupOperations gives the backup tasks of one database access to the operation registry.
type backupOperations struct {
	service  *Service
	database string
}

// backupOperationKinds maps each kind of run to the kind of its operation.
var backupOperationKinds = map[schedule.Kind]string{
	schedule.Full: "DatabaseBackup", schedule.Incremental: "DatabaseBackup", schedule.Drill: "RestoreDrill",
	schedule.Verify: "BackupVerification",
}

func (o backupOperations) Reserve() int64 { return int64(o.service.operations.Reserve(o.database)) }

func (o backupOperations) Run(
	ctx context.Context, id int64, kind schedule.Kind, task string, work func(context.Context, func(any)) (any, error),
) error {
	spec := operation.Spec{Database: o.database, Kind: backupOperationKinds[kind], Description: task, Permission: access.AdminDatabase}
	_, err := o.service.operations.Run(ctx, operation.ID(id), spec, work)
	return err
}

func (o backupOperations) Cancel(id int64) {
	// The error is ignored: an operation that the registry no longer knows has already ended.
	_ = o.service.operations.Kill(o.database, operation.ID(id))
}

func (o backupOperations) IsClosing() bool { return o.service.node.Context().Err() != nil }

func (o backupOperations) IsReserved(id int64) bool {
	status, err := o.service.operations.Status(o.database, operation.ID(id))
	return err == nil && status.StartedAt.IsZero()
}
