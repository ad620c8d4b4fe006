package table

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// LookupsMax is how many keys GetMany takes at most.
const LookupsMax = btree.LookupsMax

// Lookups is what GetMany works with; the zero value is ready. It is large: keep one for many calls.
type Lookups struct {
	tree  btree.Lookups
	rows  section.Group
	found [LookupsMax][]byte
}

// Ask sets the primary key of lookup i.
func (l *Lookups) Ask(i int, key []byte) { l.tree.Keys[i] = key }

// GetMany finds the rows of the first n keys together, and has them brought into the processor's cache; see btree.View.GetMany. Found then returns each of them.
func (t *Table) GetMany(tx storage.Tx, l *Lookups, n int) {
	clear(l.found[:n])
	tree, ok := tx.Tree(t.primary.tree)
	if !ok {
		return
	}
	tree.GetMany(&l.tree, n)
	var places [LookupsMax]int
	count := 0
	for i, value := range l.tree.Values[:n] {
		if len(value) == rowIDBytes {
			l.rows.IDs[count], places[count] = section.RowID(binary.BigEndian.Uint64(value)), i
			count++
		}
	}
	got, _ := t.sections(tx).GetGroup(&l.rows, count) // Get meets the error again
	l.rows.TouchWhole(got)
	for i, b := range l.rows.Rows[:got] {
		l.found[places[i]] = b
	}
}

// Found sets row to that of lookup i. When it is false, ask Get: it knows whether there is none, or what is wrong.
func (t *Table) Found(l *Lookups, i int, row *Row) bool {
	return l.found[i] != nil && t.accept(0, l.found[i], row) == nil
}
