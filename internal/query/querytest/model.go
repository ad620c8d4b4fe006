package querytest

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Model holds documents by their lower-case IDs.
type Model map[string]jsondoc.Doc

// Collection is the collection of all generated documents.
const Collection = "Things"

// IDs returns the document IDs in sorted order.
func (m Model) IDs() []string {
	ids := make([]string, 0, len(m))
	for id := range m {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// valuesAt returns all values at path in the documents, so that queries can search for values that
// exist.
func (m Model) valuesAt(path string) []jsondoc.Value {
	var values []jsondoc.Value
	for _, id := range m.IDs() {
		fieldpath.Parse(path).Walk(m[id].Root(), func(v jsondoc.Value) bool {
			values = append(values, v)
			return true
		})
	}
	return values
}

// oneOf draws an element of list.
func oneOf[T any](t *rapid.T, list []T, label string) T {
	return rapid.SampledFrom(list).Draw(t, label)
}

// oneIn draws a boolean that is true about one time in n. It shrinks to false.
func oneIn(t *rapid.T, n int, label string) bool {
	return rapid.IntRange(0, n-1).Draw(t, label) == n-1
}
