package storage

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// A TxID identifies a write transaction. IDs start at 1 and follow commit order. Deferred commits
// share the ID of the commit that makes them durable.
type TxID uint64

// A SnapshotNo identifies a state of an open environment. Every commit, deferred or not, increases
// it, and so does a flush. It starts again at each Open.
type SnapshotNo uint64

// commitState describes the environment after a commit, and the position at which the log
// continues. A header file stores one.
type commitState struct {
	tx       TxID
	nextPage page.No // number of pages that the data file needs
	catalog  btree.State
	end      journal.Position // the position after the commit's record
	hash     uint64           // hash of the commit's record
	time     int64            // commit time in Unix nanoseconds; 0 if written by an older release
	// journalOffset is the uncompressed size of the records replayed by Open and written since, a
	// measure of recovery work. It is not a position in a file, and is not stored in the header.
	journalOffset int64
}

// A snapshot is the state of the environment after a transaction, shared by any number of readers.
// Only the fields readers and catalogCache, and the fields guarded by the chain, ever change.
type snapshot struct {
	commitState
	// number is the snapshot's sequence number, which both commits and flushes advance. It is
	// assigned on creation, because buffer.firstSnapshot refers to it.
	number       uint64
	table        pageTable
	tableBytes   int64 // total size of the versions in table
	file         *fileView
	deferred     *deferral                    // nil if the snapshot is durable
	catalogCache atomic.Pointer[catalogCache] // nil until the first lookup

	_       [64]byte // keeps the readers counter off the cache lines that readers only load
	readers atomic.Int64
	_       [56]byte

	// The fields below are guarded by snapshotChain.mu.
	older, newer *snapshot
	dependents   int       // number of deferred snapshots in the chain that are based on this one
	garbage      []*buffer // page versions that older snapshots contain and this one does not
	publishedAt  time.Time
	replacedAt   time.Time // when a newer transaction was published; zero until then
}

// snapshotChain is the list of live snapshots: the current one, and older ones that still have
// readers.
type snapshotChain struct {
	current atomic.Pointer[snapshot] // nil when closed
	pool    *bufferPool
	now     func() time.Time

	mu     sync.Mutex
	oldest *snapshot
}

// acquire adds a reader to the current snapshot and returns it, or returns nil if the chain is
// closed.
//
// It takes no lock: it increments the reader count first, and then checks that the snapshot is
// still current. If it is, a goroutine that replaces it later is certain to see the reader. If it
// is not, the snapshot may already have been reaped, so acquire retries without having touched its
// pages.
func (c *snapshotChain) acquire() *snapshot {
	for {
		s := c.current.Load()
		if s == nil {
			return nil
		}
		s.readers.Add(1)
		if c.current.Load() == s {
			return s
		}
		s.readers.Add(-1)
	}
}

// acquireOldest adds a reader to the oldest snapshot that has readers, or else to the current one,
// and returns it. If that snapshot is deferred, its durable base takes its place.
func (c *snapshotChain) acquireOldest() *snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()
	for s := c.oldest; s != nil; s = s.newer {
		if s.newer == nil || (s.readers.Load() > 0 && !mutation.Is(mutation.FlushPastReader)) {
			if s.deferred != nil {
				s = s.deferred.durable
			}
			s.readers.Add(1)
			return s
		}
	}
	return nil
}

// publish makes s the current snapshot. garbage lists the page versions that the previous snapshot
// contains and s does not. If s is a new commit, publish sets replacedAt in all snapshots of the
// previous commit; there can be several, because flushes publish snapshots too.
func (c *snapshotChain) publish(s *snapshot, garbage []*buffer) {
	now := c.now()
	c.mu.Lock()
	prev := c.current.Load()
	s.garbage, s.publishedAt = garbage, now
	s.file.refs.Add(1)
	if s.deferred != nil {
		s.deferred.durable.dependents++
	}
	s.older = prev
	if prev != nil {
		if s.number != prev.number+1 { // tested first, because a call of Assert allocates
			invariant.Assert(false, "snapshot %d follows %d: a pending snapshot was overtaken", s.number, prev.number)
		}
		prev.newer = s
		isCommit := s.tx > prev.tx || s.deferred != prev.deferred
		for old := prev; isCommit && old != nil && old.replacedAt.IsZero(); old = old.older {
			old.replacedAt = now
		}
	} else {
		c.oldest = s
	}
	c.current.Store(s)
	dead := c.reapLocked()
	c.mu.Unlock()
	dead.release(c.pool)
}

// reap releases the snapshots and page versions that no reader needs any more. publish reaps too.
func (c *snapshotChain) reap() {
	c.mu.Lock()
	dead := c.reapLocked()
	c.mu.Unlock()
	dead.release(c.pool)
}

// hasOldSnapshots reports whether a snapshot other than the current one has yet to be reaped.
func (c *snapshotChain) hasOldSnapshots() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.oldest != c.current.Load()
}

// close makes acquire fail. Snapshots that still have readers are released by a later call to reap.
func (c *snapshotChain) close() {
	c.current.Store(nil)
	c.reap()
}

// reapList collects the buffers and views to release once the lock is dropped.
type reapList struct {
	buffers []*buffer
	views   []*fileView
}

func (r reapList) release(p *bufferPool) {
	p.release(r.buffers)
	for _, v := range r.views {
		v.release()
	}
}

func (c *snapshotChain) reapLocked() reapList {
	var dead reapList
	current := c.current.Load()
	for s := c.oldest; s != nil; s = s.newer {
		c.removeIfUnusedLocked(s, current, &dead)
	}
	return dead
}

func (c *snapshotChain) removeIfUnusedLocked(s, current *snapshot, dead *reapList) {
	if s == current || s.readers.Load() != 0 || s.dependents > 0 {
		return
	}
	c.removeLocked(s, dead)
	if s.deferred != nil {
		s.deferred.durable.dependents--
		c.removeIfUnusedLocked(s.deferred.durable, current, dead)
	}
}

// removeLocked unlinks s from the chain, and adds the page versions that only s contained to the
// reapList.
//
// A version is visible from the snapshot that created it up to the one that superseded it, which
// lists it as garbage. The garbage of s's successor is thus visible to s but to no newer snapshot.
// A version in that list is dead if it was created after s's predecessor, because no older snapshot
// contains it either. The rest stays with the successor, which also inherits the garbage of s. A
// long-running reader therefore retains only the versions that it can read, not all versions since.
func (c *snapshotChain) removeLocked(s *snapshot, dead *reapList) {
	dead.views = append(dead.views, s.file)
	older, newer := s.older, s.newer
	if older != nil {
		older.newer = newer
	} else {
		c.oldest = newer
	}
	if newer == nil { // s is the newest snapshot, so the chain is closed
		for b := range s.table.all() {
			if older == nil || b.firstSnapshot > older.number { // the rest is released with the older snapshot
				dead.buffers = append(dead.buffers, b)
			}
		}
		return
	}
	newer.older = older
	if older == nil {
		if dead.buffers == nil {
			dead.buffers = newer.garbage // the common case after a commit, which needs no copy
		} else {
			dead.buffers = append(dead.buffers, newer.garbage...)
		}
		newer.garbage = nil
		return
	}
	kept := s.garbage
	for _, b := range newer.garbage {
		if b.firstSnapshot > older.number || mutation.Is(mutation.FreeTooEarly) {
			dead.buffers = append(dead.buffers, b)
		} else {
			kept = append(kept, b)
		}
	}
	newer.garbage = kept
}
