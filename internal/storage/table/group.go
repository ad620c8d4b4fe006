package table

import "github.com/rookerydb/rookery/internal/storage/section"

// batchMin is the size of the first batch of a scan. Each further batch is twice as large, up to
// section.View.BatchSize. Scans start small because many of them end after a few rows.
const groupMin = 4

// yieldRows yields the rows whose IDs fill provides, in order, and stops at the first error. fill
// stores the next row IDs in ids and returns their number, which is less than len(ids) only at the
// end or on an error. Rows are fetched in batches; see section.View.GetBatch.
func (t *Table) each(rows section.View, yield func(Row, error) bool, fill func(ids []section.RowID) (n int, err error)) {
	g := t.groups.Get().(*section.Group)
	defer t.groups.Put(g)
	most := rows.GroupSize()
	for size := min(groupMin, most); ; size = min(2*size, most) {
		n, failed := fill(g.IDs[:size])
		got, err := rows.GetGroup(g, n)
		if err != nil {
			failed = err // this error concerns an earlier entry than any error from fill
		}
		for i, b := range g.Rows[:got] {
			var row Row
			err := t.accept(g.IDs[i], b, &row)
			if !yield(row, err) || err != nil {
				return
			}
		}
		if failed != nil {
			yield(Row{}, failed)
		}
		if failed != nil || n < size {
			return
		}
	}
}
