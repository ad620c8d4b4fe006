package schedule

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
)

// Runner is the interface through which a task uses a *backup.Runner.
type Runner interface {
	Backup(ctx context.Context, full bool, progress func(backup.Progress)) (backup.Result, error)
	Drill(ctx context.Context) error
	Verify(ctx context.Context, budgetBytes int64) (backup.Verification, error)
	// RunBackground ships the log and runs the periodic checks, which need no schedule, until ctx
	// is done.
	RunBackground(ctx context.Context)
	Status() backup.Status
	Close()
}

// RunnerConfig returns the Runner configuration for a valid definition, without the task's ID,
// name, key and targets.
//
// Compression is S2 by default. Any other algorithm (Zstd, Deflate or Gzip) means Zstd, and so does
// the level SmallestSize without an algorithm. AllowClearText, which permits unencrypted backups of
// an encrypted database, is set only if the definition explicitly turns encryption off.
func RunnerConfig(d backupdef.Definition, now time.Time) backup.Config {
	timetable, _ := d.Timetable()
	c := backup.Config{
		Kind: archive.Logical, Continuous: d.Continuous, Incremental: timetable.Incremental != nil,
		BytesPerSecond: d.MaxBytesPerSec, Drill: !d.SkipDrill,
		AllowClearText: d.EncryptionMode(true) == backupdef.NoEncryption, LockFor: d.ObjectLockFor.Duration(),
	}
	if d.BackupType == backupdef.Snapshot {
		c.Kind = archive.Snapshot
	}
	if c.LockFor > 0 {
		c.FullEvery = timetable.Full.LongestInterval(now)
	}
	if r := d.RetentionPolicy; r != nil && !r.Disabled {
		c.Retention = plan.Rule{
			MinAge: r.MinimumBackupAgeToKeep.Duration(), MinimumChains: r.MinimumChains, PointInTimeFor: r.PointInTimeFor.Duration(),
		}
	}
	if s := d.SnapshotSettings; s != nil {
		switch c.ExcludeIndexes = s.ExcludeIndexes; {
		case s.CompressionLevel == "NoCompression":
			c.Compression = archive.NoCompression
		case s.CompressionAlgorithm != "" && s.CompressionAlgorithm != "S2", s.CompressionAlgorithm == "" && s.CompressionLevel == "SmallestSize":
			c.Compression = archive.Zstd
		}
	}
	return c
}

// NewRunner returns a Runner whose backups and drills all wait for o.AcquireSlot, which is
// required.
func NewRunner(o backup.Options, c backup.Config) Runner {
	return &slotRunner{Runner: backup.New(o, c), options: o, config: c}
}

// slotRunner is a *backup.Runner that acquires one of the node's backup slots for each backup and
// drill. The slots limit how many of those run on the node at a time.
type slotRunner struct {
	*backup.Runner
	options backup.Options
	config  backup.Config
}

func (r *slotRunner) Backup(ctx context.Context, full bool, progress func(backup.Progress)) (backup.Result, error) {
	release, err := r.options.AcquireSlot(ctx)
	if err != nil {
		return backup.Result{}, err
	}
	defer release()
	return r.Runner.Backup(ctx, full, progress)
}

func (r *slotRunner) Drill(ctx context.Context) error {
	release, err := r.options.AcquireSlot(ctx)
	if err != nil {
		return err
	}
	defer release()
	return r.Runner.Drill(ctx)
}

func (r *slotRunner) RunBackground(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { r.Watch(ctx) })
	if !r.config.Continuous {
		return
	}
	// Ship retries target failures by itself, so an error means that it has rejected the
	// definition.
	if err := r.Ship(ctx); err != nil && ctx.Err() == nil {
		r.options.OnBackup(backup.Result{}, err)
	}
}
