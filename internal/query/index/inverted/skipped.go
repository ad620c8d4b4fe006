package inverted

import (
	"context"
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// In a field with entry.Options.SkipsInvalid, an invalid value costs only that field. The row gets a
// term in skippedField instead: the name of the field, a line break, and the reason. The index thus
// knows exactly which of its current rows are affected.
const (
	skippedField = "skipped()"
	// skipReasonBytesMax limits the reason, which may quote the value.
	skipReasonBytesMax = 160
)

// handleInvalid handles a value of v that its field has rejected with err. Unless the value fits into
// a variant of the field, handleInvalid appends a value for skippedField to skipped.
func (w *Writer) handleInvalid(skipped []jsondoc.Value, v *entry.Field, err error) []jsondoc.Value {
	if mismatch, ok := errors.AsType[*dimensionsError](err); ok {
		if err = w.appendVectorVariant(v, mismatch.first); err == nil {
			return skipped
		}
	}
	reason := err.Error()
	reason = strings.ToValidUTF8(reason[:min(len(reason), skipReasonBytesMax)], "")
	return append(skipped, stringValue(v.Name+"\n"+reason))
}

// appendSkipped appends skippedField to the record of the document id, if there are any values for it.
func (w *Writer) appendSkipped(id string, values []jsondoc.Value) error {
	if len(values) == 0 {
		return nil
	}
	v := entry.Field{Name: skippedField, Value: values[0], ExtraValues: values[1:], Options: &entry.Options{Indexing: entry.Exact}}
	f, err := w.field(&v)
	if err != nil {
		err.ID = id
		return err
	}
	return w.appendFieldData(f, &v)
}

// Skipped describes the rows that lack a field because their values were invalid.
type Skipped struct {
	Rows       int
	ID, Reason string // of one of these rows
}

// Skipped returns the rows whose values for a field with entry.Options.SkipsInvalid were invalid.
func (r *Reader) Skipped(ctx context.Context, field string) (Skipped, error) {
	if f, err := r.Field(skippedField); f == nil || err != nil {
		return Skipped{}, err
	}
	prefix := field + "\n"
	matches, err := r.Search(ctx, Request{Query: Match{Field: skippedField, Pattern: Prefix, Text: prefix}})
	if err != nil {
		return Skipped{}, err
	}
	skipped := Skipped{Rows: matches.Total}
	for hit, err := range matches.Hits() {
		if err != nil {
			return Skipped{}, err
		}
		fields, err := r.RowTerms(hit.Row)
		for _, f := range fields {
			for _, text := range f.Texts {
				if reason, ok := strings.CutPrefix(text, prefix); ok && f.Field == skippedField {
					skipped.ID, skipped.Reason = hit.ID, reason
				}
			}
		}
		return skipped, err
	}
	return skipped, nil
}
