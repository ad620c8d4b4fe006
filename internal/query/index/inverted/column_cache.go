package inverted

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/query/index/column"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Tuner keeps a column (see package column) in memory for each field on which searches have spent
// much time, for ranges or for sorting. Unlike a compound, a column serves any query. It takes one
// scan of the field's terms to build, so it is not stored. See ADR 0152.
//
// Invariant: a columnSet has the buckets of exactly the snapshots in [since, until). A Writer sets
// until before its transaction commits, and changes a copy, which Tuner.PublishColumns then publishes. A
// reader whose snapshot is outside that range searches without columns.

// A columnSet holds the columns of an index, by field number. Once it is published, only the field
// until changes.
type columnSet struct {
	since   storage.SnapshotNo
	until   atomic.Uint64 // 0 if no transaction has changed a bucket
	byField map[uint16]cachedColumn
}

type cachedColumn struct {
	*column.Column
	builtAt int64        // Tuner.changes when the bounds were chosen
	bytes   int64        // memory that was acquired from the budget
	isUsed  *atomic.Bool // a search has used the column since TuneColumns last cleared this
}

// columnsAt returns the columns of a snapshot, or nil.
func (t *Tuner) columnsAt(snapshot storage.SnapshotNo) map[uint16]cachedColumn {
	set := t.columns.Load()
	if set == nil || snapshot < set.since {
		return nil
	}
	if until := set.until.Load(); until != 0 && uint64(snapshot) >= until {
		return nil
	}
	return set.byField
}

// column returns the column of f, or nil.
func (s *searcher) column(f *Field) *column.Column {
	c, ok := s.columns[f.number]
	if !ok {
		return nil
	}
	if !c.isUsed.Load() {
		c.isUsed.Store(true)
	}
	return c.Column
}

// PublishColumns must be called after each commit of a transaction in which a Writer has flushed. It
// does nothing if t is nil.
func (t *Tuner) PublishColumns() {
	if t != nil && t.changedColumns != nil {
		t.columns.Store(t.changedColumns)
		t.changedColumns = nil
	}
}

// dropUncommittedColumns drops all columns if the outcome of their last change is unknown.
func (t *Tuner) dropUncommittedColumns() {
	if t.changedColumns != nil {
		t.DropColumns()
	}
}

// DropColumns drops all columns.
func (t *Tuner) DropColumns() {
	if set := t.columns.Swap(nil); set != nil {
		for _, c := range set.byField {
			t.columnMemory.Shrink(c.bytes)
		}
	}
	t.changedColumns = nil
}

// updateColumns stores the buckets of a changed row. The zero record means that it was deleted.
func (f *flushState) updateColumns(row uint32, r *record) {
	t := f.w.tuner
	if t == nil {
		return
	}
	if t.changedColumns != nil && t.changedColumns.since != f.snapshotNo {
		t.dropUncommittedColumns()
	}
	set := t.columns.Load()
	if set == nil {
		return
	}
	for field, published := range set.byField {
		var buf [1][]byte
		terms, err := r.appendFirstTerms(buf[:0], field, 1)
		if err != nil {
			f.err = err
			return
		}
		bucket := 0
		if len(terms) > 0 { // Searches ignore the column while any row has several terms.
			bucket = published.Bucket(terms[0])
		}
		if t.changedColumns == nil {
			if published.Get(row) == bucket {
				continue
			}
			set.until.Store(uint64(f.snapshotNo))
			t.changedColumns = &columnSet{since: f.snapshotNo, byField: maps.Clone(set.byField)}
		}
		t.changedColumns.set(field, published.Column, row, bucket)
	}
}

// set changes the bucket of a row. It first clones the column if that is still the published one.
func (s *columnSet) set(field uint16, published *column.Column, row uint32, bucket int) {
	c := s.byField[field]
	if c.Get(row) == bucket {
		return
	}
	if c.Column == published {
		c.Column = published.Clone()
		s.byField[field] = c
	}
	c.Set(row, bucket)
}

