package strict

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options holds the dependencies of a Replica. All are required.
type Options struct {
	Replica *clustertx.Replica
	Cluster *cluster.Cluster
	Timeout time.Duration // limits the ordering of a batch, and a call of Sync
	Now     func() time.Time
	Rand    *rand.Rand // used only during NewReplica
	Logger  *slog.Logger
}

// Replica orders the reads and writes of one open replica while its database is strict, and does
// nothing otherwise. Its methods are safe for concurrent use, except as database.Sequencer states.
type Replica struct {
	replica *clustertx.Replica
	cluster *cluster.Cluster
	timeout time.Duration
	now     func() time.Time
	log     *slog.Logger

	ctx    context.Context //nolint:containedctx // ends with Close; a batch has no single caller whose context could be used
	cancel context.CancelFunc

	// readyGeneration is the StrictSince for which the replica was last found to have all writes.
	readyGeneration atomic.Uint64
	// syncedIndex is a log index up to which a check has found the replica to have all writes.
	syncedIndex    atomic.Uint64
	sequence       int64 // the last values.AppendWriteSet.Sequence; the committer owns it
	sequenceOffset int64 // see advanceSequence

	isIncomplete atomic.Bool // written by the goroutine; see IsIncomplete

	wakeup chan struct{} // makes the goroutine read the log at once; capacity 1

	mu          sync.Mutex // guards isFollowing, and starting the goroutine
	isFollowing bool
	following   sync.WaitGroup
}

// NewReplica makes itself the sequencer of a database that was just opened. The caller must call
// Update with each new record, and Close before it closes the database.
func NewReplica(o Options) *Replica {
	r := &Replica{replica: o.Replica, cluster: o.Cluster, timeout: o.Timeout, now: o.Now, log: o.Logger}
	r.sequenceOffset = o.Rand.Int64N(sequenceOffsetMax)
	r.wakeup = make(chan struct{}, 1)
	r.ctx, r.cancel = context.WithCancel(context.Background())
	o.Replica.DB.SetSequencer(r)
	return r
}

// Close ends the waits for the log, and the replica's goroutine.
func (r *Replica) Close() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.following.Wait()
}

// record returns the newest record of the database. It does not wait for the server to apply it,
// because a replica must stop writing on its own before it enters strict mode.
func (r *Replica) record() *state.Database {
	if d, ok := r.cluster.State().Database(r.replica.Record.Name); ok && d.ID == r.replica.Record.ID {
		return d
	}
	return r.replica.LatestRecord()
}

// IsStrict reports whether the database is strict, as far as this node knows.
func (r *Replica) IsStrict() bool { return r.record().IsStrict() }

// IsIncomplete reports whether the replica cannot follow the log, because it lacks earlier writes.
// That is expected of a promotable, which therefore does not count.
func (r *Replica) IsIncomplete() bool {
	return r.isIncomplete.Load() && !slices.Contains(r.record().Topology.Promotables, r.cluster.Tag())
}

func (r *Replica) readLog(d *state.Database) (log values.StrictLog, err error) {
	err = r.cluster.ViewValuesOf(d, func(v *values.View) (err error) {
		log, err = v.StrictLog()
		return err
	})
	return log, err
}

func (r *Replica) proposer(d *state.Database) values.StrictProposer {
	return values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: r.cluster.Tag(), Generation: d.StrictSince}
}

// Sync returns once the replica has every write that any node acknowledged before the call. It
// needs a majority of the cluster. It does nothing unless the database is strict.
func (r *Replica) Sync(ctx context.Context) error {
	if !r.IsStrict() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	if !mutation.Is(mutation.StaleStrictRead) {
		if err := r.cluster.Barrier(ctx); err != nil {
			return err
		}
	}
	return r.awaitCatchUp(ctx)
}

// AwaitReady waits a short time until the replica can write, and the log has room.
func (r *Replica) AwaitReady(ctx context.Context) error {
	if err := r.replica.AwaitBacklog(ctx); err != nil {
		return err
	}
	if r.readyGeneration.Load() == r.record().StrictSince {
		return nil
	}
	return r.awaitCatchUp(ctx)
}

// awaitCatchUp repeats catchUp for up to readyWaitMax, while it fails for a reason that may pass.
func (r *Replica) awaitCatchUp(ctx context.Context) error {
	for start := r.now(); ; {
		err := r.catchUp(ctx)
		if !isNotReady(err) || r.now().Sub(start) >= readyWaitMax || !sleep(ctx, retryDelay) {
			return err
		}
	}
}

