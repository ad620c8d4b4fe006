package inverted_test

import (
	"fmt"
	"math"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestSearch_SortsAllRowsInLinearCost(t *testing.T) {
	t.Parallel()
	const rows = 1000
	idx := newIndex(t)
	defer idx.close(t)
	for i := range rows {
		idx.put(t, strconv.Itoa(i), toDoc(t, map[string]any{"a": i % 100, "b": fmt.Sprint("part", i*7919%rows)}))
	}
	idx.flush(t)
	group := inverted.Order{By: inverted.ByLong, Field: "a"}
	for name, order := range map[string][]inverted.Order{
		"text":         {{By: inverted.ByText, Field: "b"}},
		"alphanumeric": {{By: inverted.ByAlphaNumeric, Field: "b"}},
		"random":       {{By: inverted.ByRandom}},
		"score":        {{By: inverted.ByScore}},
		"two fields":   {group, {By: inverted.ByValue, Field: "b"}},
		"field and ID": {group, {By: inverted.ByID}},
	} {
		for _, expected := range []int{1, math.MaxInt} {
			req := inverted.Request{Query: inverted.Exists{Field: "a"}, Order: order, ExpectedHits: expected, TermsMax: 25 * rows}
			if got, err := idx.searchRows(t, nil, req, rows); len(got) != 1+rows || err != nil {
				t.Errorf("order by %s, expecting %d hits: got %d rows and %v, want %d rows", name, expected, len(got)-1, err, rows)
			}
		}
	}
}

func TestBuckets_MergesSpilledParts(t *testing.T) {
	t.Parallel()
	const values = 1000
	idx := newIndex(t)
	defer idx.close(t)
	for i := range 2 * values {
		idx.put(t, strconv.Itoa(i), toDoc(t, map[string]any{"a": fmt.Sprintf("v%04d", i%values), "b": i}))
	}
	idx.flush(t)
	account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 2 << 20}).Open(memory.Holder{})
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		result, err := r.Search(memory.NewContext(t.Context(), account), inverted.Request{})
		if err != nil {
			t.Fatal(err)
		}
		n := 0.0
		for b, err := range result.Buckets("a", func(dst []byte, b *inverted.Bucket) []byte { return append(dst, b.Text...) }, "b") {
			want := inverted.Aggregate{Count: 2, Total: 2*n + values, Min: n, Max: n + values}
			if err != nil || b.Rows != 2 || b.Aggregates[0] != want {
				t.Fatalf("bucket %v = %+v, %v; want %+v", n, b, err, want)
			}
			n++
		}
		if n != values || account.HeldBytes() != 0 {
			t.Errorf("got %v buckets and %d held bytes, want %d and 0", n, account.HeldBytes(), values)
		}
	})
}
