package inverted

import (
	"encoding/binary"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Reader searches the index as one transaction sees it. It is cheap to create, needs no Close, and
// is safe for concurrent use.
type Reader struct {
	fields, ids, rows, terms btree.View
	rowLimit                 uint32 // all row numbers are less than this

	totalCache *totalTable // cached number of rows per term, or nil; see TotalCache
	snapshotNo storage.SnapshotNo
	tx         storage.Tx
	tuner      *Tuner                  // nil if searches use no compounds
	columns    map[uint16]cachedColumn // by field number
}

// NewReader returns a Reader for the index in tx, which may be empty.
func NewReader(tx storage.Tx) (*Reader, error) {
	r := &Reader{tx: tx}
	for _, tree := range []struct {
		name string
		view *btree.View
	}{{fieldsName, &r.fields}, {idsName, &r.ids}, {rowsName, &r.rows}, {termsName, &r.terms}} {
		*tree.view, _ = tx.Tree(tree.name)
	}
	cursor := r.rows.Cursor()
	if cursor.Last() {
		r.rowLimit = binary.BigEndian.Uint32(cursor.Key()) + 1
	}
	return r, cursor.Err()
}

// RowCount returns the number of rows.
func (r *Reader) RowCount() int { return int(r.rows.Entries()) }

// DocumentCount returns the number of documents that have rows. In an index on counters or time
// series, it counts the counters or segments.
func (r *Reader) DocumentCount() int { return int(r.ids.Entries()) }

// Fields returns every field that has ever occurred in a row, sorted by name.
func (r *Reader) Fields() ([]*Field, error) {
	fields, err := readFields(r.fields)
	return slices.DeleteFunc(fields, func(f *Field) bool { return strings.HasPrefix(f.Name, modeFieldPrefix) }), err
}

func loadFields(tx storage.Tx) ([]*Field, error) {
	view, _ := tx.Tree(fieldsName)
	return readFields(view)
}

func readFields(view btree.View) ([]*Field, error) {
	fields := make([]*Field, 0, view.Entries())
	cursor := view.Cursor()
	for ok := cursor.First(); ok; ok = cursor.Next() {
		f, err := decodeField(cursor.Key(), cursor.Value())
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	return fields, cursor.Err()
}

// Field returns the field with the given name, or nil if no row ever had it.
func (r *Reader) Field(name string) (*Field, error) {
	if name == "" || len(name) > FieldNameBytesMax {
		return nil, nil
	}
	stored, ok, err := r.fields.Get([]byte(name))
	if !ok || err != nil {
		return nil, err
	}
	return decodeField([]byte(name), stored)
}

// Stored returns the original value of a field in a row. ok is false if the row has no value, or
// the field is not stored. The value points into a page and is valid until the transaction ends.
func (r *Reader) Stored(row uint64, field string) (v jsondoc.Value, ok bool, err error) {
	if field == "" || len(field) > FieldNameBytesMax {
		return v, false, nil
	}
	encoded, ok, err := r.fields.Get([]byte(field))
	if !ok || err != nil || len(encoded) < 4 || encoded[3]&optionStored == 0 {
		return v, false, err
	}
	record, err := r.record(uint32(row))
	if err != nil {
		return v, false, err
	}
	data, ok, err := record.field(binary.BigEndian.Uint16(encoded))
	if !ok || err != nil || data.stored == nil {
		return v, false, err
	}
	return data.stored.Root(), true, nil
}

// record returns the record of a row that must exist.
func (r *Reader) record(row uint32) (record, error) {
	var key [4]byte
	binary.BigEndian.PutUint32(key[:], row)
	stored, ok, err := r.rows.Get(key[:])
	if err != nil {
		return record{}, err
	}
	if !ok {
		return record{}, &FormatError{What: "row", Reason: "a term refers to a missing row"}
	}
	return decodeRecord(stored)
}

// recordBatch holds rows whose records are looked up together.
type recordBatch struct {
	lookups btree.Lookups
	keys    [btree.LookupsMax][rowNumberBytes]byte
	record  record
}

var recordBatchPool = sync.Pool{New: func() any { return &recordBatch{lookups: btree.Lookups{Consecutive: true}} }}

// visitRecords calls visit with the record of each row, until it returns an error. The pointer is
// valid only during the call. Looking up several records at a time overlaps their cache misses.
func (r *Reader) visitRecords(rows iter.Seq[uint32], visit func(row uint32, r *record) error) error {
	batch := recordBatchPool.Get().(*recordBatch)
	defer recordBatchPool.Put(batch)
	n := 0
	flush := func() (err error) {
		r.rows.GetMany(&batch.lookups, n)
		for i := 0; i < n && err == nil; i++ {
			row := binary.BigEndian.Uint32(batch.keys[i][:])
			if batch.record, err = r.lookedUpRecord(batch.lookups.Values[i], row); err == nil {
				err = visit(row, &batch.record)
			}
		}
		n = 0
		return err
	}
	for row := range rows {
		batch.lookups.Keys[n] = binary.BigEndian.AppendUint32(batch.keys[n][:0], row)
		if n++; n < len(batch.keys) {
			continue
		}
		if err := flush(); err != nil {
			return err
		}
	}
	return flush()
}

// lookedUpRecord returns the record of row, given the value from a batch lookup. That is only a fast
// path, which may leave the value nil. A single lookup then finds the record, or reports the error.
func (r *Reader) lookedUpRecord(stored []byte, row uint32) (record, error) {
	if stored != nil {
		return decodeRecord(stored)
	}
	return r.record(row)
}
