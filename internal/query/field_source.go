package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
)

// FieldSource specifies where the fields of a select clause are read from.
type FieldSource uint8

// Field sources. With a strict source, a missing field is an error rather than null.
const (
	FromIndexOrDocument FieldSource = iota // the index if it stores the field, otherwise the document
	FromIndex                              // the index; fields that it does not store are omitted
	FromIndexStrict                        // the index only
	FromDocument                           // the document
	FromDocumentStrict                     // the document only
)

var fieldSources = [...]string{"Default", "FromIndex", "FromIndexOrThrow", "FromDocument", "FromDocumentOrThrow"}

// String returns the name that clients use.
func (s FieldSource) String() string { return fieldSources[s] }

// UnmarshalText parses a name as returned by String, ignoring case. An empty name means
// FromIndexOrDocument.
func (s *FieldSource) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*s = FromIndexOrDocument
		return nil
	}
	for i, name := range fieldSources {
		if strings.EqualFold(name, string(text)) {
			*s = FieldSource(i)
			return nil
		}
	}
	return fmt.Errorf("unknown projection behavior %q", text)
}

// MissingFieldError reports a field that is missing from the strict source that the request
// specifies.
type MissingFieldError struct {
	ID, Field string
	Source    FieldSource
}

func (e *MissingFieldError) Kind() fault.Kind { return fault.Invalid }

func (e *MissingFieldError) Error() string {
	where := "the document"
	if e.Source == FromIndexStrict {
		where = "the stored fields of the index"
	}
	return fmt.Sprintf("select %s for %s: the field is not in %s, but the projection behavior %s requires it to be there", e.Field, e.ID, where, e.Source)
}

// keepDuplicatesIfStored makes the query return every matching index entry, rather than one per
// document, if it selects a stored field. Only then can the rows of one document differ.
func (r *Result) keepDuplicatesIfStored() error {
	sel := r.plan.selection
	if sel == nil || r.page.FieldSource >= FromDocument {
		return nil
	}
	for i := range sel.columns {
		f, ok := sel.columns[i].value.(*field)
		if !ok || f.Slot > 0 {
			continue
		}
		info, err := r.db.Index.Reader.Field(f.Label)
		if err != nil {
			return fmt.Errorf("look up field %s: %w", f.Label, err)
		}
		r.page.KeepDuplicates = r.page.KeepDuplicates || info != nil && info.Options.Stored
	}
	names, err := r.findStoredInScript()
	r.projector.storedInScript = names
	r.page.KeepDuplicates = r.page.KeepDuplicates || len(names) > 0
	return err
}

// prepareProjectedFields lets expressions, keys and aggregates read their fields as a column would.
func (r *Result) prepareProjectedFields() error {
	for _, name := range r.plan.projectedFields {
		info, err := r.db.Index.Reader.Field(name)
		if err != nil {
			return fmt.Errorf("look up field %s: %w", name, err)
		}
		isStored := info != nil && info.Options.Stored && r.page.FieldSource < FromDocument
		if isStored || r.page.FieldSource != FromIndexOrDocument && r.page.FieldSource != FromDocument {
			r.projectedFields = append(r.projectedFields, name)
			r.projector.projected = r.readProjectedField
		}
		r.page.KeepDuplicates = r.page.KeepDuplicates || isStored
	}
	return nil
}

func (r *Result) readProjectedField(f *binding.Field) (_ jsondoc.Value, ok bool) {
	if !slices.Contains(r.projectedFields, f.Label) {
		return jsondoc.Value{}, false
	}
	defer func(was bool) { r.page.PlainDecimals = was }(r.page.PlainDecimals)
	r.page.PlainDecimals = true
	return r.projector.readColumn(&field{*f}), true
}

// append reads the field from the index or the document, as the request's FieldSource prescribes.
func (f *field) append(dst []byte, p *projector) ([]byte, bool, error) {
	if f.Slot > 0 {
		dst, ok := f.AppendJSON(dst, &p.slots)
		return dst, ok, nil
	}
	source := p.r.page.FieldSource
	ok := false
	if p.row.Index != nil && source < FromDocument {
		v, stored, err := p.row.Index.Stored(p.row.indexRow, f.Label)
		if err != nil {
			return dst, false, err
		}
		if ok = stored; ok {
			dst = p.r.appendStored(dst, f.Label, v)
		}
	}
	if indexOnly := p.row.FoundByIndex && (source == FromIndex || source == FromIndexStrict); !ok && !indexOnly {
		dst, ok = f.AppendJSON(dst, &p.slots)
	}
	if !ok && (source == FromIndexStrict || source == FromDocumentStrict) && !f.IsMetadata() {
		return dst, false, &MissingFieldError{strings.Clone(p.row.Document.ID), f.Label, source}
	}
	return dst, ok, nil
}
