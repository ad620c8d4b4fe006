package constraint

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options holds the dependencies of a Replica. All are required.
type Options struct {
	Replica *replica.Replica
	Cluster *cluster.Cluster
	Timeout time.Duration // limits each proposal
	Logger  *slog.Logger
	Hints   *alert.Hints
	Now     func() time.Time
}

// Replica manages the unique constraints of one open replica. It is safe for concurrent use.
type Replica struct {
	replica *replica.Replica
	db      *database.DB
	cluster *cluster.Cluster
	timeout time.Duration
	log     *slog.Logger
	hints   *alert.Hints
	now     func() time.Time

	duplicates map[string]int64 // the last reported counts, by constraint; the goroutine owns it

	enforced database.UniqueConstraints // a cache that the committer owns
	wake     chan struct{}              // wakes the goroutine; capacity 1
	running  sync.WaitGroup

	mu       sync.Mutex
	pinned   []*unique.Index    // indexes that requests are using, whether or not they are declared
	cancel   context.CancelFunc // stops the goroutine; nil until it starts
	isClosed bool
}

// NewReplica makes a database that was just opened enforce its constraints. The caller must call
// Update with each new record, and Close before it closes the database.
func NewReplica(o Options) *Replica {
	r := &Replica{
		replica: o.Replica,
		db:      o.Replica.DB,
		cluster: o.Cluster,
		timeout: o.Timeout,
		log:     o.Logger.With("db", o.Replica.Record.Name),
		hints:   o.Hints,
		now:     o.Now,
		wake:    make(chan struct{}, 1),
	}
	r.db.SetUniqueConstraints(r.enforcedConstraints)
	return r
}

// Close stops the replica's goroutine.
func (r *Replica) Close() {
	r.mu.Lock()
	r.isClosed = true
	if r.cancel != nil {
		r.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}

// record returns the newest record of the database, which the server may not have applied yet.
func (r *Replica) record() *state.Database {
	if d, ok := r.cluster.State().Database(r.replica.Record.Name); ok && d.ID == r.replica.Record.ID {
		return d
	}
	return r.replica.LatestRecord()
}

func newIndex(d state.UniqueDefinition) *unique.Index {
	// Declare has checked the condition. If a restore brings an invalid one, all documents must be unique.
	if c, _ := compileWhere(d); c != nil {
		return unique.NewPartialIndex(unique.Definition(d), c.Holds)
	}
	return unique.NewIndex(unique.Definition(d))
}

func (r *Replica) enforcedConstraints() database.UniqueConstraints {
	if d := r.record(); d.UniqueEtag != r.enforced.Etag {
		r.enforced = database.UniqueConstraints{Etag: d.UniqueEtag}
		for _, c := range d.UniqueConstraints {
			if c.State != state.UniqueBuilding {
				r.enforced.Indexes = append(r.enforced.Indexes, newIndex(c.UniqueDefinition))
			}
		}
	}
	return r.enforced
}

// Update starts or wakes the replica's goroutine, if the database has constraints or unique indexes.
func (r *Replica) Update() {
	if len(r.record().UniqueConstraints) == 0 {
		if stale, unused, err := r.plan(); err == nil && len(stale)+len(unused) == 0 {
			return
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cancel == nil && !r.isClosed {
		ctx, cancel := context.WithCancel(context.Background())
		r.cancel = cancel
		r.running.Go(func() { r.run(ctx) })
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// pin protects x from deletion until the caller calls unpin.
func (r *Replica) pin(x *unique.Index) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pinned = append(r.pinned, x)
}

func (r *Replica) unpin(x *unique.Index) {
	r.mu.Lock()
	r.pinned = slices.DeleteFunc(r.pinned, func(other *unique.Index) bool { return other == x })
	r.mu.Unlock()
	r.Update()
}

func (r *Replica) isPinned(x *unique.Index) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.pinned, x.Equal)
}

// run maintains the indexes after each commit or change of the record, until ctx ends.
func (r *Replica) run(ctx context.Context) {
	var takeover <-chan time.Time
	var pending []state.UniqueConstraint // the unfinished declarations when takeover was started
	for ctx.Err() == nil {
		committed := r.db.NextCommit()
		err := r.updateIndexes(ctx)
		if err == nil {
			err = r.reportDuplicates()
		}
		if err != nil && ctx.Err() == nil {
			r.log.Warn("failed to update unique indexes", "err", err)
			sleep(ctx, retryDelay)
			continue
		}
		if len(pending) == 0 {
			pending = slices.DeleteFunc(slices.Clone(r.record().UniqueConstraints),
				func(c state.UniqueConstraint) bool { return c.State == state.UniqueActive })
			if len(pending) > 0 {
				takeover = time.After(takeoverDelay)
			}
		}
		var renewHint <-chan time.Time
		if len(r.duplicates) > 0 {
			renewHint = time.After(alert.HintLifetime / 2)
		}
		select {
		case <-renewHint:
		case <-committed:
			sleep(ctx, updateInterval)
		case <-takeover:
			r.takeOver(ctx, pending)
			pending = nil
		case <-r.wake:
		case <-ctx.Done():
		}
	}
}

// updateIndexes returns once the declared indexes are up to date, and the unused ones are deleted.
func (r *Replica) updateIndexes(ctx context.Context) error {
	for isDone := false; !isDone; {
		stale, unused, err := r.plan()
		if err != nil {
			return err
		}
		isDone = len(unused) == 0
		for _, x := range stale {
			isUpToDate, err := r.db.UpdateUniqueIndex(ctx, x)
			if err != nil {
				return err
			}
			isDone = isDone && isUpToDate
		}
		for _, x := range unused {
			if err := r.db.DeleteUniqueIndex(ctx, x); err != nil {
				return err
			}
		}
	}
	return nil
}

// plan returns the indexes to update and to delete. An outdated plan is harmless:
// an index that is needed again after a step of its deletion is rebuilt.
func (r *Replica) plan() (stale, unused []*unique.Index, err error) {
	err = r.db.View(func(tx *storage.ReadTx) error {
		stored, err := unique.List(tx)
		if err != nil {
			return err
		}
		unused = slices.DeleteFunc(stored, r.isPinned)
		for _, c := range r.record().UniqueConstraints {
			x := newIndex(c.UniqueDefinition)
			unused = slices.DeleteFunc(unused, x.Equal)
			isUpToDate, err := x.IsUpToDate(tx, r.db.Store().Documents())
			if err != nil {
				return err
			}
			if !isUpToDate {
				stale = append(stale, x)
			}
		}
		return nil
	})
	return stale, unused, err
}

// sleep waits for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
