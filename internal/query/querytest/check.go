package querytest

import (
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
)

// Matches returns the sorted IDs of the documents that match q.
func (m Model) Matches(t rapid.TB, q Query) []string {
	t.Helper()
	c, err := condition.New(q.Parsed.Where, condition.Scope{Alias: q.Parsed.From.Alias, Params: q.Params})
	if err != nil {
		t.Fatalf("failed to compile the condition of %s with the parameters %s: %v", q.Text, q.Params.Text(), err)
	}
	ids := []string{}
	// Cache the result for a document that is stored under several IDs, by the address of its first
	// byte. The cache is not used if the query refers to IDs.
	cache := map[*byte]bool{}
	usesIDs := strings.Contains(q.Text, "id(")
	for _, id := range m.IDs() {
		if matches, ok := cache[&m[id][0]]; ok && !usesIDs {
			if matches {
				ids = append(ids, id)
			}
			continue
		}
		matches, err := c.Holds(id, m[id])
		cache[&m[id][0]] = matches
		if err != nil {
			t.Fatalf("failed to evaluate the condition of %s with the parameters %s on the document %s: %v", q.Text, q.Params.Text(), id, err)
		}
		if matches {
			ids = append(ids, id)
		}
	}
	return ids
}

// Check fails the test if ids are not exactly the documents that match q, or are in the wrong
// order. Documents that are equal under all orderings may appear in any order.
func (m Model) Check(t rapid.TB, q Query, ids []string) {
	t.Helper()
	want := m.Matches(t, q)
	got := slices.Sorted(slices.Values(ids))
	if diff := cmp.Diff(want, append([]string{}, got...)); diff != "" {
		t.Fatalf("%s\nwith %s\n(-want +got):\n%s%s", q.Text, q.Params.Text(), diff, m.describeDifference(want, got))
	}
	orders := newOrderings(q.Parsed)
	for i := 1; i < len(ids); i++ {
		if orders.compare(m.row(ids[i-1]), m.row(ids[i])) > 0 {
			t.Fatalf("%s\nwith %s\n%s is wrongly sorted before %s\n%s", q.Text, q.Params.Text(), ids[i-1], ids[i],
				m.describeDifference(ids[i-1:i+1], nil))
		}
	}
}

// describeDifference lists the documents that are in only one of a and b.
func (m Model) describeDifference(a, b []string) string {
	var text strings.Builder
	for _, id := range m.IDs() {
		if slices.Contains(a, id) != slices.Contains(b, id) {
			text.WriteString(id + ": " + string(m[id].Text()) + "\n")
		}
	}
	return text.String()
}

func (m Model) row(id string) row { return row{id, m[id]} }

// row is one result of a query, as the orderings compare it: a document with its ID.
type row struct {
	id  string
	doc jsondoc.Doc
}
