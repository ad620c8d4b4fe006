package inverted_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Every row has the ID of its document, which is always compared as a string.
func TestSearch_ComparesIDsAsStrings(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	for _, id := range []string{"Users/1", "users/2", "USERS/10", "2024-03-08T10:00:00", "7", "ä"} {
		idx.put(t, id, toDoc(t, map[string]any{"a": 1}), toDoc(t, map[string]any{"a": 2}))
	}
	idx.flush(t)
	wantIDs := func(q inverted.Query, want string) {
		t.Helper()
		var ids []string
		idx.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			result, err := r.Search(context.Background(), inverted.Request{Query: q, Order: []inverted.Order{{By: inverted.ByID}}})
			if err != nil {
				t.Fatal(err)
			}
			for hit, err := range result.Hits() {
				if err != nil {
					t.Fatal(err)
				}
				ids = append(ids, hit.ID)
			}
		})
		if got := strings.Join(ids, " "); got != want {
			t.Errorf("%+v: got %s, want %s", q, got, want)
		}
	}
	equalID := func(v any) inverted.Equal { return inverted.Equal{Field: inverted.FieldID, Value: toDoc(t, v).Root()} }
	idRange := func(low, high any) inverted.Range {
		l, h := toDoc(t, low).Root(), toDoc(t, high).Root()
		return inverted.Range{Field: inverted.FieldID, Low: &l, High: &h}
	}
	const allIDs = "2024-03-08t10:00:00 7 users/1 users/10 users/2 ä"
	wantIDs(equalID("users/1"), "users/1")
	wantIDs(equalID("2024-03-08T10:00:00"), "2024-03-08t10:00:00")
	wantIDs(inverted.Or{Terms: []inverted.Query{equalID("Ä"), equalID("USERS/2")}}, "users/2 ä")
	wantIDs(equalID(7), "")
	wantIDs(equalID(nil), "")
	wantIDs(inverted.Exists{Field: inverted.FieldID}, allIDs)
	wantIDs(idRange("USERS/1", "users/10"), "users/1 users/10")
	wantIDs(idRange(nil, nil), allIDs)
	wantIDs(idRange(1, nil), "")
	openRange := idRange("users/1", "users/2")
	openRange.LowExclusive, openRange.HighExclusive = true, true
	wantIDs(openRange, "users/10")
	wantIDs(inverted.Match{Field: inverted.FieldID, Text: "Users/1"}, "users/1 users/10")
	wantIDs(inverted.Match{Field: inverted.FieldID, Text: ""}, allIDs)
	wantIDs(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Suffix, Text: "S/1"}, "users/1")
	wantIDs(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Infix, Text: "R"}, "users/1 users/10 users/2")
	wantIDs(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Regex, Text: "^U.*/1$"}, "users/1")
}
