package inverted_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// rankedIDs returns the IDs of the matching documents in order. An ID is prefixed with + if its
// score equals the previous one.
func (idx *testIndex) rankedIDs(t *testing.T, q inverted.Query, orders ...inverted.Order) string {
	t.Helper()
	var ids []string
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		result, err := r.Search(t.Context(), inverted.Request{Query: q, Order: orders})
		if err != nil {
			t.Fatal(err)
		}
		previousScore := 0.0
		for hit, err := range result.Hits() {
			if err != nil {
				t.Fatal(err)
			}
			if len(ids) > 0 && hit.Score == previousScore {
				hit.ID = "+" + hit.ID
			}
			ids, previousScore = append(ids, hit.ID), hit.Score
		}
	})
	return strings.Join(ids, " ")
}

// Hits come best first by default. ByScore also sorts the best first, so with Descending it sorts
// the worst first. An explicit order by the field "a", which holds the length of the text,
// overrides the scores.
func TestSearch_OrdersByScore(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	for id, text := range map[string]string{
		"once":  "the fox and a hen and a cow",
		"twice": "the fox and a fox and a cow",
		"short": "a fox",
		"other": "an owl and a hen",
		"owl":   "an owl and a cow",
		"none":  "a cow",
	} {
		idx.put(t, id, toDoc(t, map[string]any{"text": text, "a": len(text), "b": "x"}))
	}
	idx.flush(t)
	search := func(words string) inverted.Query { return inverted.Search{Field: "text", Text: words} }
	wantRanking := func(q inverted.Query, want string, orders ...inverted.Order) {
		t.Helper()
		if got := idx.rankedIDs(t, q, orders...); got != want {
			t.Errorf("%+v: got %s, want %s", q, got, want)
		}
	}
	// A short text ranks above a long one, and two occurrences of a word rank above one.
	wantRanking(search("fox"), "short twice once")
	// Rare words score higher than frequent ones.
	wantRanking(search("owl cow"), "owl other none once +twice")
	wantRanking(search("fox hen"), "once other short twice")
	// A query boost can reverse the order, and does not affect other clauses.
	wantRanking(inverted.Or{Terms: []inverted.Query{search("fox"), inverted.Boost{Term: search("owl"), Factor: 9}}}, "other +owl short twice once")
	// The clauses of an And score only where the whole And matches.
	wantRanking(inverted.Or{Terms: []inverted.Query{search("fox"), inverted.And{Terms: []inverted.Query{search("hen"), search("owl")}}}}, "other short twice once")
	boostedAnd := inverted.Boost{Term: inverted.And{Terms: []inverted.Query{search("hen"), search("owl")}}, Factor: 2}
	wantRanking(inverted.Or{Terms: []inverted.Query{search("fox"), boostedAnd}}, "other short twice once")
	// A query without a search gives all rows the same score, and so the same order as All.
	wantRanking(inverted.Exists{Field: "b"}, idx.rankedIDs(t, inverted.All{}))
	wantRanking(search("fox"), "once twice short", inverted.Order{By: inverted.ByScore, Descending: true})
	wantRanking(search("fox"), "short once twice", inverted.Order{By: inverted.ByLong, Field: "a"})
}

// Index-time boosts affect the ranking of every query that has no explicit order.
func TestSearch_AppliesIndexTimeBoosts(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	row := toDoc(t, map[string]any{"a": "x", "text": "red fox"}).Root()
	value, _ := row.Field("a")
	words, _ := row.Field("text")
	put := func(id string, rowBoost, fieldBoost float64) {
		t.Helper()
		err := idx.writer.Put(id, []entry.Entry{{Boost: rowBoost, Fields: []entry.Field{{Name: "a", Value: value}, {Name: "text", Value: words, Boost: fieldBoost}}}})
		if err != nil {
			t.Fatal(err)
		}
	}
	put("plain", 0, 1)
	put("row", 2, 0)
	put("field", 1, 3)
	idx.flush(t)
	equal := inverted.Equal{Field: "a", Value: value}
	if got, want := idx.rankedIDs(t, equal), "row field +plain"; got != want {
		t.Errorf("by value: got %s, want %s", got, want)
	}
	if got, want := idx.rankedIDs(t, inverted.Search{Field: "text", Text: "fox"}), "field row plain"; got != want {
		t.Errorf("by word: got %s, want %s", got, want)
	}
	put("row", 0.5, 0)
	idx.flush(t)
	if got, want := idx.rankedIDs(t, equal), "field +plain row"; got != want {
		t.Errorf("after a change: got %s, want %s", got, want)
	}
}
