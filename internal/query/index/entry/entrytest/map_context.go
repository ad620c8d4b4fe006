package entrytest

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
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
func (c *MapContext) Add(t testing.TB, id, text string) {
	t.Helper()
	if c.Documents == nil {
		c.Documents = map[string]jsondoc.Doc{}
	}
	c.Documents[unicode15.ToLower(id)] = Parse(t, text)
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
func (c *MapContext) Load(id, collection string) (entry.Item, bool, error) {
	c.Loads = append(c.Loads, id)
	return c.Peek(id, collection)
}

// Peek returns a document if it is in the collection or has no collection.
func (c *MapContext) Peek(id, collection string) (entry.Item, bool, error) {
	d, ok := c.Documents[unicode15.ToLower(id)]
	actual, hasCollection := d.Root().Path("@metadata.@collection")
	if !ok || hasCollection && collection != "" && !strings.EqualFold(actual.Str(), collection) {
		return entry.Item{}, false, nil
	}
	return entry.Item{ID: id, Value: d.Root()}, true, nil
}

// CompareExchange returns the document cmpxchg/<key>.
func (c *MapContext) CompareExchange(key string) (jsondoc.Value, bool, error) {
	c.Loads = append(c.Loads, "cmpxchg/"+key)
	d, ok := c.Documents[unicode15.ToLower("cmpxchg/"+key)]
	return d.Root(), ok, nil
}

// Metadata returns the @metadata property of a document.
func (c *MapContext) Metadata(id string) (jsondoc.Value, error) {
	v, _ := c.Documents[unicode15.ToLower(id)].Root().Field("@metadata")
	return v, nil
}

// Attachment returns the string stored as attachment/<id>/<name>.
func (c *MapContext) Attachment(id, name string) ([]byte, bool, error) {
	d, ok := c.Documents[unicode15.ToLower("attachment/"+id+"/"+name)]
	return []byte(d.Root().Str()), ok, nil
}

// Reserve never fails.
func (c *MapContext) Reserve(int) error { return nil }
