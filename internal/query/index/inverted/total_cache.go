package inverted

import (
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/storage"
)

// Counting the rows of a term reads all of its blocks, whereas a page of results needs only the
// first few. A large index therefore caches requested totals, each until its term changes.
//
// Before a transaction commits, the Writer stores the transaction's ID in the slot of each term
// that it changes. A total that was counted in one snapshot is valid for another if the slot's ID
// is not newer than either snapshot. Terms that share a slot invalidate each other, which costs
// only a recount.

// TotalCache caches the number of rows per term. It is shared by the Writers and Readers of one
// open environment. The zero value is ready to use, and takes no memory while the index is small.
type TotalCache struct {
	table atomic.Pointer[totalTable]
	eager bool // for tests: cache regardless of the size of the index
}

type totalTable struct {
	since storage.TxID // changes up to this transaction were not recorded
	slots [totalSlots]totalSlot
}

type totalSlot struct {
	changedTxID atomic.Uint64 // the last transaction that changed a term in this slot, or is about to
	total       atomic.Pointer[cachedTotal]
}

type cachedTotal struct {
	key  string // from postingKeyPrefix
	rows int
	txID storage.TxID // the snapshot in which the rows were counted
}

// UseCache makes w invalidate entries of c. tx is the transaction that w was created from. From
// then on, every Writer of the environment must use c.
func (w *Writer) UseCache(c *TotalCache, tx storage.Tx) {
	w.totals = c
	c.allocateIfLarge(tx)
}

// UseCache makes r use c. tx is the transaction that r was created from.
func (r *Reader) UseCache(c *TotalCache, tx *storage.ReadTx) { r.totals, r.txID = c.current(), tx.ID() }

// allocateIfLarge allocates the table once the index is large enough. No write transaction after tx
// may have started, because its changes would not have been recorded in the table.
func (c *TotalCache) allocateIfLarge(tx storage.Tx) {
	if c == nil || c.current() != nil {
		return
	}
	if rows, _ := tx.Tree(rowsName); c.eager || rows.Entries() >= totalRowsMin {
		c.table.Store(&totalTable{since: tx.ID()})
	}
}

func (c *TotalCache) current() *totalTable {
	if c == nil {
		return nil
	}
	return c.table.Load()
}

func (t *totalTable) slot(key []byte) *totalSlot { return &t.slots[xxh3.Hash(key)%totalSlots] }

// invalidate records that a transaction changes the rows of a term.
func (t *totalTable) invalidate(key []byte, txID storage.TxID) {
	if t != nil {
		t.slot(key).changedTxID.Store(uint64(txID))
	}
}

// get returns the number of rows that a term has in a snapshot, if a valid total is cached.
func (t *totalTable) get(key []byte, txID storage.TxID) (rows int, ok bool) {
	if t == nil {
		return 0, false
	}
	slot := t.slot(key)
	// Load the total before changedTxID, so that changedTxID covers every change that the total
	// reflects.
	cached := slot.total.Load()
	if cached == nil || cached.key != string(key) || !t.isUnchangedSinceTx(slot, min(txID, cached.txID)) {
		return 0, false
	}
	return cached.rows, true
}

// put caches a total, unless it may already be outdated.
func (t *totalTable) put(key []byte, txID storage.TxID, rows int) {
	if t == nil {
		return
	}
	if slot := t.slot(key); t.isUnchangedSinceTx(slot, txID) {
		slot.total.Store(&cachedTotal{key: string(key), rows: rows, txID: txID})
	}
}

func (t *totalTable) isUnchangedSinceTx(slot *totalSlot, tx storage.TxID) bool {
	return max(t.since, storage.TxID(slot.changedTxID.Load())) <= tx
}
