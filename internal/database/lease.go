package database

import (
	"crypto/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Lease is a snapshot that is kept open for several requests, so that all of them read the same
// committed state.
type Lease struct {
	Token   string    // identifies the lease; unguessable
	Expires time.Time // by the database's clock
	State   State     // the state that the snapshot shows
}

// State identifies a committed state of this replica.
type State struct {
	Etag         int64  // the etag of the last write that it includes
	ChangeVector string // the change vector of the database
}

// leases holds the leased snapshots of a database.
//
// A lease retains old page versions and journals only as a result of writes, so expiration needs no
// timer: each write batch drops the expired leases (ExpireSnapshots). The server also calls
// ExpireSnapshots periodically, to free what a lease has retained if no write follows its
// expiration.
type leases struct {
	count atomic.Int32 // len(byToken), readable without mu

	mu      sync.Mutex // guards the fields below; held while a transaction is opened or closed, never during a read
	closed  bool
	byToken map[string]*lease
}

// lease is the database's own record of a Lease, with the transaction that keeps the snapshot open.
type lease struct {
	Lease

	description string // shown in SnapshotHolders
	started     time.Time
	tx          *storage.ReadTx // pins the state; each reader uses its own clone of this transaction
}

// BeginLease leases the newest committed state for the given duration, capped at LeaseDurationMax.
//
// It returns a *TooManyLeasesError if there are too many leases, a *ClosedError, or an error from
// reading the state.
func (db *DB) BeginLease(duration time.Duration) (Lease, error) {
	return db.beginLease("snapshot of a client", min(duration, LeaseDurationMax))
}

func (db *DB) beginLease(description string, duration time.Duration) (Lease, error) {
	now := db.options.Now()
	tx, err := db.env.Read()
	if err != nil {
		return Lease{}, err
	}
	l := &lease{description: description, started: now, tx: tx, Token: rand.Text(), Expires: now.Add(duration)}
	if l.State, err = db.readState(tx); err == nil {
		err = db.leases.add(db.name, l, now)
	}
	if err != nil {
		tx.Close()
		return Lease{}, err
	}
	return l.Lease, nil
}

// readState returns the state that tx sees. It reads through a short-lived clone, because tx stays
// open for the whole lease. If tx itself read anything, it would keep the pages that it has read,
// and the encryption keys, for that long.
func (db *DB) readState(tx *storage.ReadTx) (State, error) {
	reader := tx.Clone()
	defer reader.Close()
	stats, err := db.store.Stats(reader)
	return State{Etag: stats.LastEtag, ChangeVector: stats.ChangeVector}, err
}

func (ls *leases) add(databaseName string, l *lease, now time.Time) error {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.dropLocked(func(old *lease) bool { return !now.Before(old.Expires) })
	switch {
	case ls.closed:
		return &ClosedError{Name: databaseName}
	case len(ls.byToken) >= LeasesMax:
		return &TooManyLeasesError{}
	case ls.byToken == nil:
		ls.byToken = map[string]*lease{}
	}
	ls.byToken[l.Token] = l
	ls.count.Store(int32(len(ls.byToken)))
	return nil
}

// RenewLease makes a lease expire the given duration from now, but no later than LeaseDurationMax
// after it began. It returns a *LeaseEndedError if the lease has ended.
func (db *DB) RenewLease(token string, duration time.Duration) (Lease, error) {
	now := db.options.Now()
	db.leases.mu.Lock()
	defer db.leases.mu.Unlock()
	l, err := db.leases.findLocked(token, now)
	if err != nil {
		return Lease{}, err
	}
	l.Expires = now.Add(min(duration, l.started.Add(LeaseDurationMax).Sub(now)))
	return l.Lease, nil
}

// EndLease ends a lease. Requests that are reading its snapshot can finish. It returns a
// *LeaseEndedError if the lease has already ended.
func (db *DB) EndLease(token string) error {
	db.leases.mu.Lock()
	defer db.leases.mu.Unlock()
	l, err := db.leases.findLocked(token, db.options.Now())
	if err == nil {
		db.leases.dropLocked(func(other *lease) bool { return other == l })
	}
	return err
}

// ViewLease is like View on a leased snapshot, and may be called concurrently. If the lease has
// ended, it returns a *LeaseEndedError; it never reads another state instead.
func (db *DB) ViewLease(token string, fn func(tx *storage.ReadTx) error) error {
	return db.ViewWithHold(new(SnapshotHold), token, fn)
}

// read opens a new transaction on the leased snapshot. The caller must close it.
func (ls *leases) read(token string, now time.Time) (*storage.ReadTx, error) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	l, err := ls.findLocked(token, now)
	if err != nil {
		return nil, err
	}
	return l.tx.Clone(), nil
}

func (ls *leases) findLocked(token string, now time.Time) (*lease, error) {
	l := ls.byToken[token]
	if l == nil || !now.Before(l.Expires) {
		return nil, &LeaseEndedError{}
	}
	return l, nil
}

// dropLocked ends the leases for which shouldDrop returns true.
func (ls *leases) dropLocked(shouldDrop func(*lease) bool) {
	for token, l := range ls.byToken {
		if shouldDrop(l) {
			delete(ls.byToken, token)
			l.tx.Close()
		}
	}
	ls.count.Store(int32(len(ls.byToken)))
}

// ExpireSnapshots ends the leases that have expired or that retain too many journals, and aborts
// other readers that retain too many. Every write batch calls it.
//
// An old snapshot also keeps the old versions of changed pages in memory, and storage rejects
// writes when that memory (StorageOptions.MaxUnflushedBytes) is used up. If it runs low,
// ExpireSnapshots therefore ends all leases, so that a slow reader never causes a write to be
// rejected.
func (db *DB) ExpireSnapshots() {
	db.abortReadersOverLimit()
	if db.leases.count.Load() == 0 {
		return
	}
	now, memoryTight, limit := db.options.Now(), db.env.UnderMemoryPressure(), db.retainedBytesMax()
	db.leases.mu.Lock()
	defer db.leases.mu.Unlock()
	db.leases.dropLocked(func(l *lease) bool {
		return memoryTight || !now.Before(l.Expires) || db.env.RetainedBytes(l.tx.JournalOffset()) > limit
	})
}

// UnderMemoryPressure reports whether old snapshots take up much of the memory for page versions
// (see ExpireSnapshots). Slow readers should then release their snapshots.
func (db *DB) UnderMemoryPressure() bool { return db.env.UnderMemoryPressure() }

// close ends all leases and rejects new ones, so that the environment can be closed.
func (ls *leases) close() {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.closed = true
	ls.dropLocked(func(*lease) bool { return true })
}
