package table

import (
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// batchMin is the size of the first batch of a scan. Each further batch is twice as large, up to
// section.View.BatchSize. Scans start small because many of them end after a few rows.
const batchMin = 4

// yieldRows yields the rows whose IDs come from the fill callback, in order, and stops at the first
// error. fill stores the next row IDs in ids and returns their count, which is less than len(ids)
// only at the end or on an error. Rows are fetched in batches; see section.View.GetBatch.
func (t *Table) yieldRows(rows rowReader, yield func(Row, error) bool, fill func(ids []section.RowID) (n int, err error)) {
	batch := t.batchPool.Get().(*section.Batch)
	defer t.batchPool.Put(batch)
	sizeMax := rows.BatchSize()
	for size := min(batchMin, sizeMax); ; size = min(2*size, sizeMax) {
		n, stopErr := fill(batch.IDs[:size])
		fetched, err := rows.GetBatch(batch, n)
		if err != nil {
			// This error concerns an earlier entry than any error from fill.
			stopErr = storage.ReportCorruption(rows.tx, err)
		}
		for i, data := range batch.Rows[:fetched] {
			batch.PrefetchAhead(i, fetched)
			var row Row
			err := t.decodeRow(rows.tx, batch.IDs[i], data, &row)
			if !yield(row, err) || err != nil {
				return
			}
		}
		if stopErr != nil {
			yield(Row{}, stopErr)
		}
		if stopErr != nil || n < size {
			return
		}
	}
}
