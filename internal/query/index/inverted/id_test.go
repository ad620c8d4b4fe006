package inverted_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Every row has the ID of its document, which is always compared as a string.
func TestSearch_ByID(t *testing.T) {
	x := newIndex(t)
	defer x.close(t)
	for _, id := range []string{"Users/1", "users/2", "USERS/10", "2024-03-08T10:00:00", "7", "ä"} {
		x.put(t, id, doc(t, map[string]any{"a": 1}), doc(t, map[string]any{"a": 2}))
	}
	x.flush(t)
	f := func(q inverted.Query, want string) {
		t.Helper()
		var ids []string
		x.MustView(t, func(tx storage.Tx) {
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
	value := func(v any) inverted.Equal { return inverted.Equal{Field: inverted.FieldID, Value: doc(t, v).Root()} }
	within := func(low, high any) inverted.Range {
		l, h := doc(t, low).Root(), doc(t, high).Root()
		return inverted.Range{Field: inverted.FieldID, Low: &l, High: &h}
	}
	const all = "2024-03-08t10:00:00 7 users/1 users/10 users/2 ä"
	f(value("users/1"), "users/1")
	f(value("2024-03-08T10:00:00"), "2024-03-08t10:00:00")
	f(inverted.Or{Terms: []inverted.Query{value("Ä"), value("USERS/2")}}, "users/2 ä")
	f(value(7), "")
	f(value(nil), "")
	f(inverted.Exists{Field: inverted.FieldID}, all)
	f(within("USERS/1", "users/10"), "users/1 users/10")
	f(within(nil, nil), all)
	f(within(1, nil), "")
	open := within("users/1", "users/2")
	open.LowOpen, open.HighOpen = true, true
	f(open, "users/10")
	f(inverted.Match{Field: inverted.FieldID, Text: "Users/1"}, "users/1 users/10")
	f(inverted.Match{Field: inverted.FieldID, Text: ""}, all)
	f(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Suffix, Text: "S/1"}, "users/1")
	f(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Infix, Text: "R"}, "users/1 users/10 users/2")
	f(inverted.Match{Field: inverted.FieldID, Pattern: inverted.Regex, Text: "^U.*/1$"}, "users/1")
}
