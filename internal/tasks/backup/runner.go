package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Runner does the work of one backup task on one open database. Its methods may be called by several goroutines; backups and drills take
// turns.
type Runner struct {
	o            Options
	c            Config
	env          *storage.Env
	owner        archive.Owner
	packing      archive.Packing
	limiter      *target.Limiter
	destinations []*destination
	made         time.Time
	tuning       tuning

	turn   turn
	saving sync.Mutex // held while the memory is written

	mu      sync.Mutex // guards what follows, and what destination and shipper say
	memory  memory
	running *Progress
}

// New returns the Runner of a task. It reads what an earlier one has noted, and contacts no target. End with Close.
func New(o Options, c Config) *Runner {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.TempFS == nil {
		o.TempFS = o.FS
	}
	o.TempDir = cmp.Or(o.TempDir, path.Join(o.Dir, memoryDir, "temp"))
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)).With("db", o.DB.Name(), "task", c.Name)
	c.FullEvery = cmp.Or(c.FullEvery, c.LockFor)
	r := &Runner{
		o: o, c: c, env: o.DB.Env(), owner: archive.Owner{DatabaseID: o.DB.GroupID(), Task: c.TaskID}, made: o.Now(), turn: newTurn(), tuning: usualTuning,
		packing: archive.Packing{Compression: c.Compression, Key: c.Key}, limiter: target.NewLimiter(c.BytesPerSecond),
	}
	for _, d := range c.Destinations {
		r.destinations = append(r.destinations, newDestination(d, c.TaskID))
	}
	r.load()
	r.removeSpools()
	if err := releaseLogs(r.env, func(hold string) bool { return r.isUnused(hold, c.Continuous) }); err != nil {
		o.Logger.Warn("cannot release journals that a backup task no longer needs", "err", err)
	}
	return r
}

// isUnused says whether a hold is of this task, but of no use to it since its definition has changed.
func (r *Runner) isUnused(hold string, wanted bool) bool {
	task, ok := taskOf(hold)
	return ok && task == r.c.TaskID && !(wanted && slices.ContainsFunc(r.destinations, func(d *destination) bool { return d.hold == hold }))
}

// Close notes where the task is, and ends the connections. The other methods must have returned. Journals and tombstones stay held for the next
// Runner of the task.
func (r *Runner) Close() {
	r.save()
	for _, d := range r.destinations {
		if err := d.close(); err != nil {
			r.o.Logger.Debug("cannot close a backup target", "target", d.Location(), "err", err)
		}
	}
}

// Forget is for a task that was deleted or has moved to another node: it releases what the task holds in the database, and what it has noted. The
// targets stay as they are. It may be called before or after Close; what it fails to release is left to Sweep.
func (r *Runner) Forget() {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	r.memory.forgotten = true
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), stallMax)
	defer cancel()
	if err := Sweep(ctx, r.o.DB, r.o.FS, r.o.Dir, func(task uint64) bool { return task != r.c.TaskID }); err != nil {
		r.o.Logger.Warn("cannot release what a backup task has held", "err", err)
	}
}

// Sweep releases what backup tasks hold in a database and have noted in its directory, unless keep wants it.
func Sweep(ctx context.Context, db *database.DB, fsys vfs.FS, dir string, keep func(task uint64) bool) error {
	unwanted := func(name string) bool {
		task, ok := taskOf(name)
		return ok && !keep(task)
	}
	return errors.Join(releaseLogs(db.Env(), unwanted), logical.Release(ctx, db, unwanted), removeMemories(fsys, dir, unwanted))
}

func releaseLogs(env *storage.Env, unwanted func(hold string) bool) (err error) {
	for _, hold := range env.LogHolds() {
		if unwanted(hold) {
			err = errors.Join(err, env.ReleaseLog(hold))
		}
	}
	return err
}

// taskOf reads the task in the name of a hold or of a memory: digits, up to a slash or a period.
func taskOf(name string) (task uint64, ok bool) {
	end := strings.IndexAny(name, "/.")
	task, err := strconv.ParseUint(name[:max(end, 0)], 10, 64)
	return task, err == nil
}

// Status contacts no target, and does not wait for a backup.
func (r *Runner) Status() Status {
	last, now := r.env.LastCommit(), r.o.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	s := Status{Running: r.running}
	if l := r.memory.Timeline; l != nil {
		s.Timeline = l.Name()
	}
	for _, d := range r.destinations {
		m := d.memory
		t := TargetStatus{
			Target: string(d.Kind()), Location: d.Location(), LastFull: m.LastFull, LastIncremental: m.LastIncremental, Error: m.Error, SentBytes: d.sent.Load(),
			LastDrill: m.LastDrill, LastProven: m.LastProven, LastVerification: m.LastVerification, Damaged: m.damaged(),
		}
		if r.c.Continuous {
			t.Log = r.logStatus(d, last, now)
		}
		s.Targets = append(s.Targets, t)
	}
	return s
}

// check refuses work that the Config does not allow.
func (r *Runner) check() error {
	switch {
	case len(r.destinations) == 0:
		return &InvalidError{Reason: fmt.Sprintf("backup task %q has no target: add a folder, a bucket, a container or an SFTP server", r.c.Name)}
	case r.c.Kind != archive.Snapshot && r.c.Kind != archive.Logical:
		return &InvalidError{Reason: fmt.Sprintf("backup task %q has the unknown kind %q", r.c.Name, r.c.Kind)}
	case r.c.Kind == archive.Logical && r.o.Cluster == nil:
		return &InvalidError{Reason: "a logical backup needs the database's record"}
	case r.c.Continuous && (r.c.Kind != archive.Snapshot || r.c.TaskID == 0):
		return &InvalidError{Reason: "only a schedule of snapshots can have a continuous log"}
	case r.env.Identity().Encrypted && r.c.Key == nil && !r.c.AllowClearText:
		return &InvalidError{Reason: fmt.Sprintf("database %q is encrypted, so its backups need a key", r.o.DB.Name())}
	}
	return nil
}

// keepUntil returns the end of the lock of a chain that begins now, or of a log file: later restore points need these too.
func (r *Runner) keepUntil(now time.Time) time.Time {
	if r.c.LockFor == 0 {
		return time.Time{}
	}
	return now.Add(r.c.FullEvery + lockSlack + r.c.LockFor).UTC().Truncate(time.Second)
}

// lockLasts says whether files that are locked until then would protect a restore point of now for long enough.
func (r *Runner) lockLasts(until time.Time) bool {
	return r.c.LockFor == 0 || !until.Before(r.o.Now().Add(r.c.LockFor))
}

// turn is a lock for which a caller need not wait beyond its context.
type turn chan struct{}

func newTurn() turn { return make(turn, 1) }

func (t turn) take(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (t turn) give() { <-t }

// failing returns what is known of a failure after one more outcome.
func failing(before *Failure, err error, now time.Time) *Failure {
	if err == nil {
		return nil
	}
	if before != nil {
		now = before.Since
	}
	return &Failure{Message: err.Error(), Since: now}
}
