package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A WriteTx is the single write transaction of an environment. It sees its own changes, which are
// invisible to readers until Commit. It is not safe for concurrent use, and must be ended by Commit
// or Rollback. After that, neither the transaction nor the structures that it opened may be used.
//
// Once modifying a structure has failed, the transaction can only be rolled back; Commit returns
// that error.
type WriteTx struct {
	w *writer // nil once the transaction has ended

	committed bool           // CommitAsync has succeeded
	commit    *PendingCommit // the result of CommitAsync

	valueReserver Reserver // may be nil
}

// Write waits for the writer lock and begins a write transaction. The previous commit may not be
// durable yet; see WriteTx.Base.
//
// It may return a *ClosedError, *ReadOnlyError or *FailedError. If page versions are at their
// memory limit and a flush cannot free any, it returns a *ReaderTooOldError or *DiskFullError, and
// the caller may retry later. A *DiskFullError also reports that there are no file descriptors to
// resume a suspended environment.
func (e *Env) Write() (*WriteTx, error) {
	if e.opts.ReadOnly {
		return nil, &ReadOnlyError{Dir: e.opts.Dir}
	}
	if err := e.throttleWrite(); err != nil {
		return nil, err
	}
	e.writerMu.Lock()
	if e.closed {
		e.writerMu.Unlock()
		return nil, &ClosedError{Dir: e.opts.Dir}
	}
	if err := e.Failed(); err != nil {
		e.writerMu.Unlock()
		return nil, err
	}
	if err := e.resumeLocked(); err != nil {
		e.writerMu.Unlock()
		return nil, err
	}
	e.writer.begin(e)
	e.writeTxStatus.begin(e.writer.id, e.opts.Now())
	return &WriteTx{w: &e.writer}, nil
}

// UseDeleteReserve declares that the transaction deletes data. On a full disk, it may then use the
// part of the data file that is reserved for deletions; see Options.DeleteReserveBytesMax.
func (tx *WriteTx) UseDeleteReserve() { tx.w.useDeleteReserve = true }

// Update calls fn with a write transaction. It commits the transaction if fn returns nil, and rolls
// it back otherwise.
func (e *Env) Update(fn func(*WriteTx) error) error {
	tx, err := e.Write()
	if err != nil {
		return err
	}
	defer tx.Rollback() // no-op after Commit; releases the writer lock if fn panics
	if err := fn(tx); err != nil {
		base := tx.Base()
		tx.Rollback()
		if baseErr := base.Wait(); baseErr != nil {
			return baseErr // fn's error may be based on a state that was never committed
		}
		return err
	}
	return tx.Commit()
}

// Base returns the commit that the transaction builds on if that commit was still pending when the
// transaction began, and nil otherwise. If the base fails, so does this transaction, and whatever
// it read was never committed. Until the base is Done, Commit would wait for it.
func (tx *WriteTx) Base() *PendingCommit { return tx.w.pending }

// Includes reports whether the changes of earlierTx are certain to be durable if tx commits. They
// are if earlierTx is tx itself, is the pending commit that tx builds on, or is already durable.
// earlierTx must be tx, a transaction that has ended, or nil, for which Includes returns false.
func (tx *WriteTx) Includes(earlierTx *WriteTx) bool {
	if earlierTx == nil || earlierTx == tx {
		return earlierTx == tx
	}
	return earlierTx.committed && (earlierTx.commit == tx.Base() || earlierTx.commit.Done() && earlierTx.commit.Wait() == nil)
}

// PreEncode does some of Commit's encoding work in advance. It is meant to use the idle time while
// the base commit is being written. Calling it is optional, and it may be called repeatedly.
func (tx *WriteTx) PreEncode() {
	if tx.w.err == nil {
		tx.w.preEncodeRecent()
	}
}

// Rollback discards all changes. It does nothing after Commit or Rollback.
func (tx *WriteTx) Rollback() {
	if tx.w == nil {
		return
	}
	tx.w.rollback()
	tx.end()
}

// end releases the writer lock.
func (tx *WriteTx) end() {
	tx.w.env.writeTxStatus.end()
	writerMu := &tx.w.env.writerMu
	tx.w = nil
	writerMu.Unlock()
}

// ID returns the ID that the transaction will have once it commits.
func (tx *WriteTx) ID() TxID { return tx.w.id }

// SnapshotNo returns the number of the snapshot that the transaction's commit will publish.
func (tx *WriteTx) SnapshotNo() SnapshotNo { return SnapshotNo(tx.w.base.number + 1) }

// ChangeCount returns a counter that increases whenever a page is allocated, opened for
// modification or freed. If two calls return the same value, nothing was changed in between.
func (tx *WriteTx) ChangeCount() uint64 { return tx.w.changeCount }

// ChangedBytes returns the size of the pages that the transaction has changed.
func (tx *WriteTx) ChangedBytes() int64 { return tx.w.bytes }

// PinnedShare returns the size of the pinned pages as a fraction of Options.TxPageBytesMax. It is 0
// if the file is mapped.
func (tx *WriteTx) PinnedShare() float64 {
	return float64(tx.w.frames.pinnedBytes()) / float64(tx.w.env.opts.TxPageBytesMax)
}

// MemoryShare returns the size of the changed pages as a fraction of Options.MaxUnflushedBytes. The
// transaction may fail with a fault.TooLarge error if that exceeds 1.
func (tx *WriteTx) MemoryShare() float64 {
	return float64(tx.w.bytes) / float64(tx.w.env.opts.MaxUnflushedBytes)
}

// Tree returns the current state of the named tree; see Tx.
func (tx *WriteTx) Tree(name string) (btree.View, bool) {
	if h := tx.w.lookup(name); h != nil {
		return h.treeView()
	}
	return lookupTree(tx, name)
}

// OpenTree is like WriteTree, but for reads: it returns nil if the tree does not exist, too many
// structures are open, or the catalog is corrupt. A lookup through the result remembers its path,
// which speeds up a following change to the same key.
func (tx *WriteTx) OpenTree(name string) *btree.Tree {
	if h := tx.w.lookup(name); h != nil {
		return h.tree
	}
	return nil
}

// FixedTree returns the current state of the named fixed-size tree; see Tx.
func (tx *WriteTx) FixedTree(name string) (btree.FixedView, bool) {
	if h := tx.w.lookup(name); h != nil {
		return h.fixedView()
	}
	return lookupFixedTree(tx, name)
}

// Sections returns the current state of the named section set; see Tx.
func (tx *WriteTx) Sections(name string) (section.View, bool) {
	if h := tx.w.lookup(name); h != nil {
		return h.sectionsView()
	}
	return lookupSections(tx, name)
}

// Names yields the names of all structures; see Tx.
func (tx *WriteTx) Names() iter.Seq[string] {
	_ = tx.updateCatalog() // the error is sticky, so Commit reports it
	return structureNames(tx)
}

func (tx *WriteTx) updateCatalog() error { return tx.w.storeHandles() }

// catalogView returns the catalog as of the last updateCatalog. The handles of open structures may
// have newer states.
func (tx *WriteTx) catalogView() btree.View { return tx.w.catalog.View() }

func (tx *WriteTx) structure(name string) (*structureState, error) {
	s, found, err := lookupStructure(tx.catalogView(), name)
	if err != nil || !found {
		return nil, err
	}
	return &s, nil
}

func (tx *WriteTx) pageReader() btree.Reader { return tx.w }

func (tx *WriteTx) verifyingPages() btree.Reader { return tx.w }

func (tx *WriteTx) nextPage() PageNo { return tx.w.space.NextPage() }
