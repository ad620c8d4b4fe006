package database

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/blob"
)

// Replicas gives a database access to the other replicas of its group. Package replication
// implements it. The methods may be called concurrently.
type Replicas interface {
	// RequiresMajority reports whether the write concern of the database is Majority.
	RequiresMajority() bool
	// AwaitMajority returns nil when a majority of the replicas has the writes durably.
	AwaitMajority(ctx context.Context, w Writes) error
	// Throttle delays the next batch of a bulk load (see RunBulkLoad) while the majority lags. It
	// fails only if ctx ends.
	Throttle(ctx context.Context) error
	// Stage copies an upload to the other replicas before a command attaches it. It is best effort,
	// and fails only if ctx ends. If holdKey is not empty, the replicas call Uploads.Hold with it.
	Stage(ctx context.Context, h blob.Hash, holdKey string) (hasMajority bool, err error)
	// ReleaseUpload asks the other replicas to call DB.ReleaseUpload. It is best effort.
	ReleaseUpload(ctx context.Context, holdKey string)
}

// SetReplicas connects the database to its group. Until then it behaves as a single replica.
func (db *DB) SetReplicas(r Replicas) { db.replicas.Store(&r) }

// RequiresMajority reports whether writes must wait for a majority after their commit. That is the
// case for the write concern Majority, except in a strict database, whose commits wait themselves.
func (db *DB) RequiresMajority() bool {
	r := db.replicas.Load()
	return r != nil && (*r).RequiresMajority() && !db.IsStrict()
}

// Writes describes the commands that one request or operation has committed.
type Writes struct {
	// Etag is the last etag of this replica when the last command had run.
	Etag int64
	// HasNoOp is set if a command succeeded without changing anything, as a delete of a deleted
	// document does. Such a result may rest on a write that came from another replica, so that
	// write needs a majority too.
	HasNoOp bool
	// Replayed is set if a retried write was answered from the receipt of an earlier attempt. It
	// holds the positions of those attempts (see DB.BatchPosition).
	Replayed changevector.Vector
}

// WithWriteConcern calls work. If the write concern is Majority, it then waits until a majority has
// every command that work has committed. Only calls of Do with the context that work receives are
// tracked. It does not wait if work fails or has committed nothing.
func (db *DB) WithWriteConcern(ctx context.Context, work func(context.Context) error) error {
	return db.runTracked(ctx, &writeTracker{replicaID: db.id}, work)
}

// RunBulkLoad is WithWriteConcern for a bulk load: work that writes batch after batch, such as an
// import. Regardless of the write concern, each of its commands first waits while the majority
// lags.
//
// A load that finds nothing to do counts as a command that changed nothing, because it may be the
// retry of a delete by query whose first attempt still lacks a majority.
func (db *DB) RunBulkLoad(ctx context.Context, work func(context.Context) error) error {
	t := &writeTracker{replicaID: db.id, isBulkLoad: true}
	return db.runTracked(ctx, t, func(ctx context.Context) error {
		if err := work(ctx); err != nil {
			return err
		}
		if _, ok := t.result(); ok || !db.RequiresMajority() {
			return nil
		}
		t.add(Writes{HasNoOp: true})
		return db.TrackCommitted(ctx)
	})
}

func (db *DB) runTracked(ctx context.Context, t *writeTracker, work func(context.Context) error) error {
	if err := work(context.WithValue(ctx, trackerKey{}, t)); err != nil {
		return err
	}
	writes, ok := t.result()
	if !ok || !db.RequiresMajority() {
		return nil
	}
	return (*db.replicas.Load()).AwaitMajority(ctx, writes)
}

// TrackCommitted makes the enclosing WithWriteConcern wait for everything that the database has
// committed so far. It is for a caller whose write may have been applied by another goroutine.
func (db *DB) TrackCommitted(ctx context.Context) error {
	t := db.trackerFromContext(ctx)
	if t == nil {
		return nil
	}
	last, err := db.lastEtag()
	if err == nil {
		t.add(Writes{Etag: last})
	}
	return err
}

// trackerKey is the context key of a *writeTracker.
type trackerKey struct{}

// writeTracker collects the writes of one request or operation. It travels in the context, so that
// no code between the request and Do can write without being tracked.
type writeTracker struct {
	// replicaID is the DB.ID of the tracked database. Writes to other databases with the same
	// context are not tracked.
	replicaID string
	// isBulkLoad is set by RunBulkLoad: each command is throttled.
	isBulkLoad bool

	mu        sync.Mutex // guards the fields below
	writes    Writes
	hasWrites bool
}

// trackerFromContext returns this database's tracker in ctx, or nil.
func (db *DB) trackerFromContext(ctx context.Context) *writeTracker {
	if t, ok := ctx.Value(trackerKey{}).(*writeTracker); ok && t.replicaID == db.id {
		return t
	}
	return nil
}

func (t *writeTracker) add(w Writes) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasWrites = true
	t.writes.Etag = max(t.writes.Etag, w.Etag)
	t.writes.HasNoOp = t.writes.HasNoOp || w.HasNoOp
	if w.Replayed != nil {
		t.writes.Replayed = changevector.Merge(t.writes.Replayed, w.Replayed)
	}
}

// result returns the combined Writes of all tracked commands. ok is false if none was tracked.
func (t *writeTracker) result() (w Writes, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.writes, t.hasWrites
}

// throttle delays a command of a bulk load (see RunBulkLoad) while the majority lags. It does
// nothing for other commands.
func (db *DB) throttle(ctx context.Context) error {
	t, r := db.trackerFromContext(ctx), db.replicas.Load()
	if t == nil || !t.isBulkLoad || r == nil {
		return nil
	}
	return (*r).Throttle(ctx)
}

// describeWrites returns the Writes of one committed command, from the etags that runPending has
// recorded before and after it.
func (db *DB) describeWrites(p *pendingCommand) Writes {
	w := Writes{Etag: p.etagAfter, HasNoOp: p.etagAfter == p.etagBefore}
	if b, ok := p.cmd.(*Batch); ok && b.Idempotency != nil && b.Idempotency.Replayed {
		w.Replayed = changevector.Vector{db.BatchPosition(b)}
	}
	return w
}

// withoutTracker returns a context whose commands are neither tracked nor throttled. It is for
// commands that are not replicated, such as the parts of an upload.
func (db *DB) withoutTracker(ctx context.Context) context.Context {
	if db.trackerFromContext(ctx) == nil {
		return ctx
	}
	return context.WithValue(ctx, trackerKey{}, nil)
}
