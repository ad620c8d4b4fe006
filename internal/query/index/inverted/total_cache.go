package inverted

import (
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/storage"
)

// Counting the rows of a term reads all its blocks, while a page of them needs the first few. So a large index remembers the totals that were asked for, each until its term changes.
//
// Before a transaction commits, the Writer puts its number into the slot of each term that it changes. A total that was counted on one snapshot holds for another one if that number is
// after neither. Terms that share a slot are only counted more often.

// TotalCache is shared by the Writers and Readers of one open environment. Its zero value is ready, and takes no memory while the index is small.
type TotalCache struct {
	table atomic.Pointer[totalTable]
	eager bool // for tests: no index is too small
}

type totalTable struct {
	since storage.TxID // changes up to it were not noted
	slots [totalSlots]totalSlot
}

type totalSlot struct {
	changed atomic.Uint64 // the last transaction that has changed a term of the slot, or is about to
	total   atomic.Pointer[total]
}

type total struct {
	key  string // as of keyOfTerm
	rows int
	at   storage.TxID // of the snapshot that it was counted on
}

// Cache has w tell c what it changes. tx is what w was made of. From then on all Writers of the environment must do so.
func (w *Writer) Cache(c *TotalCache, tx storage.Tx) {
	w.totals = c
	c.open(tx)
}

// Cache has r use c. tx is what r was made of.
func (r *Reader) Cache(c *TotalCache, tx *storage.ReadTx) { r.totals, r.at = c.current(), tx.ID() }

// open makes the table if the index has become large enough. No transaction after tx has begun.
func (c *TotalCache) open(tx storage.Tx) {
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

// change notes that a transaction changes the rows of a term.
func (t *totalTable) change(key []byte, by storage.TxID) {
	if t != nil {
		t.slot(key).changed.Store(uint64(by))
	}
}

// find returns how many rows a term has in a snapshot, if that is known.
func (t *totalTable) find(key []byte, at storage.TxID) (rows int, ok bool) {
	if t == nil {
		return 0, false
	}
	slot := t.slot(key)
	known := slot.total.Load() // before changed, which then has all that known has seen
	if known == nil || known.key != string(key) || !t.isUnchangedAfter(slot, min(at, known.at)) {
		return 0, false
	}
	return known.rows, true
}

// keep remembers a total, unless it may be outdated already.
func (t *totalTable) keep(key []byte, at storage.TxID, rows int) {
	if t == nil {
		return
	}
	if slot := t.slot(key); t.isUnchangedAfter(slot, at) {
		slot.total.Store(&total{key: string(key), rows: rows, at: at})
	}
}

func (t *totalTable) isUnchangedAfter(slot *totalSlot, tx storage.TxID) bool {
	return max(t.since, storage.TxID(slot.changed.Load())) <= tx
}
