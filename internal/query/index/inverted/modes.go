package inverted

import (
	"errors"
	"strconv"

	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// A map can give each value of a dynamic field its own indexing mode. The field has the mode of its first
// value, and holds all values in that mode, for sorting and facets. A value with other modes is also in
// one hidden field for each of its modes. Conditions look for such a row only in the hidden fields, so
// their results do not depend on which value came first.

// modeFieldPrefix starts the names of the hidden fields. It is not valid UTF-8, so no map can produce it.
const modeFieldPrefix = "\xff"

func modeFieldName(field string, mode entry.Indexing) string {
	return modeFieldPrefix + strconv.Itoa(int(mode)) + field
}

// appendValue appends v to the current record: in f and, if it has other modes, in hidden fields.
func (w *Writer) appendValue(f *Field, v *entry.Field) error {
	if err := w.appendFieldData(f, v); err != nil || v.Options == nil || v.Spatial || v.Vector {
		return err
	}
	modes := v.Options.Modes()
	if modes == 1<<f.Options.Indexing {
		return nil
	}
	for mode := range entry.NotIndexed {
		if modes&(1<<mode) == 0 {
			continue
		}
		value := *v
		value.Name, value.Options = modeFieldName(v.Name, mode), &entry.Options{Indexing: mode}
		hidden, rowErr := w.field(&value)
		if rowErr != nil {
			return errors.New(rowErr.Reason)
		}
		if err := w.appendFieldData(hidden, &value); err != nil {
			return err
		}
	}
	return nil
}

// ExpandModes returns a query that tests each value in its own indexing mode, if q is a condition on one
// field. It returns other queries unchanged.
func (r *Reader) ExpandModes(q Query) (Query, error) {
	name, _ := replaceField(q, "")
	var alternatives, hiddenRows []Query
	for mode := range entry.NotIndexed {
		hidden, err := r.Field(modeFieldName(name, mode))
		if err != nil {
			return nil, err
		}
		if hidden == nil {
			continue
		}
		hiddenRows = append(hiddenRows, Exists{hidden.Name})
		if _, condition := replaceField(q, hidden.Name); hidden.supports(q) {
			alternatives = append(alternatives, condition)
		}
	}
	if hiddenRows == nil {
		return q, nil
	}
	f, err := r.Field(name)
	if f != nil && f.supports(q) {
		alternatives = append(alternatives, And{[]Query{q, Not{Or{hiddenRows}}}})
	}
	return Or{alternatives}, err
}

// indexedField is like Field. If the first value of the field was only stored, it prefers a hidden field.
func (r *Reader) indexedField(name string) (*Field, error) {
	f, err := r.Field(name)
	if f == nil || f.Options.Indexing != entry.NotIndexed {
		return f, err
	}
	for mode := range entry.NotIndexed {
		if hidden, err := r.Field(modeFieldName(name, mode)); hidden != nil || err != nil {
			return hidden, err
		}
	}
	return f, nil
}

func (f *Field) supports(q Query) bool {
	_, needsPositions := q.(Proximity)
	return f.isFullText() || !needsPositions && f.Options.Indexing != entry.NotIndexed
}

// replaceField returns the field that q tests, or "" if there is none, and q for another field.
func replaceField(q Query, field string) (old string, _ Query) {
	switch q := q.(type) {
	case Equal:
		old, q.Field = q.Field, field
		return old, q
	case Range:
		old, q.Field = q.Field, field
		return old, q
	case Exists:
		old, q.Field = q.Field, field
		return old, q
	case Match:
		old, q.Field = q.Field, field
		return old, q
	case Fuzzy:
		old, q.Field = q.Field, field
		return old, q
	case Search:
		old, q.Field = q.Field, field
		return old, q
	case Proximity:
		old, q.Search.Field = q.Search.Field, field
		return old, q
	}
	return "", q
}
