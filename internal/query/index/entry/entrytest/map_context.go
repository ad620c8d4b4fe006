package entrytest

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// MapContext is a fake entry.MapContext that holds a few documents by lowercase ID.
//
// An ID with the prefix "cmpxchg/" holds a compare-exchange value, and an ID with the prefix
// "attachment/" holds the content of an attachment as a string.
type MapContext struct {
	Documents map[string]jsondoc.Doc
	Loads     []string // the tracked reads, in order
}

var _ entry.MapContext = (*MapContext)(nil)

// Add adds a document.
func (w *MapContext) Add(t testing.TB, id, text string) {
	t.Helper()
	if w.Documents == nil {
		w.Documents = map[string]jsondoc.Doc{}
	}
	w.Documents[strings.ToLower(id)] = Parse(t, text)
}

// Parse parses text as a document.
func Parse(t testing.TB, text string) jsondoc.Doc {
	t.Helper()
	d, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return d
}

// Load returns a document and records the read.
func (w *MapContext) Load(id, collection string) (entry.Item, bool, error) {
	w.Loads = append(w.Loads, id)
	return w.Peek(id, collection)
}

// Peek returns a document if it is in the collection or has no collection.
func (w *MapContext) Peek(id, collection string) (entry.Item, bool, error) {
	d, ok := w.Documents[strings.ToLower(id)]
	in, has := d.Root().Path("@metadata.@collection")
	if !ok || has && collection != "" && !strings.EqualFold(in.Str(), collection) {
		return entry.Item{}, false, nil
	}
	return entry.Item{ID: id, Value: d.Root()}, true, nil
}

// CompareExchange returns the document cmpxchg/<key>.
func (w *MapContext) CompareExchange(key string) (jsondoc.Value, bool, error) {
	w.Loads = append(w.Loads, "cmpxchg/"+key)
	d, ok := w.Documents[strings.ToLower("cmpxchg/"+key)]
	return d.Root(), ok, nil
}

// Metadata returns the @metadata property of a document.
func (w *MapContext) Metadata(id string) (jsondoc.Value, error) {
	v, _ := w.Documents[strings.ToLower(id)].Root().Field("@metadata")
	return v, nil
}

// Attachment returns the string stored as attachment/<id>/<name>.
func (w *MapContext) Attachment(id, name string) ([]byte, bool, error) {
	d, ok := w.Documents[strings.ToLower("attachment/"+id+"/"+name)]
	return []byte(d.Root().Str()), ok, nil
}
