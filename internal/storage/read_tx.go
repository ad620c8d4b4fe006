package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A ReadTx reads a snapshot of the environment as of one commit. It is safe for concurrent use, and
// must be closed exactly once.
//
// While it is open, the page versions that it can read stay in memory, and flushes do not advance
// past it; see Stats.OldestReaderAge.
type ReadTx struct {
	env    *Env
	snap   *snapshot
	frames frameCache // pages read into memory; unused if the file is mapped
}

// Read opens a read transaction on the newest snapshot. It takes no lock and does not allocate.
//
// It returns a *ClosedError after Close. A failed environment remains readable.
func (e *Env) Read() (*ReadTx, error) {
	snap := e.chain.acquire()
	if snap == nil {
		_ = e.unlockIfUnused() // acquire's brief reference may have kept the directory locked
		return nil, &ClosedError{Dir: e.opts.Dir}
	}
	// A deliberate bug; see package mutation. Test the flag first: reading pendingSnap is a race.
	if mutation.Is(mutation.PublishBeforeDurable) && e.writer.pendingSnap != nil {
		snap.readers.Add(-1)
		snap = e.writer.pendingSnap
		snap.readers.Add(1)
	}
	tx := e.readTxPool.Get().(*ReadTx)
	tx.snap = snap
	tx.frames.begin(e, snap.file)
	return tx, nil
}

// View calls fn with a read transaction, which it closes when fn returns.
func (e *Env) View(fn func(*ReadTx) error) error {
	tx, err := e.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	return fn(tx)
}

// Clone opens another transaction on the same snapshot as tx, however old that is. The clone must
// be closed separately, and Clone must not run concurrently with tx.Close. It shares the
// Reserver of tx.
//
// This lets one transaction keep a snapshot alive for others: as long as it reads nothing itself,
// it pins no pages and holds no encryption keys.
func (tx *ReadTx) Clone() *ReadTx {
	clone := tx.env.readTxPool.Get().(*ReadTx)
	clone.snap = tx.snap
	clone.frames.reserver = tx.frames.reserver
	clone.snap.readers.Add(1) // safe, because tx keeps the snapshot alive
	clone.frames.begin(tx.env, tx.snap.file)
	return clone
}

// Close ends the transaction. tx must not be used afterwards.
func (tx *ReadTx) Close() {
	snap := tx.snap
	invariant.Assert(snap != nil, "read transaction closed twice")
	e := tx.env
	tx.snap = nil
	tx.frames.reserver = nil
	if e.opts.NoMmap {
		tx.frames.reset()
	}
	e.readTxPool.Put(tx)
	e.releaseSnapshot(snap)
}

// ID returns the ID of the last write transaction that tx sees.
func (tx *ReadTx) ID() TxID { return tx.snap.tx }

// SnapshotNo returns the number of the snapshot that tx reads.
func (tx *ReadTx) SnapshotNo() SnapshotNo { return SnapshotNo(tx.snap.number) }

// Page returns page no, or the overflow run that starts there; see btree.Reader. It returns a
// *CorruptError if the page is corrupt.
func (tx *ReadTx) Page(no PageNo) ([]byte, error) {
	if b := tx.snap.table.get(no); b != nil {
		return b.data, nil
	}
	p, err := tx.snap.file.page(no, tx.snap.tx, &tx.frames)
	if err != nil {
		return nil, tx.env.failIfCorrupt(err)
	}
	return p, nil
}

// ReleasePages unpins all pages that tx has read. It invalidates all byte slices and cursors
// obtained from tx, as if the transaction had been reopened on the same snapshot. A scan over more
// than Options.TxPageBytesMax must call it periodically. It does nothing if the file is mapped.
func (tx *ReadTx) ReleasePages() { tx.frames.release(0) }

// PinnedBytes returns the size of the pages that tx has pinned, or 0 if the file is mapped. See
// ReleasePages.
func (tx *ReadTx) PinnedBytes() int64 { return tx.frames.pinnedBytes() }

// Tree returns the named tree; see Tx.
func (tx *ReadTx) Tree(name string) (btree.View, bool) { return lookupTree(tx, name) }

// FixedTree returns the named fixed-size tree; see Tx.
func (tx *ReadTx) FixedTree(name string) (btree.FixedView, bool) { return lookupFixedTree(tx, name) }

// Sections returns the named section set; see Tx.
func (tx *ReadTx) Sections(name string) (section.View, bool) { return lookupSections(tx, name) }

// Names yields the names of all structures; see Tx.
func (tx *ReadTx) Names() iter.Seq[string] { return structureNames(tx) }

func (tx *ReadTx) updateCatalog() error { return nil }

func (tx *ReadTx) catalogView() btree.View { return btree.NewView(tx, tx.snap.catalog) }

func (tx *ReadTx) pageReader() btree.Reader { return tx }

func (tx *ReadTx) verifyingPages() btree.Reader { return verifyingReader{tx} }

func (tx *ReadTx) nextPage() PageNo { return tx.snap.nextPage }
