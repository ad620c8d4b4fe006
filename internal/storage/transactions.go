package storage

import (
	"sync/atomic"
	"time"
)

// TxKind is the kind of a Transaction.
type TxKind uint8

// The kinds of transactions.
const (
	Reading    TxKind = iota // read transactions on one snapshot
	Writing                  // the open write transaction
	Committing               // the previous write transaction, whose record is not durable yet
)

// String returns the name used in API responses.
func (k TxKind) String() string { return [...]string{"Read", "Write", "Commit"}[k] }

// Transaction describes an active write transaction, or all read transactions on one snapshot.
type Transaction struct {
	Kind  TxKind
	ID    TxID  // the write transaction's ID, or the last transaction that the readers see
	Count int64 // number of readers of the snapshot; 1 for a write transaction
	// OldestAge is the time since the write transaction began. Readers do not record their start
	// time, so for them it is the age of the snapshot, which is an upper bound.
	OldestAge time.Duration
	// ReplacedAge is the time since a newer commit superseded the snapshot. The readers are at
	// least this old, and have blocked flushes for this long. It is 0 for the newest snapshot and
	// for a write transaction.
	ReplacedAge time.Duration
	// PagesHeld is the number of page versions that are in memory only for this transaction. For a
	// writer, these are the versions that it created. For readers, they are the versions that this
	// or an older snapshot can read but newer ones cannot.
	PagesHeld int
	// HeldBytes is the uncompressed size of the journal records after the snapshot, which stay on
	// disk because of its readers (Stats.HeldBytes is memory). It is 0 for a write transaction.
	HeldBytes int64
}

// Transactions lists the active transactions: first the open write transaction and the pending
// commit, if any, then the readers from the oldest snapshot to the newest.
func (e *Env) Transactions() []Transaction {
	now := e.opts.Now()
	var list []Transaction
	if tx, ok := e.writeTxStatus.load(Writing, now); ok {
		list = append(list, tx)
	}
	if tx, ok := e.commitStatus.load(Committing, now); ok {
		list = append(list, tx)
	}
	return e.chain.appendReaders(list, now)
}

// writeStatus publishes the progress of a write transaction to other goroutines.
type writeStatus struct {
	tx        atomic.Uint64 // 0 if there is no transaction
	startedAt atomic.Int64  // Unix nanoseconds
	pages     atomic.Int64
}

func (w *writeStatus) begin(id TxID, now time.Time) {
	w.pages.Store(0)
	w.startedAt.Store(now.UnixNano())
	w.tx.Store(uint64(id))
}

// copyFrom copies another writeStatus into w.
func (w *writeStatus) copyFrom(from *writeStatus) {
	w.pages.Store(from.pages.Load())
	w.startedAt.Store(from.startedAt.Load())
	w.tx.Store(from.tx.Load())
}

func (w *writeStatus) end() { w.tx.Store(0) }

func (w *writeStatus) load(kind TxKind, now time.Time) (Transaction, bool) {
	id := w.tx.Load()
	if id == 0 {
		return Transaction{}, false
	}
	age := max(0, time.Duration(now.UnixNano()-w.startedAt.Load()))
	return Transaction{Kind: kind, ID: TxID(id), Count: 1, OldestAge: age, PagesHeld: int(w.pages.Load())}, true
}

// replacedAge returns the time since a newer transaction was committed, or 0 if there is none. A
// flush also publishes a new snapshot, but that does not count because it has the same data. The
// caller must hold snapshotChain.mu.
func (s *snapshot) replacedAge(now time.Time) time.Duration {
	if s.replacedAt.IsZero() {
		return 0
	}
	return max(0, now.Sub(s.replacedAt))
}

// appendReaders appends a Transaction for each snapshot that has readers.
func (c *snapshotChain) appendReaders(list []Transaction, now time.Time) []Transaction {
	c.mu.Lock()
	defer c.mu.Unlock()
	newest := c.current.Load() // nil when closed
	for s := c.oldest; s != nil; s = s.newer {
		readers := s.readers.Load()
		if readers <= 0 {
			continue
		}
		tx := Transaction{ID: s.tx, Count: readers, OldestAge: max(0, now.Sub(s.publishedAt))}
		if s.newer != nil {
			tx.ReplacedAge, tx.PagesHeld = s.replacedAge(now), len(s.newer.garbage)
			if newest != nil {
				tx.HeldBytes = newest.journalOffset - s.journalOffset
			}
		}
		list = append(list, tx)
	}
	return list
}
