package query_test

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/query"
)

// Clients send the page in the request, in a limit clause, or in both. The offset applies once, and
// the smaller size wins. The two numbers that wantIDs takes are the start and the size in the
// request.
func TestRun_CombinesRequestPageAndLimitClause(t *testing.T) {
	d := newDatabase(t)
	defer d.close(t)
	for _, id := range []string{"a", "b", "c", "d", "e", "f"} {
		d.put(t, modelDoc{id: id, collection: "Letters"})
	}
	wantIDs := func(text, params string, start, size int, want ...string) {
		t.Helper()
		got, _ := d.run(t, text, params, query.Page{Start: start, Size: size})
		if diff := cmp.Diff(outcome{IDs: want, Total: 6, Index: "collection/Letters"}, got); diff != "" {
			t.Errorf("%s, start %d, size %d\n-want +got:\n%s", text, start, size, diff)
		}
	}
	const all = math.MaxInt
	wantIDs("from Letters", "", 0, all, "a", "b", "c", "d", "e", "f")
	wantIDs("from Letters", "", 2, 3, "c", "d", "e")
	wantIDs("from Letters", "", 4, 3, "e", "f")
	wantIDs("from Letters", "", 9, 3)
	wantIDs("from Letters", "", 0, 0)
	// The request and the clause describe the same page.
	wantIDs("from Letters limit $p0, $p1", `{"p0":2,"p1":3}`, 2, 3, "c", "d", "e")
	wantIDs("from Letters limit $p0, $p1", `{"p0":null,"p1":3}`, 0, 3, "a", "b", "c")
	// Clients request zero rows through the limit clause alone, and leave the size in the request
	// at its maximum.
	wantIDs("from Letters limit $p0, $p1", `{"p0":null,"p1":0}`, 0, math.MaxInt32)
	wantIDs("from Letters limit 1", "", 0, 1, "a")
	wantIDs("from Letters limit 4", "", 3, 2, "a", "b")
	wantIDs("from Letters offset 4", "", 1, all, "e", "f")
	wantIDs("from Letters limit 2 offset 1", "", 0, all, "b", "c")
}