// catchUp applies the log as far as this node has it, and checks that the replica then has all
// writes.
func (r *Replica) catchUp(ctx context.Context) error {
	index, d := r.cluster.State().Index, r.record()
	if !d.IsStrict() || r.syncedIndex.Load() >= index {
		return nil
	}
	log, err := r.readLog(d)
	if err != nil {
		return err
	}
	if err := r.checkMembers(d, &log); err != nil {
		return err
	}
	err = r.applyUpTo(ctx, log.LastIndex)
	if err == nil {
		err = r.checkKnown(log.Required)
	}
	if err != nil {
		r.markIfIncomplete(err)
		return err
	}
	r.readyGeneration.Store(d.StrictSince)
	if r.isIncomplete.Load() {
		r.wake()
	}
	r.syncedIndex.Store(index) // A concurrent call may lower it, which only costs another check.
	return nil
}

// checkMembers returns an error if a node has not entered strict mode, or if this replica may lack
// writes that change vectors do not reveal.
func (r *Replica) checkMembers(d *state.Database, log *values.StrictLog) error {
	if missing := log.Missing(d); len(missing) > 0 {
		return &SwitchingError{Name: d.Name, Nodes: missing}
	}
	if err := r.replica.Refill.Err(); err != nil {
		return err
	}
	return r.replica.CheckComplete(d)
}

// applyUpTo makes the replica apply the log up to index. It usually leaves that to the committer or
// the replica's goroutine, so that concurrent readers share the work.
func (r *Replica) applyUpTo(ctx context.Context, index uint64) error {
	if last, err := r.replica.DB.LastClusterTx(r.LogID()); err != nil || uint64(last) >= index {
		return err
	}
	r.wake()
	waitCtx, cancel := context.WithTimeout(ctx, applyWaitMax)
	defer cancel()
	if r.replica.DB.AwaitLogPosition(waitCtx, r.LogID(), int64(index)) == nil {
		return nil
	}
	return r.replica.ApplyUpTo(ctx, index)
}

func (r *Replica) checkKnown(required string) error {
	known, err := r.knownVector()
	if err != nil {
		return err
	}
	return checkContains(known, required)
}

// checkContains returns a *database.IncompleteError unless known covers the required writes.
func checkContains(known changevector.Vector, requiredText string) error {
	required, err := changevector.Parse(requiredText)
	if err == nil && !changevector.ContainsLocalWrites(known, required) {
		return &database.IncompleteError{Required: required, Known: known}
	}
	return err
}

func (r *Replica) knownVector() (known changevector.Vector, err error) {
	db := r.replica.DB
	err = db.View(func(tx *storage.ReadTx) (err error) {
		known, err = db.Store().KnownVector(tx)
		return err
	})
	return known, err
}

// markIfIncomplete makes the next write wait in AwaitReady, if err shows that writes are missing.
func (r *Replica) markIfIncomplete(err error) {
	if isNotReady(err) {
		r.readyGeneration.Store(0)
	}
}

// BeforeReplication must be called before the replica stores changes from another one. It applies
// the log first, because replication could otherwise deliver a part of a write set ahead of the rest.
// A replica that lacks earlier writes serves no requests, and only records the gap for its backups.
func (r *Replica) BeforeReplication(ctx context.Context) error {
	if !r.IsStrict() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	if err := r.cluster.Barrier(ctx); err != nil {
		return err
	}
	err := r.replica.ApplyUpTo(ctx, r.cluster.State().Index)
	if r.markIfIncomplete(err); !isNotReady(err) {
		return err
	}
	log, err := r.readLog(r.record())
	if err != nil {
		return err
	}
	return r.replica.DB.Do(ctx, &database.OpenLogGap{LogID: r.LogID(), Position: int64(log.LastIndex)})
}

// SwitchingError reports that a database has been made strict, but is waiting for some of its nodes.
type SwitchingError struct {
	Name  string
	Nodes []string
}

func (e *SwitchingError) Kind() fault.Kind { return fault.Unavailable }

func (e *SwitchingError) Error() string {
	return "database \"" + e.Name + "\" is switching to strict consistency, and waits for node " +
		strings.Join(slices.Sorted(slices.Values(e.Nodes)), " and ") + ": start that node, remove it from the cluster, " +
		"or set Consistency.Mode back to Available"
}

func isNotReady(err error) bool {
	_, isSwitching := errors.AsType[*SwitchingError](err)
	_, isIncomplete := errors.AsType[*database.IncompleteError](err)
	return isSwitching || isIncomplete
}

// sleep waits for d, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
