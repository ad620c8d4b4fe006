package query

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// An index on counters or time series has many entries per document. Without a select clause, a
// query on such an index returns these entries, with all of their stored fields.

// keepsDuplicates reports whether the result has one row per index entry rather than one per
// document.
func (r *Result) keepsDuplicates() bool {
	return r.page.KeepDuplicates || r.db.Index.IndexesExtensions && !r.page.ForceDocuments
}

// returnsStoredRows reports whether rows are built from the stored fields of the index.
func (r *Result) returnsStoredRows() bool {
	return r.plan.selection == nil && r.plan.grouping == nil &&
		r.db.Index != nil && r.db.Index.IndexesExtensions && !r.page.ForceDocuments
}

// appendStoredRow appends the stored fields of a row as a JSON object.
func (r *Result) appendStoredRow(dst []byte, row *Row) ([]byte, error) {
	names, err := r.storedRowFields()
	if err != nil {
		return dst, err
	}
	p := &r.projector
	if err := p.moveTo(r, row); err != nil {
		return dst, err
	}
	start := len(dst)
	dst = append(dst, '{')
	for _, name := range names {
		v, ok, err := row.Index.Stored(row.indexRow, name)
		if err != nil {
			return dst[:start], fmt.Errorf("read field %s: %w", name, err)
		}
		if ok {
			dst = append(r.appendStored(append(jsondoc.AppendString(dst, name), ':'), name, v), ',')
		}
	}
	if r.page.OfficialClient {
		dst = append(row.appendEntryMetadata(dst), '}')
	} else {
		dst = append(p.appendMetadata(dst), '}')
	}
	return dst, r.collectProjectedIncludes(dst[start:])
}

// appendStored appends the value of a stored field.
func (r *Result) appendStored(dst []byte, name string, v jsondoc.Value) []byte {
	if r.page.OfficialClient && !r.page.PlainDecimals && v.Kind() == jsondoc.Number &&
		slices.Contains(r.db.Index.DecimalFields, name) {
		return append(append(append(dst, '"'), entry.PlainNumbers.ReplaceMarks(v.Raw())...), '"')
	}
	return append(dst, r.markStyle().ReplaceMarks(v.Raw())...)
}

// markStyle returns the form in which the client gets the values that a C# index has computed.
func (r *Result) markStyle() entry.MarkStyle {
	if r.page.OfficialClient {
		return entry.DotNetValues
	}
	return entry.PlainNumbers
}

// storedRowFields returns the fields that entries of the index can have. These are Index.Fields, in
// the order of the definition. If Index.Fields is nil, they are all fields in the index.
func (r *Result) storedRowFields() ([]string, error) {
	if r.storedRowNames != nil {
		return r.storedRowNames, nil
	}
	if r.storedRowNames = r.db.Index.Fields; r.storedRowNames != nil {
		return r.storedRowNames, nil
	}
	fields, err := r.db.Index.Reader.Fields()
	if err != nil {
		return nil, fmt.Errorf("read the fields of index %q: %w", r.IndexName, err)
	}
	r.storedRowNames = make([]string, len(fields))
	for i, f := range fields {
		r.storedRowNames[i] = f.Name
	}
	return r.storedRowNames, nil
}
