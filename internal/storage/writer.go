package storage

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// writer holds the state of the current write transaction and is reused by the next one. It
// implements the page operations through which structures make changes, and tracks these changes.
// It is owned by the holder of Env.writerMu.
//
// The catalog and the opened structures stay open for the next transaction, unless a transaction is
// rolled back or fails. Reopening them would cost a small transaction as much as its changes do.
type writer struct {
	env  *Env
	base *snapshot // the newest state: the pending commit's snapshot, or else the current one
	id   TxID

	pending     *PendingCommit // the last commit, until retirePending has seen its outcome
	pendingSnap *snapshot      // the snapshot of pending

	owner      ownerID
	table      pageTable // base's table plus this transaction's versions
	tableBytes int64
	space      *freespace.Space
	hints      freespace.Hints
	catalog    *btree.Tree // nil if it must be reopened
	handles    []*handle
	entryBuf   []byte // scratch buffer for encoding a catalog entry

	*changeSet                    // this transaction's element of writer.sets
	sets             [2]changeSet // one for this transaction and one for the pending commit
	garbage          []*buffer    // versions of base that this transaction has replaced or freed
	changeCount      uint64       // number of mutating page operations, over all transactions
	err              error        // the first error of a page operation
	useDeleteReserve bool         // see WriteTx.UseDeleteReserve

	extents map[PageNo]extentState // of a sparse file, by the number of the extent

	exemption  limitExemption // see WriteTx.LiftLimits
	freedBytes int64          // of the retained versions that the transaction has both written and freed
}

// begin starts a transaction on the newest state, which may not be durable yet. The caller must
// hold Env.writerMu.
func (w *writer) begin(e *Env) {
	w.env = e
	if w.changeSet == nil {
		w.changeSet = &w.sets[0]
	}
	w.retirePending()
	base := w.pendingSnap
	if base == nil {
		base = e.chain.current.Load()
	}
	e.lastOwnerID++
	w.frames.source = &e.frameSource
	w.frames.begin(e, base.file)
	w.base, w.id, w.owner = base, base.tx+1, e.lastOwnerID
	if base.deferred != nil {
		w.id = base.tx
	}
	w.table, w.tableBytes, w.err, w.useDeleteReserve = base.table, base.tableBytes, nil, false
	w.freedBytes = 0
	w.exemption = limitExemption{}
	w.frames.exemption = limitExemption{}
	w.space = freespace.New(w, base.nextPage, &w.hints)
	if w.catalog == nil {
		w.catalog = btree.New(w, base.catalog)
	}
}

// newSnapshot returns the transaction's state, without a position in the log.
func (w *writer) newSnapshot() *snapshot {
	return &snapshot{
		tx: w.id, nextPage: w.space.NextPage(), catalog: w.catalog.State(),
		number: w.base.number + 1,
		table:  w.table, tableBytes: w.tableBytes, file: w.base.file,
	}
}

// end clears the per-transaction state.
func (w *writer) end() {
	w.base, w.space, w.table, w.garbage = nil, nil, pageTable{}, nil
	if len(w.handles) > handlesKeptMax {
		w.handles = nil
	}
	w.reset()
	w.retirePending()
}

// rollback discards all changes.
func (w *writer) rollback() {
	w.env.pool.release(w.dirty)
	w.dropCaches()
	w.end()
}

// dropCaches drops the free space hints and open structures, which may reflect a state that will
// never be committed.
func (w *writer) dropCaches() {
	if !mutation.Is(mutation.KeepRolledBackFreeSpaceHints) {
		w.hints.Drop()
	}
	if mutation.Is(mutation.KeepCacheAfterRollback) {
		return
	}
	w.catalog, w.handles = nil, nil
}

// Page returns page no, or the overflow run that starts there, including this transaction's
// changes; see btree.Reader.
func (w *writer) Page(no PageNo) ([]byte, error) {
	if b := w.table.get(no); b != nil {
		return b.data, nil
	}
	p, err := w.base.file.page(no, w.base.tx, &w.frames)
	if err != nil {
		return nil, w.setErr(w.env.failIfCorrupt(err))
	}
	return p, nil
}

