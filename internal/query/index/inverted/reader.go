package inverted

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Reader answers on what one transaction sees. Making one costs little; it needs no end of its own. Several goroutines may use it.
type Reader struct {
	fields, ids, rows, terms btree.View
	size                     uint32 // all rows have numbers below it

	totals *totalTable // nil: each one is counted
	at     storage.TxID
}

// NewReader returns a Reader of the index that tx sees, which may be empty.
func NewReader(tx storage.Tx) (*Reader, error) {
	r := &Reader{}
	for _, tree := range []struct {
		name string
		view *btree.View
	}{{fieldsName, &r.fields}, {idsName, &r.ids}, {rowsName, &r.rows}, {termsName, &r.terms}} {
		*tree.view, _ = tx.Tree(tree.name)
	}
	last := r.rows.Cursor()
	if last.Last() {
		r.size = binary.BigEndian.Uint32(last.Key()) + 1
	}
	return r, last.Err()
}

// Rows is the number of rows.
func (r *Reader) Rows() int { return int(r.rows.Entries()) }

// Documents is the number of documents that have rows.
func (r *Reader) Documents() int { return int(r.ids.Entries()) }

// Fields returns the fields that rows have, or once had, by their names.
func (r *Reader) Fields() ([]*Field, error) { return readFields(r.fields) }

func fieldsOf(tx storage.Tx) ([]*Field, error) {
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

// Field returns the field of that name; nil when no row ever had one.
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

// Stored returns the value that a row has in a field, as it was given; ok is false when it has none, or when the field does not store its
// values. It lies in a page: valid until the transaction ends.
func (r *Reader) Stored(row uint64, field string) (v jsondoc.Value, ok bool, err error) {
	if field == "" || len(field) > FieldNameBytesMax {
		return v, false, nil
	}
	known, ok, err := r.fields.Get([]byte(field))
	if !ok || err != nil || len(known) < 2 {
		return v, false, err
	}
	record, err := r.record(uint32(row))
	if err != nil {
		return v, false, err
	}
	c, ok, err := record.cell(binary.BigEndian.Uint16(known))
	if !ok || err != nil || c.stored == nil {
		return v, false, err
	}
	return c.stored.Root(), true, nil
}

// record returns what is known of a row that there must be.
func (r *Reader) record(row uint32) (record, error) {
	var key [4]byte
	binary.BigEndian.PutUint32(key[:], row)
	stored, ok, err := r.rows.Get(key[:])
	if err != nil {
		return record{}, err
	}
	if !ok {
		return record{}, &FormatError{What: "row", Why: "terms lead to one that is not there"}
	}
	return decodeRecord(stored)
}
