package database

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// SnapshotHolder describes a reader that holds an old snapshot, for monitoring; see
// DB.SnapshotHolders. The journals of all later commits must be retained until the reader ends.
type SnapshotHolder struct {
	Description string       // such as "GET /databases/shop/streams/docs"
	Since       time.Time    // when the reader started
	TxID        storage.TxID // the last transaction that the snapshot includes
	HeldBytes   int64        // the size of the journals retained for it
}

// SnapshotHold tracks the snapshot of one reader. It belongs to the request that reads. The request
// calls Register only when it starts to wait for its client, because until then it holds the
// snapshot only briefly. The zero value is ready to use.
type SnapshotHold struct {
	Reserver storage.Reserver // reserves memory for the reads; may be nil

	db            *DB
	tx            *storage.ReadTx // nil outside ViewWithHold
	holder        SnapshotHolder
	journalOffset int64 // where the snapshot ends in the journal; all later records are retained for it
	abort         func()
	registered    bool
	abortedBytes  atomic.Int64 // the retained bytes at the time the reader was aborted; 0 if it was not
}

// ViewWithHold is like View for a reader that may take long, and tracks the snapshot in h. If token
// is not empty, it reads that leased snapshot, like ViewLease.
func (db *DB) ViewWithHold(h *SnapshotHold, token string, fn func(tx *storage.ReadTx) error) error {
	tx, err := db.beginRead(token)
	if err != nil {
		return err
	}
	defer tx.Close()
	if token != "" && mutation.Is(mutation.AdvanceLeasedSnapshot) {
		return db.View(fn)
	}
	tx.SetReserver(h.Reserver)
	h.db, h.tx = db, tx
	defer h.release()
	return fn(tx)
}

// beginRead opens a read transaction on the leased snapshot with the given token, or on the
// newest state if token is empty. The caller must close it.
func (db *DB) beginRead(token string) (*storage.ReadTx, error) {
	if token == "" {
		return db.env.Read()
	}
	return db.leases.read(token, db.options.Now())
}

// Register lists the reader in DB.SnapshotHolders until its ViewWithHold returns. abort is called
// if the reader retains too many journals. abort must not block, and must make the reader return
// soon, whatever the reader is waiting for. h.Err then returns the reason.
func (h *SnapshotHold) Register(description string, since time.Time, abort func()) {
	if h.tx == nil || h.registered { // no snapshot is held, or it is already registered
		return
	}
	h.registered, h.abort = true, abort
	h.holder, h.journalOffset = SnapshotHolder{Description: description, Since: since, TxID: h.tx.ID()}, h.tx.JournalOffset()
	h.db.snapshotHolds.add(h)
}

// IsRegistered reports whether the reader is listed in SnapshotHolders.
func (h *SnapshotHold) IsRegistered() bool { return h.registered }

func (h *SnapshotHold) release() {
	if h.registered {
		h.db.snapshotHolds.remove(h)
		h.registered = false
	}
	h.tx = nil
}

// Err returns an error of kind fault.Unavailable if the reader was aborted, and nil otherwise.
func (h *SnapshotHold) Err() error {
	if retained := h.abortedBytes.Load(); retained > 0 {
		return fault.Errorf(fault.Unavailable,
			"the response was ended: while the client read it, its snapshot held back %d bytes of journals, and "+
				"the limit is %d bytes, or less on a full disk (Storage.MaxHeldBackInMb)",
			retained, h.db.options.Storage.ReaderJournalBytesMax)
	}
	return nil
}

// snapshotHolds tracks the registered holds of a database.
type snapshotHolds struct {
	count atomic.Int32 // len(list), readable without mu
	mu    sync.Mutex   // guards list; held while a reader is aborted
	list  []*SnapshotHold
}

func (hs *snapshotHolds) add(h *SnapshotHold) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.list = append(hs.list, h)
	hs.count.Store(int32(len(hs.list)))
}

func (hs *snapshotHolds) remove(h *SnapshotHold) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.list = slices.DeleteFunc(hs.list, func(other *SnapshotHold) bool { return other == h })
	hs.count.Store(int32(len(hs.list)))
}

// SnapshotHolders returns the long-lived snapshots, oldest first: the snapshots of requests with
// slow clients, and leased snapshots.
func (db *DB) SnapshotHolders() []SnapshotHolder {
	var list []SnapshotHolder
	db.snapshotHolds.mu.Lock()
	for _, h := range db.snapshotHolds.list {
		holder := h.holder
		holder.HeldBytes = db.env.RetainedBytes(h.journalOffset)
		list = append(list, holder)
	}
	db.snapshotHolds.mu.Unlock()
	db.leases.mu.Lock()
	for _, l := range db.leases.byToken {
		list = append(list, SnapshotHolder{
			Description: l.description, Since: l.started, TxID: l.tx.ID(), HeldBytes: db.env.RetainedBytes(l.tx.JournalOffset()),
		})
	}
	db.leases.mu.Unlock()
	slices.SortFunc(list, func(a, b SnapshotHolder) int { return cmp.Or(cmp.Compare(a.TxID, b.TxID), a.Since.Compare(b.Since)) })
	return list
}

// retainedBytesMax returns the journal bytes that one reader may retain. The limit is lower if the
// disk is nearly full.
func (db *DB) retainedBytesMax() int64 {
	if db.env.JournalSpaceLow() {
		return db.options.Storage.ReaderJournalBytesMax / lowSpaceReaderJournalDivisor
	}
	return db.options.Storage.ReaderJournalBytesMax
}

// abortReadersOverLimit aborts the readers that retain too many journals.
func (db *DB) abortReadersOverLimit() {
	if db.snapshotHolds.count.Load() == 0 {
		return
	}
	limit := db.retainedBytesMax()
	db.snapshotHolds.mu.Lock()
	defer db.snapshotHolds.mu.Unlock()
	for _, h := range db.snapshotHolds.list {
		if retained := db.env.RetainedBytes(h.journalOffset); retained > limit && h.abortedBytes.CompareAndSwap(0, retained) {
			h.abort()
		}
	}
}
