package inverted

import (
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/storage"
)

// The total of a term is the number of rows that have it. Counting them reads all blocks of the
// term, whereas a page of results needs only the first few. A large index therefore caches the
// totals that searches request, each until its term changes. The cache is a table with a fixed
// number of slots, and the hash of a term selects its slot.
//
// Before a transaction commits, the Writer stores the number of the new snapshot in the slot of
// each term that it changes. A total that was counted in one snapshot is valid for another if the
// number in the slot is not newer than either snapshot. Terms that share a slot invalidate each
// other, which costs only a recount.

// TotalCache caches the number of rows per term. It is shared by the Writers and Readers of one
// open environment. The zero value is ready to use, and takes no memory while the index is small.
type TotalCache struct {
	table atomic.Pointer[totalTable]
	eager bool // for tests: cache regardless of the size of the index
}

type totalTable struct {
	since storage.SnapshotNo // changes up to this snapshot were not recorded
	slots [totalCacheSlots]totalSlot
}

type totalSlot struct {
	changedIn atomic.Uint64 // the last snapshot with a changed term in this slot, possibly unpublished
	total     atomic.Pointer[cachedTotal]
}

type cachedTotal struct {
	key        string // from postingKeyPrefix
	rows       int
	snapshotNo storage.SnapshotNo // the snapshot in which the rows were counted
}

// UseCache makes w invalidate entries of c. tx is the transaction that w was created from. From
// then on, every Writer of the environment must use c.
func (w *Writer) UseCache(c *TotalCache, tx storage.Tx) {
	w.totalCache = c
	c.enableIfIndexIsLarge(tx)
}

// UseCache makes r use c. tx is the transaction that r was created from.
func (r *Reader) UseCache(c *TotalCache, tx *storage.ReadTx) {
	r.totalCache, r.snapshotNo = c.loadTable(), tx.SnapshotNo()
}

// enableIfIndexIsLarge allocates the table once the index is large enough. The caller must ensure that
// no write transaction later than tx has started, because the changes of such a transaction would
// not be recorded in the table.
func (c *TotalCache) enableIfIndexIsLarge(tx storage.Tx) {
	if c == nil || c.loadTable() != nil {
		return
	}
	if rows, _ := tx.Tree(rowsName); c.eager || rows.Entries() >= totalCacheRowsMin {
		c.table.Store(&totalTable{since: tx.SnapshotNo()})
	}
}

// loadTable returns the table, or nil if c is nil or the index is still too small to have one.
func (c *TotalCache) loadTable() *totalTable {
	if c == nil {
		return nil
	}
	return c.table.Load()
}

func (t *totalTable) slot(key []byte) *totalSlot { return &t.slots[xxh3.Hash(key)%totalCacheSlots] }

// invalidate records that a transaction changes the rows of a term.
func (t *totalTable) invalidate(key []byte, snapshotNo storage.SnapshotNo) {
	if t != nil {
		t.slot(key).changedIn.Store(uint64(snapshotNo))
	}
}

// get returns the number of rows that a term has in a snapshot, if a valid total is cached.
func (t *totalTable) get(key []byte, snapshotNo storage.SnapshotNo) (rows int, ok bool) {
	if t == nil {
		return 0, false
	}
	slot := t.slot(key)
	// Load the total before changedIn. In the opposite order, a writer could change the term and
	// a newer snapshot cache its total between the two loads, and the outdated changedIn would
	// make that total look valid.
	cached := slot.total.Load()
	if cached == nil || cached.key != string(key) || !t.isUnchangedSince(slot, min(snapshotNo, cached.snapshotNo)) {
		return 0, false
	}
	return cached.rows, true
}

// put caches a total, unless it may already be outdated.
func (t *totalTable) put(key []byte, snapshotNo storage.SnapshotNo, rows int) {
	if t == nil {
		return
	}
	if slot := t.slot(key); t.isUnchangedSince(slot, snapshotNo) {
		slot.total.Store(&cachedTotal{key: string(key), rows: rows, snapshotNo: snapshotNo})
	}
}

// isUnchangedSince reports whether it is certain that no transaction after snapshotNo has changed a
// term in slot.
func (t *totalTable) isUnchangedSince(slot *totalSlot, snapshotNo storage.SnapshotNo) bool {
	return max(t.since, storage.SnapshotNo(slot.changedIn.Load())) <= snapshotNo
}
