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
	x := newIndex(t)
	defer x.close(t)
	for i := range 3000 {
		x.put(t, string(rune('a'+i%26))+string(rune('0'+i)), doc(t, map[string]any{"a": i, "text": "word and word"}))
	}
	x.flush(t)
	many := inverted.Or{}
	for i := range 3000 {
		many.Terms = append(many.Terms, inverted.Equal{Field: "a", Value: doc(t, i).Root()})
	}
	f := func(name string, q inverted.Request) {
		t.Helper()
		x.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			run := func(ctx context.Context) error {
				result, err := r.Search(ctx, q)
				if err != nil {
					return err
				}
				for _, err := range result.Hits() {
					return err
				}
				return nil
			}
			if err := run(t.Context()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			q.TermsMax = 2500
			var budget *inverted.BudgetError
			if err := run(t.Context()); !errors.As(err, &budget) || budget.Terms != 2500 || fault.Of(err) != fault.TooLarge {
				t.Errorf("%s with a budget: error = %v, want a *BudgetError for 2500 terms", name, err)
			}
			q.TermsMax = 0
			canceled, cancel := context.WithCancel(t.Context())
			cancel()
			if err := run(canceled); !errors.Is(err, context.Canceled) {
				t.Errorf("%s after cancellation: error = %v, want context.Canceled", name, err)
			}
		})
	}
	f("many values", inverted.Request{Query: many})
	f("a leading wildcard", inverted.Request{Query: inverted.Match{Field: "a", Pattern: inverted.Suffix, Text: "7"}})
	f("sorting all rows", inverted.Request{Order: []inverted.Order{{By: inverted.ByAlphaNumeric, Field: "a"}}})
	f("many phrases", inverted.Request{Query: inverted.Search{Field: "text", Text: `"word and word"`}})
}
