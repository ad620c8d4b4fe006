package inverted_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// A query with a range on the sort field returns its rows in the same order as the naive index in
// model_test.go, although the ordered scan then starts in the middle of the field's terms.
func TestSearch_OrderByRangeField(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		idx, m := newIndex(t), model{}
		defer func() { idx.close(t) }()
		// If any matching row has several values, the scan ignores the range's bounds, so test both
		// with and without arrays.
		arrays := rapid.Bool().Draw(t, "arrays")
		for i := range 40 {
			id, row := fmt.Sprintf("D/%d", i), map[string]any{"row": i, "b": i % 3}
			if value := rapid.SampledFrom(sampleValues()); arrays {
				row["a"] = rapid.SliceOfN(value, 0, 2).Draw(t, "items")
			} else if i%8 > 0 {
				row["a"] = value.Draw(t, "value")
			}
			m[strings.ToLower(id)] = []jsondoc.Doc{toDoc(t, row)}
			idx.put(t, id, m[strings.ToLower(id)]...)
		}
		idx.flush(t)
		for range 20 {
			var query inverted.And
			for range rapid.IntRange(1, 2).Draw(t, "conditions") {
				value := toDoc(t, rapid.SampledFrom(sampleValues()).Draw(t, "bound")).Root()
				if rapid.IntRange(0, 5).Draw(t, "equal") == 0 {
					query.Terms = append(query.Terms, inverted.Equal{Field: "a", Value: value})
				} else {
					query.Terms = append(query.Terms, drawRange(t, "a", value))
				}
			}
			orders := []inverted.Order{{
				By:         rapid.SampledFrom([]inverted.SortType{inverted.ByValue, inverted.ByText, inverted.ByLong, inverted.ByDouble}).Draw(t, "by"),
				Field:      "a",
				Descending: rapid.Bool().Draw(t, "descending"),
				Nulls:      rapid.SampledFrom([]inverted.Nulls{inverted.NullsDefault, inverted.NullsFirst, inverted.NullsLast}).Draw(t, "nulls"),
			}, {By: inverted.ByValue, Field: "b"}}
			wantSearchMatchesModel(t, idx, m, query, orders)
		}
	})
}

// The first page costs little more than finding the matches, in either direction and wherever the
// range is. The budget covers the 1,000 matching terms plus 300, so a scan that starts at the first
// term of the field would exceed it.
func TestSearch_OrderedScanStartsAtRange(t *testing.T) {
	const rows = 4000
	idx := newIndex(t)
	defer idx.close(t)
	for i := range rows {
		idx.put(t, fmt.Sprintf("d/%d", i), toDoc(t, map[string]any{"a": i, "text": "no", "exact": fmt.Sprintf("n%05d", i)}))
	}
	idx.flush(t)
	checkFirstPage := func(field string, low, high any, by inverted.SortType, descending bool) {
		t.Helper()
		q := inverted.Range{Field: field}
		for _, bound := range []struct {
			value any
			to    **jsondoc.Value
		}{{low, &q.Low}, {high, &q.High}} {
			if bound.value != nil {
				v := toDoc(t, bound.value).Root()
				*bound.to = &v
			}
		}
		idx.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			const page = 10
			order := []inverted.Order{{By: by, Field: field, Descending: descending}}
			result, err := r.Search(t.Context(), inverted.Request{Query: q, Order: order, TermsMax: rows/4 + 300})
			if err != nil {
				t.Fatal(err)
			}
			n := 0
			for _, err := range result.Hits() {
				if err != nil {
					t.Fatalf("%s from %v to %v, by %d, descending %v: %v", field, low, high, by, descending, err)
				}
				if n++; n == page {
					break
				}
			}
			if result.Total != rows/4 {
				t.Errorf("%d matches, want %d", result.Total, rows/4)
			}
		})
	}
	for _, descending := range []bool{false, true} {
		for _, by := range []inverted.SortType{inverted.ByValue, inverted.ByLong, inverted.ByDouble} {
			checkFirstPage("a", rows*3/4, nil, by, descending)
			checkFirstPage("a", nil, rows/4-1, by, descending)
		}
		checkFirstPage("exact", "n03000", nil, inverted.ByValue, descending)
		checkFirstPage("exact", nil, "n00999", inverted.ByValue, descending)
	}
}

// The scan must neither mistake a block of counts for postings, nor read far beyond the page.
func TestSearch_SkipsOnlyTermsWithoutMatches(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	word := strings.Repeat("a", 255)
	idx.put(t, "d/0000", toDoc(t, map[string]any{"text": word + " " + word}))
	for i := 1; i < 1400; i++ {
		idx.put(t, fmt.Sprintf("d/%04d", i), toDoc(t, map[string]any{"a": i / 1000, "b": max(0, 1000-i), "text": "b"}))
	}
	idx.flush(t)
	for _, field := range []string{"text", "b"} {
		rows, err := idx.searchRows(t, nil, inverted.Request{
			Query: inverted.Equal{Field: "a", Value: toDoc(t, 1).Root()},
			Order: []inverted.Order{{By: inverted.ByValue, Field: field}}, ExpectedHits: 1, TermsMax: 200,
		}, 1)
		if err != nil || fmt.Sprint(rows) != "[400 1000]" {
			t.Errorf("by %s: total and rows = %v, %v; want [400 1000]", field, rows, err)
		}
	}
}
