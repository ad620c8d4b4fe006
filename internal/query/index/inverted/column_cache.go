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
// until before its transaction commits, and changes a copy, which Tuner.Committed then publishes. A
// reader whose snapshot is outside that range searches without columns.

// A columnSet holds the columns of an index, by field number. Only until changes once it is published.
type columnSet struct {
	since   storage.SnapshotNo
	until   atomic.Uint64 // 0 if no transaction has changed a bucket
	byField map[uint16]cachedColumn
}

type cachedColumn struct {
	*column.Column
	builtAt int64         // Tuner.changes when the bounds were chosen
	usedAt  *atomic.Int64 // Tuner.changes at the last use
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
	if now := s.tuner.changes.Load(); c.usedAt.Load() != now {
		c.usedAt.Store(now)
	}
	return c.Column
}

// Committed must be called after each commit of a transaction in which a Writer has flushed. It
// does nothing if t is nil.
func (t *Tuner) Committed() {
	if t != nil && t.changedColumns != nil {
		t.columns.Store(t.changedColumns)
		t.changedColumns = nil
	}
}

// dropUncommittedColumns drops all columns if the outcome of their last change is unknown.
func (t *Tuner) dropUncommittedColumns() {
	if t.changedColumns != nil {
		t.columns.Store(nil)
		t.changedColumns = nil
	}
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
		terms, err := r.appendTerms(buf[:0], field)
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

// TuneColumns builds the columns that searches have asked for. It drops unused columns, and rebuilds
// those whose buckets may have become uneven. tx must be the newest snapshot.
func (t *Tuner) TuneColumns(ctx context.Context, tx *storage.ReadTx) error {
	t.dropUncommittedColumns()
	old, due := t.columnsAt(tx.SnapshotNo()), t.takeDueColumns()
	if len(old) == 0 && len(due) == 0 {
		return nil
	}
	r, err := NewReader(tx)
	if err != nil {
		return err
	}
	now, rows := t.changes.Load(), r.RowCount()
	isOutdated := func(c cachedColumn) bool { return now-c.builtAt > int64(rows/columnRebuildDivisor) && !t.eager }
	if len(due) == 0 && !slices.ContainsFunc(slices.Collect(maps.Values(old)), isOutdated) {
		return nil
	}

	countMax := min(columnsMax, t.columnBytesMax/int64(r.rowLimit+1))
	set := &columnSet{since: tx.SnapshotNo(), byField: map[uint16]cachedColumn{}}
	for _, field := range append(slices.Sorted(maps.Keys(old)), due...) {
		c, exists := old[field]
		if !exists {
			c.usedAt = new(atomic.Int64)
			c.usedAt.Store(now)
		}
		if int64(len(set.byField)) >= countMax || t.isExpired(tunerTime{changes: c.usedAt.Load()}, rows) {
			continue
		}
		if _, isDone := set.byField[field]; isDone {
			continue
		}
		if !exists || isOutdated(c) {
			c.builtAt = now
			if c.Column, err = buildColumn(ctx, tx, field, rows); err != nil {
				return err
			}
		}
		set.byField[field] = c
	}
	t.columns.Store(set)
	return nil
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

// addTermsToColumn adds the terms whose keys have the given prefix, starting at the key from. If there
// are many, it stops before a term and returns that term's key.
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
