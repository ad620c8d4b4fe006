package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
)

const metadataName = binding.MetadataName

// field is a path in a select, load or include clause. It is also a columnValue; see field_source.go.
type field struct{ binding.Field }

func quote(name string) string { return fmt.Sprintf("%q", name) }

// firstValue returns the first value of the field in the current row, flattening arrays. It returns
// false if there is none.
func (p *projector) firstValue(f *field) (found jsondoc.Value, ok bool) {
	f.WalkReferences(&p.slots, func(v jsondoc.Value) bool {
		found, ok = v, true
		return false
	})
	return found, ok
}

// referencedID returns the ID of the document that f denotes. f is an alias or a field that holds
// an ID.
func (p *projector) referencedID(f *field) string {
	if !f.IsWholeDocument() {
		v, _ := p.firstValue(f)
		return v.Str()
	}
	if doc := p.slots.Document(f.Slot); doc != nil {
		return doc.ID
	}
	return ""
}
