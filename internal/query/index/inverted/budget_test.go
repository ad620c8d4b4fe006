package inverted_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// A search that is too expensive fails with a *BudgetError, and a canceled one fails with the
// context's error.
func TestSearch_StopsOnBudgetOrCancel(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	for i := range 3000 {
		idx.put(t, string(rune('a'+i%26))+string(rune('0'+i)), toDoc(t, map[string]any{"a": i, "text": "word and word"}))
	}
	idx.flush(t)
	manyValues := inverted.Or{}
	for i := range 3000 {
		manyValues.Terms = append(manyValues.Terms, inverted.Equal{Field: "a", Value: toDoc(t, i).Root()})
	}
	checkStops := func(name string, request inverted.Request) {
		t.Helper()
		idx.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			search := func(ctx context.Context) error {
				result, err := r.Search(ctx, request)
				if err != nil {
					return err
				}
				for _, err := range result.Hits() {
					return err
				}
				return nil
			}
			if err := search(t.Context()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			request.TermsMax = 2500
			var budget *inverted.BudgetError
			if err := search(t.Context()); !errors.As(err, &budget) || budget.Terms != 2500 || fault.Of(err) != fault.TooLarge {
				t.Errorf("%s with a budget: error = %v, want a *BudgetError for 2500 terms", name, err)
			}
			request.TermsMax = 0
			canceled, cancel := context.WithCancel(t.Context())
			cancel()
			if err := search(canceled); !errors.Is(err, context.Canceled) {
				t.Errorf("%s after cancellation: error = %v, want context.Canceled", name, err)
			}
		})
	}
	checkStops("many values", inverted.Request{Query: manyValues})
	checkStops("a leading wildcard", inverted.Request{Query: inverted.Match{Field: "a", Pattern: inverted.Suffix, Text: "7"}})
	checkStops("sorting all rows", inverted.Request{Order: []inverted.Order{{By: inverted.ByAlphaNumeric, Field: "a"}}})
	checkStops("a phrase in many rows", inverted.Request{Query: inverted.Search{Field: "text", Text: `"word and word"`}})
}
