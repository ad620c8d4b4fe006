package table

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// LookupsMax is the maximum number of keys in one call to GetMany.
const LookupsMax = btree.LookupsMax

// Lookups holds the input, output and scratch space of GetMany. The zero value is ready to use. It
// is large, so reuse one for many calls.
type Lookups struct {
	tree  btree.Lookups
	rows  section.Batch
	found [LookupsMax][]byte
}

// SetKey sets the primary key of lookup i.
func (l *Lookups) SetKey(i int, key []byte) { l.tree.Keys[i] = key }

// GetMany looks up the first n keys of l as a batch, and prefetches their rows into the CPU cache;
// see btree.View.GetMany. Call LookupResult to retrieve each row.
func (t *Table) GetMany(tx storage.Tx, l *Lookups, n int) {
	clear(l.found[:n])
	tree, ok := tx.Tree(t.primary.tree)
	if !ok {
		return
	}
	tree.GetMany(&l.tree, n)
	var positions [LookupsMax]int
	count := 0
	for i, value := range l.tree.Values[:n] {
		if len(value) == rowIDBytes {
			l.rows.IDs[count], positions[count] = section.RowID(binary.BigEndian.Uint64(value)), i
			count++
		}
	}
	// The error is ignored: LookupResult returns false for the remaining rows, and the caller's
	// fallback to Get reports it.
	fetched, _ := t.sections(tx).GetBatch(&l.rows, count)
	l.rows.PrefetchRest(fetched)
	for i, b := range l.rows.Rows[:fetched] {
		l.found[positions[i]] = b
	}
}

// LookupResult sets row to the result of lookup i of the last GetMany, and returns true. If it
// returns false, the caller must fall back to Get: the row may be missing, reading it may have
// failed, or GetMany may have skipped the lookup, as it does when the pages are not in memory.
func (t *Table) LookupResult(l *Lookups, i int, row *Row) bool {
	if l.found[i] == nil || t.parseRow(0, l.found[i], row) != nil {
		return false
	}
	return row.Verify() == nil && t.primary.matches(row, l.tree.Keys[i])
}