// reverify verifies a page of the data file whose bytes are about to get a new checksum.
func (w *writer) reverify(no PageNo) error {
	if err := w.base.file.reverify(no); err != nil {
		return w.setErr(w.env.failIfCorrupt(err))
	}
	return nil
}

// Alloc allocates a new page, or an overflow run for one large value; see btree.Pages.
func (w *writer) Alloc(pages int) (PageNo, []byte, error) {
	no, err := w.AllocRun(pages)
	if err != nil {
		return 0, nil, err
	}
	b, err := w.create(no, pages)
	if err != nil {
		return 0, nil, err
	}
	return no, b.data, nil
}

// AllocRun reserves consecutive page numbers for individual pages, each of which Create initializes
// later; see section.Pages.
func (w *writer) AllocRun(pages int) (PageNo, error) {
	w.changeCount++
	no, err := w.space.Alloc(pages, 0)
	return no, w.setErr(err)
}

// Create initializes page no, which is zero except for its transaction ID. The page must be an
// uninitialized page from AllocRun, or a bitmap page that is coming into use; see section.Pages and
// freespace.Pages.
func (w *writer) Create(no PageNo) ([]byte, error) {
	if w.table.get(no) != nil {
		invariant.Assert(false, "page %d exists already", no)
	}
	b, err := w.create(no, 1)
	if err != nil {
		return nil, err
	}
	return b.data, nil
}

// create creates the first, zeroed version of a page or overflow run.
func (w *writer) create(no PageNo, pages int) (*buffer, error) {
	w.changeCount++
	b, err := w.newBuffer(no, pages, w.env.pool.getZeroed)
	if err != nil {
		return nil, w.setErr(err)
	}
	page.SetTx(b.data, uint64(w.id))
	b.createdTx = w.id
	w.put(b)
	return b, w.checkSize()
}

// Copy returns a writable version of page no, or of the overflow run that starts there. It copies
// the page on its first use in the transaction; see btree.Pages.
func (w *writer) Copy(no PageNo) ([]byte, error) {
	w.changeCount++
	old := w.table.get(no)
	if old != nil && old.owner == w.owner {
		if !mutation.Is(mutation.KeepStaleEncoding) {
			old.preEncoded = span{}
		}
		return old.data, nil
	}
	prevData, err := w.Page(no)
	if err == nil && old == nil {
		err = w.reverify(no)
	}
	if err != nil {
		return nil, err
	}
	b, err := w.newBuffer(no, len(prevData)/pageBytes, w.env.pool.get)
	if err != nil {
		return nil, w.setErr(err)
	}
	copy(b.data, prevData)
	clear(page.MAC(b.data))
	if old != nil {
		b.createdTx = old.createdTx
	}
	page.SetTx(b.data, uint64(w.id))
	b.prevData = prevData
	w.put(b)
	return b.data, w.checkSize()
}

// newBuffer returns a buffer from get. An encrypted transaction that keeps freeing its own pages gets a
// zeroed one that the garbage collector can free; see freeOwnVersion.
func (w *writer) newBuffer(no PageNo, pages int, get func(PageNo, int) (*buffer, error)) (*buffer, error) {
	if w.freedBytes > freedBytesKept {
		return w.env.pool.getOnHeap(no, pages), nil
	}
	return get(no, pages)
}

// put makes b this transaction's version of its page.
func (w *writer) put(b *buffer) {
	b.owner, b.tx, b.firstSnapshot = w.owner, w.id, w.base.number+1
	w.dirty = append(w.dirty, b)
	w.bytes += int64(len(b.data))
	w.env.writeTxStatus.pages.Store(int64(len(w.dirty)))
	w.tableBytes += int64(len(b.data))
	w.supersede(w.table.set(w.owner, b))
}

