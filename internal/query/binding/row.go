package binding

import (
	"bytes"
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Row holds the documents that the fields of a query refer to.
type Row struct {
	// Source is the document in slot 0. For a result of a grouping, only its Data is set.
	Source *docstore.Document
	Loaded []Loaded // Loaded[i] is slot i+1
	// Search provides the metadata that Source has as the result of a search. It may be nil.
	Search SearchMetadata
	// Items is set while a grouping tests the items that its keys make of the documents.
	Items Items
	// Projected, if not nil, can replace the value of a field of Source, as a stored field of an index does.
	Projected func(*Field) (_ jsondoc.Value, ok bool)

	Evaluation
}

// Items provides numbered fields in which an array has only its current item.
type Items interface {
	// Visit is like fieldpath.Path.Visit for one of the fields.
	Visit(field int, fn func(jsondoc.Value) bool) bool
}

// SearchMetadata provides the score and the distance of a result.
type SearchMetadata interface {
	// AppendSearchMetadata appends JSON properties, each preceded by a comma.
	AppendSearchMetadata(dst []byte) []byte
}

// Loaded holds the documents that one item of the load clause has found.
type Loaded struct {
	Documents []docstore.Document
	IsArray   bool // the alias has []; otherwise there is at most one document
	// IsItem is set for the slot of an unnest clause, which has Item instead of documents.
	IsItem bool
	Item   jsondoc.Value
}

// Document returns the first document in a slot, or nil if there is none.
func (r *Row) Document(slot int) *docstore.Document {
	if slot == 0 {
		return r.Source
	}
	if documents := r.Loaded[slot-1].Documents; len(documents) > 0 {
		return &documents[0]
	}
	return nil
}

// item returns the value of a slot that holds no documents.
func (r *Row) item(slot int) (_ jsondoc.Value, ok bool) {
	if slot < 0 {
		return r.Variables[-1-slot], true
	}
	if slot > 0 && r.Loaded[slot-1].IsItem {
		return r.Loaded[slot-1].Item, true
	}
	return jsondoc.Value{}, false
}

// Metadata returns an object whose only field is the complete metadata of doc, as clients read it.
func (r *Row) Metadata(doc *docstore.Document) jsondoc.Value {
	text := doc.AppendMetadataWithCollection(make([]byte, 0, 256))
	if doc == r.Source && r.Search != nil {
		text = append(r.Search.AppendSearchMetadata(text[:len(text)-len("}}")]), "}}"...)
	}
	metadata, err := jsondoc.Parse(text)
	if err != nil { // The server's properties have pushed the metadata past a limit.
		return doc.Data.Root()
	}
	return metadata.Root()
}

// AppendJSON appends the output of appendValue for the documents: an array for an alias with [], and
// otherwise the value for the single document. It reports whether it appended a value.
func (l *Loaded) AppendJSON(dst []byte, appendValue func([]byte, *docstore.Document) ([]byte, bool)) ([]byte, bool) {
	if !l.IsArray {
		if len(l.Documents) == 0 {
			return dst, false
		}
		return appendValue(dst, &l.Documents[0])
	}
	dst = append(dst, '[')
	for i := range l.Documents {
		var ok bool
		if dst, ok = appendValue(dst, &l.Documents[i]); ok {
			dst = append(dst, ',')
		}
	}
	return append(bytes.TrimSuffix(dst, []byte{','}), ']'), true
}

// Bytes returns the total size of the documents.
func (l *Loaded) Bytes() int {
	var n int64
	for i := range l.Documents {
		n += int64(len(l.Documents[i].Data))
	}
	return int(min(n, math.MaxInt/2))
}