// TuneColumns builds the columns that searches need. It also rebuilds one column whose buckets may
// have become uneven, or drops it if it is unused. tx must be the newest snapshot.
func (t *Tuner) TuneColumns(ctx context.Context, tx *storage.ReadTx) error {
	t.dropUncommittedColumns()
	old, due := t.columnsAt(tx.SnapshotNo()), t.takeDueColumns()
	due = slices.DeleteFunc(due, func(field uint16) bool { return old[field].Column != nil })
	rowTree, _ := tx.Tree(rowsName)
	rows := int(rowTree.Entries())
	outdated, hasOutdated := t.findOutdatedColumn(old, rows)
	if len(due) == 0 && !hasOutdated {
		return nil
	}

	set := &columnSet{since: tx.SnapshotNo(), byField: map[uint16]cachedColumn{}}
	maps.Copy(set.byField, old)
	defer t.columns.Store(set)
	if hasOutdated {
		if old[outdated].isUsed.Load() {
			due = slices.Insert(due, 0, outdated)
		}
		t.removeColumn(set, outdated)
		t.notify() // Other columns may be outdated too.
	}
	r, err := NewReader(tx)
	if err != nil {
		return err
	}
	for _, field := range due {
		c := cachedColumn{builtAt: t.changes.Load(), bytes: int64(r.rowLimit), isUsed: new(atomic.Bool)}
		if !t.acquireColumnMemory(set, c.bytes) {
			break
		}
		if c.Column, err = buildColumn(ctx, tx, field, rows); err != nil {
			t.columnMemory.Shrink(c.bytes)
			return err
		}
		c.isUsed.Store(old[field].Column == nil) // A new column must survive until its first use.
		set.byField[field] = c
	}
	return nil
}

// findOutdatedColumn returns the lowest field whose column needs new bounds.
func (t *Tuner) findOutdatedColumn(columns map[uint16]cachedColumn, rows int) (field uint16, found bool) {
	for number, c := range columns {
		if t.changes.Load()-c.builtAt > int64(rows/columnRebuildDivisor) && !t.eager && (!found || number < field) {
			field, found = number, true
		}
	}
	return field, found
}

// acquireColumnMemory reports whether set may get another column. If it is full, the columns that no
// search has used since the last such attempt are evicted, as in the clock algorithm.
func (t *Tuner) acquireColumnMemory(set *columnSet, bytes int64) bool {
	tryAcquire := func() bool { return len(set.byField) < columnsMax && t.columnMemory.TryGrow(bytes) == nil }
	if tryAcquire() {
		return true
	}
	for field, c := range set.byField {
		if !c.isUsed.Swap(false) {
			t.removeColumn(set, field)
		}
	}
	return tryAcquire()
}

func (t *Tuner) removeColumn(set *columnSet, field uint16) {
	t.columnMemory.Shrink(set.byField[field].bytes)
	delete(set.byField, field)
}

// takeDueColumns returns the fields that should get a column, and forgets their demands.
func (t *Tuner) takeDueColumns() (fields []uint16) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for field, d := range t.columnDemands {
		if d.isDue {
			fields = append(fields, field)
			delete(t.columnDemands, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// buildColumn builds the column of a field. Numbers and strings never share a bucket, and bucket 0
// has the rows with neither.
func buildColumn(ctx context.Context, tx *storage.ReadTx, field uint16, rows int) (*column.Column, error) {
	b := column.NewBuilder(rows)
	for _, mark := range []byte{markNumber, markText} {
		b.Split([]byte{mark})
		prefix := fieldKey(field, []byte{mark})
		for next := prefix; next != nil; {
			var err error
			if next, err = addTermsToColumn(b, tx, prefix, next); err != nil {
				return nil, err
			}
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			tx.ReleasePages()
		}
		b.Split([]byte{mark + 1})
	}
	return b.Column(), nil
}

// addTermsToColumn adds the terms whose keys have the given prefix, starting at the key from. If
// there are many, it stops before a term and returns that term's key.
func addTermsToColumn(b *column.Builder, tx storage.Tx, prefix, from []byte) (next []byte, err error) {
	terms, _ := tx.Tree(termsName)
	cursor := terms.Cursor()
	add := func(row uint32, _ error) bool {
		b.Add(row)
		return true
	}
	var previous []byte
	for ok, keys := cursor.Seek(from), 0; ok && bytes.HasPrefix(cursor.Key(), prefix); ok, keys = cursor.Next(), keys+1 {
		key := cursor.Key()
		end := len(key) - blockNumberBytes
		if end <= fieldNumberBytes {
			return nil, errMalformedTerm
		}
		if term := key[fieldNumberBytes:end]; !bytes.Equal(term, previous) {
			if keys >= columnStepKeys {
				return bytes.Clone(key), nil
			}
			if b.IsBucketFull() && !isLongTerm(term) {
				b.Split(term)
			}
			previous = term
		}
		postingBlock{blockNumber(key[end:]), cursor.Value()}.yieldRows(add)
	}
	return nil, cursor.Err()
}