// supersede accounts for old, a version just removed from the transaction's page table, or nil.
func (w *writer) supersede(old *buffer) {
	if old == nil {
		return
	}
	w.tableBytes -= int64(len(old.data))
	if old.owner == w.owner {
		w.freeOwnVersion(old)
		return
	}
	if w.garbage == nil {
		w.garbage = make([]*buffer, 0, smallTxPages)
	}
	w.garbage = append(w.garbage, old)
}

// freeOwnVersion frees a version that the transaction has written. Callers may read its bytes until the
// transaction ends, so they cannot be reused. Beyond freedBytesKept, they are left to the garbage
// collector, unless they are outside the Go heap.
func (w *writer) freeOwnVersion(b *buffer) {
	b.freed = true
	b.prevData = nil
	size := int64(len(b.data))
	isCollectable := w.env.pool.secret == nil || b.isOnHeap
	if w.freedBytes+size > freedBytesKept && isCollectable {
		w.env.pool.inUseBytes.Add(-size)
		b.data = nil
		return
	}
	w.freedBytes += size
}

// checkSize fails the transaction if its changes exceed Options.MaxUnflushedBytes.
func (w *writer) checkSize() error {
	if changed := w.tableBytes - w.base.tableBytes; w.exemption.exceeds(changed, w.env.opts.MaxUnflushedBytes) {
		return w.setErr(fault.Errorf(fault.TooLarge, "transaction changed %d bytes of pages, more than the limit of %d MiB: "+
			"write less at a time, or give the node more memory (Memory.LimitInMb)", changed, w.env.opts.MaxUnflushedBytes>>20))
	}
	return nil
}

// reserveDiskSpace makes sure that the data file has disk space for the pages that the transaction
// added. Committed pages must always be flushable, or journals could never be recycled on a full
// disk. It also maintains the delete reserve; see WriteTx.UseDeleteReserve.
func (w *writer) reserveDiskSpace() error {
	if err := w.allocateExtents(); err != nil {
		return err
	}
	next, data := w.space.NextPage(), w.env.data
	if next == w.base.nextPage {
		return nil
	}
	need := int64(next) + min(max(int64(next)/deleteReserveDivisor, deleteReservePagesMin), w.env.opts.DeleteReserveBytesMax/pageBytes)
	if need <= data.allocated.Load() {
		return nil
	}
	err := data.allocate(need)
	if vfs.IsTransient(err) && w.useDeleteReserve && int64(next) <= data.allocated.Load() {
		return nil
	}
	if err != nil {
		w.env.failedAllocationPages.Store(need)
	}
	return w.env.failUnlessTransient(err)
}

// Free frees page no, or the overflow run that starts there; see btree.Pages. A page that this same
// transaction has created is not recorded as freed, because the log never sees it.
func (w *writer) Free(no PageNo) error {
	w.changeCount++
	p, err := w.Page(no)
	if err == nil && !holdsRows(p) && page.KindOf(p) != page.Overflow && w.table.get(no) == nil {
		err = w.reverify(no) // A tree may have moved the entries to another page.
	}
	if err != nil {
		return err
	}
	pages := len(p) / pageBytes
	old := w.table.remove(w.owner, no)
	if old == nil || old.createdTx != w.id {
		w.freed = append(w.freed, freedRun{no, pages})
	}
	w.supersede(old)
	return w.setErr(w.space.Free(no, pages))
}

// FreeRun frees the pages of an AllocRun, whether or not they were initialized; see section.Pages.
func (w *writer) FreeRun(first PageNo, pages int) error {
	w.changeCount++
	for no := first; no < first+PageNo(pages); no++ {
		w.supersede(w.table.remove(w.owner, no))
	}
	w.freed = append(w.freed, freedRun{first, pages})
	return w.setErr(w.space.Free(first, pages))
}

// setErr records the transaction's first error, so that a caller that ignores it cannot commit a
// partial change. It returns err.
func (w *writer) setErr(err error) error {
	if err != nil && w.err == nil {
		w.err = err
	}
	return err
}
