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
func (s Shelf) Matches(t rapid.TB, q Question) []string {
	t.Helper()
	c, err := condition.New(q.Query.Where, condition.Scope{Alias: q.Query.From.Alias, Params: q.Params})
	if err != nil {
		t.Fatalf("%s with %s: %v", q.Text, q.Params.Text(), err)
	}
	ids := []string{}
	// results for documents that are stored under several IDs; unused if the query refers to IDs
	known := map[*byte]bool{}
	asksIDs := strings.Contains(q.Text, "id(")
	for _, id := range s.IDs() {
		if holds, ok := known[&s[id][0]]; ok && !asksIDs {
			if holds {
				ids = append(ids, id)
			}
			continue
		}
		holds, err := c.Holds(id, s[id])
		known[&s[id][0]] = holds
		if err != nil {
			t.Fatalf("%s with %s on %s: %v", q.Text, q.Params.Text(), id, err)
		}
		if holds {
			ids = append(ids, id)
		}
	}
	return ids
}

// Check fails the test if ids are not exactly the documents that match q, or are in the wrong
// order. Documents that are equal under all orderings may appear in any order.
func (s Shelf) Check(t rapid.TB, q Question, ids []string) {
	t.Helper()
	want := s.Matches(t, q)
	got := slices.Sorted(slices.Values(ids))
	if diff := cmp.Diff(want, append([]string{}, got...)); diff != "" {
		t.Fatalf("%s\nwith %s\n(-want +got):\n%s%s", q.Text, q.Params.Text(), diff, s.show(want, got))
	}
	orders := ordersOf(q.Query)
	for i := 1; i < len(ids); i++ {
		if orders.compare(s.row(ids[i-1]), s.row(ids[i])) > 0 {
			t.Fatalf("%s\nwith %s\n%s is wrongly sorted before %s\n%s", q.Text, q.Params.Text(), ids[i-1], ids[i], s.show(ids[i-1:i+1], nil))
		}
	}
}

// describeDifference lists the documents that are in only one of a and b.
func (s Shelf) show(a, b []string) string {
	var text strings.Builder
	for _, id := range s.IDs() {
		if slices.Contains(a, id) != slices.Contains(b, id) {
			text.WriteString(id + ": " + string(s[id].Text()) + "\n")
		}
	}
	return text.String()
}

func (s Shelf) row(id string) row { return row{id, s[id]} }

type row struct {
	id  string
	doc jsondoc.Doc
}
