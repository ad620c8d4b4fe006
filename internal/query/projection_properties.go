package query

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// AppendProperties is a faster AppendRow for a caller that would parse the row. It omits the metadata that the
// server adds, and the values point into the document of the row. ok is false unless the row is a document, or a
// selection of its fields.
func (r *Result) AppendProperties(dst []jsondoc.Property, row *Row) (_ []jsondoc.Property, ok bool) {
	sel := r.plan.selection
	switch {
	case row.RawJSON != nil, !row.IsDocument(), r.plan.includes != nil:
		return dst, false
	case row.Index != nil && r.keepsDuplicates(): // It may have stored fields.
		return dst, false
	case sel == nil:
		return row.Document.Data.Root().AppendProperties(dst), !r.returnsStoredRows()
	case sel.program != nil, sel.isPlainObject, r.page.FieldSource != FromIndexOrDocument:
		return dst, false
	}
	r.projector.setSource(r, row)
	for i := range sel.columns {
		f, ok := sel.columns[i].value.(*field)
		if !ok || f.Slot > 0 || f.IsMetadata() {
			return dst, false
		}
		v, isSingle := f.Lookup(&r.projector.slots)
		if !isSingle || v.Kind() == jsondoc.Array {
			return dst, false
		}
		if len(v.Raw()) == 0 {
			v = jsonNull.Root()
		}
		dst = append(dst, jsondoc.Property{Name: sel.columns[i].name, Value: v})
	}
	return dst, true
}

// IsProjection reports whether the query has a select clause.
func (p *Plan) IsProjection() bool { return p.selection != nil }

// IsProjection is Plan.IsProjection for the plan of r.
func (r *Result) IsProjection() bool { return r.plan.IsProjection() }
