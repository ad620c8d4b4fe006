package inverted_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Each page needs a small part of the budget that the set of its matches would, without any compound or column.
func TestPageSearch_StopsWhenPageIsFull(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	for i := range 10_000 {
		idx.put(t, fmt.Sprint("d/", i), toDoc(t, map[string]any{"a": i * 7919 % 10_000, "b": i / 2, "exact": fmt.Sprint("x", i%3)}))
	}
	idx.flush(t)
	below := func(field string, v any) inverted.Query {
		return inverted.Range{Field: field, High: new(toDoc(t, v).Root()), HighExclusive: true}
	}
	equal := func(field string, v any) inverted.Query {
		return inverted.Equal{Field: field, Value: toDoc(t, v).Root()}
	}
	and := func(terms ...inverted.Query) inverted.Query { return inverted.And{Terms: terms} }
	or := func(terms ...inverted.Query) inverted.Query { return inverted.Or{Terms: terms} }
	by := func(fields ...string) (orders []inverted.Order) {
		for _, field := range fields {
			orders = append(orders, inverted.Order{By: inverted.ByValue, Field: field, Descending: true})
		}
		return orders
	}
	for name, req := range map[string]inverted.Request{
		"keyset": {Query: or(below("b", 2500), and(equal("b", 2500), below("a", 5000))), Order: by("b", "a")},
		"keyset with IDs": {
			Query: or(below("b", 2500), and(equal("b", 2500), below(inverted.FieldID, "d/5001"))),
			Order: append(by("b"), inverted.Order{By: inverted.ByID, Descending: true}),
		},
		"keyset in a large group": {Query: or(below("exact", "x1"), and(equal("exact", "x1"), below("a", 5000))), Order: by("exact", "a")},
		"two ranges":              {Query: and(below("a", 5000), below("b", 4000)), Order: by("b")},
		"disjunction":             {Query: or(below("a", 5000), equal("exact", "x1")), Order: by("b")},
		"negated range":           {Query: inverted.Not{Term: below("a", 5000)}, Order: by("b")},
		"no order":                {Query: and(below("a", 5000), below("b", 4000))},
	} {
		req.ExpectedHits, req.SkipTotal = 10, true
		want, _ := idx.searchRows(t, nil, req, 10)
		req.TermsMax = 1000
		if _, err := idx.searchRows(t, nil, req, 10); err == nil {
			t.Errorf("%s: the set of all matches is cheap", name)
		}
		got, err := idx.searchRows(t, inverted.NewTuner(func() {}, nil), req, 10)
		if err != nil || len(got) != 11 || !slices.Equal(got[1:], want[1:]) {
			t.Errorf("%s: total and rows = %v, %v, want the rows of %v", name, got, err, want)
		}
	}
}

// Time spans and dates have several spellings, and their text has another order than their value.
func TestPageSearch_KeepsResultsOnTimes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		idx, tuner, values := newIndex(t), inverted.EagerTuner(), fieldValues{}
		defer idx.close(t)
		for _, field := range fieldNames {
			values[field] = rapid.SampledFrom(rapid.SampledFrom([][]any{
				{"23:00:00", "1.00:00:00", "02:00:00", "02:00:00.0", "-01:00:00"},
				{"02:00:00", "02:00:00.000", "03:00:00", "a"},
				{"02:00:00", int64(72_000_000_000), 5, nil},
				{"2024-01-02", "2024-01-02T00:00:00Z", "2024-01-02 10:00", "2024-01-01T10:00:00Z", "2024-01-03"},
			}).Draw(t, "kind"))
		}
		for i := range 16 {
			row := map[string]any{}
			for _, field := range fieldNames {
				row[field] = values[field].Draw(t, field)
			}
			idx.put(t, fmt.Sprint("d/", i), toDoc(t, row))
		}
		idx.flush(t)
		for range 6 {
			req := values.drawRequest(t)
			want, _ := idx.searchRows(t, nil, req, 16)
			for range 2 {
				got, err := idx.searchRows(t, tuner, req, 16)
				if err != nil || !slices.Equal(got[1:], want[1:]) || !req.SkipTotal && (got[0] != want[0] || int(got[0]) != len(got)-1) {
					t.Fatalf("%+v\ntotal and rows = %v, %v; want %v", req, got, err, want)
				}
				idx.tune(t, tuner, 4, 100)
				idx.tuneColumns(t, tuner)
			}
		}
	})
}
