package inverted_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// fieldValues holds a few values for each field. Most fields have values of one kind, because
// compounds serve few queries on mixed fields.
type fieldValues map[string]*rapid.Generator[any]

func drawFieldValues(t *rapid.T) fieldValues {
	long := strings.Repeat("long ", 60)
	kinds := rapid.SampledFrom([][]any{
		{1, 1.5, 2, -0.5, 0.5, 10, int64(1)<<53 + 1, nil},
		{"a", "A", "ab", "a\x00", "", "b", "7", nil, []any{}},
		{"a", "b"},
		{7, "7", 10, "a", true, nil},
		{"a", "b", []any{"a", "b"}, []any{"b", "b", nil}},
		{"a", long, long + "a"},
		rapid.SliceOfN(rapid.SampledFrom(sampleValues()), 1, 8).Draw(t, "samples"),
	})
	values := fieldValues{}
	for _, field := range fieldNames {
		values[field] = rapid.SampledFrom(kinds.Draw(t, "values"))
	}
	return values
}

func (v fieldValues) drawRequest(t *rapid.T) inverted.Request {
	operands := rapid.SliceOfN(rapid.Custom(v.drawConjunction), 3, 3).Draw(t, "operands")
	q := rapid.SampledFrom([]inverted.Query{
		operands[0],
		inverted.Or{Terms: operands[:2]},
		operands[1],
		inverted.Or{Terms: operands},
		inverted.Not{Term: operands[0]},
		inverted.And{Terms: operands[:2]},
		inverted.And{Terms: []inverted.Query{operands[2], inverted.Or{Terms: operands[:2]}}},
	}).Draw(t, "query")
	order := drawOrders(t)
	if len(order) > 0 && v[order[0].Field] != nil && rapid.IntRange(0, 2).Draw(t, "keyset") == 0 {
		field := order[0].Field
		if last := toDoc(t, v[field].Draw(t, "last")).Root(); last.Kind() == jsondoc.Number || last.Kind() == jsondoc.String {
			q = inverted.And{Terms: []inverted.Query{operands[0], inverted.Or{Terms: []inverted.Query{
				inverted.Range{Field: field, High: &last, HighExclusive: true},
				inverted.And{Terms: []inverted.Query{inverted.Equal{Field: field, Value: last}, operands[1]}},
			}}}}
		}
	}
	return inverted.Request{
		Query: q, Order: order, ExpectedHits: rapid.IntRange(0, 6).Draw(t, "expected hits"),
		SkipTotal: rapid.Bool().Draw(t, "skip total"),
	}
}

func (v fieldValues) drawConjunction(t *rapid.T) inverted.Query {
	fields := rapid.SampledFrom(fieldNames)
	value := func(field string) jsondoc.Value { return toDoc(t, v[field].Draw(t, "value")).Root() }
	var q inverted.And
	for _, field := range rapid.SliceOfN(fields, 0, 2).Draw(t, "equalities") {
		var list inverted.Or
		for range rapid.IntRange(1, 3).Draw(t, "list") {
			list.Terms = append(list.Terms, inverted.Equal{Field: field, Value: value(field)})
		}
		others := inverted.And{Terms: []inverted.Query{inverted.Exists{Field: field}, inverted.Not{Term: list}}}
		q.Terms = append(q.Terms, rapid.SampledFrom([]inverted.Query{list, list.Terms[0], others, inverted.Not{Term: list}}).Draw(t, "equality"))
	}
	field := fields.Draw(t, "range field")
	for range rapid.IntRange(0, 2).Draw(t, "ranges") {
		bound, exclusive := value(field), rapid.Bool().Draw(t, "exclusive")
		if bound.Kind() == jsondoc.Number || bound.Kind() == jsondoc.String {
			q.Terms = append(q.Terms, rapid.SampledFrom([]inverted.Query{
				inverted.Range{Field: field, Low: &bound, LowExclusive: exclusive},
				inverted.Range{Field: field, High: &bound, HighExclusive: exclusive},
				inverted.Match{Field: field, Text: "a"},
				inverted.Match{Field: field, Text: "b", Pattern: inverted.Suffix},
				inverted.Exists{Field: field},
				inverted.Range{Field: inverted.FieldID, Low: new(toDoc(t, "D/2").Root()), LowExclusive: exclusive},
			}).Draw(t, "range"))
		}
	}
	switch len(q.Terms) {
	case 0:
		return inverted.All{}
	case 1:
		return q.Terms[0]
	}
	return q
}

// searchRows returns the total of a search, followed by the rows of its first hitsMax hits.
func (idx *testIndex) searchRows(t rapid.TB, tuner *inverted.Tuner, req inverted.Request, hitsMax int) (rows []uint64, err error) {
	idx.MustView(t, func(tx storage.Tx) {
		var r *inverted.Reader
		if r, err = inverted.NewReader(tx); err != nil {
			return
		}
		if tuner != nil {
			r.UseTuner(tuner)
		}
		var result *inverted.Result
		if result, err = r.Search(context.Background(), req); err != nil {
			return
		}
		rows = append(rows, uint64(result.Total))
		for hit, hitErr := range result.Hits() {
			if rows, err = append(rows, hit.Row), hitErr; len(rows) > hitsMax {
				return
			}
		}
	})
	return rows, err
}

func (idx *testIndex) tune(t rapid.TB, tuner *inverted.Tuner, steps, rowsMax int) {
	idx.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
		for i := 0; i < steps && err == nil; i++ {
			err = tuner.Step(tx, tx, rowsMax)
		}
		return err
	})
}

func TestCompound_NeverChangesResult(t *testing.T) {
	checkTunedSearches(t, drawFieldValues, func(t *rapid.T, idx *testIndex, tuner *inverted.Tuner) {
		idx.tune(t, tuner, 5, rapid.IntRange(2, 12).Draw(t, "step"))
	})
}

// checkTunedSearches changes rows between searches and calls of tune. The results must equal those
// without a Tuner, including the order of ties, and those in turn must match the model.
func checkTunedSearches(t *testing.T, drawValues func(*rapid.T) fieldValues, tune func(*rapid.T, *testIndex, *inverted.Tuner)) {
	t.Helper()
	rapid.Check(t, func(t *rapid.T) {
		idx, m, tuner := newIndex(t), model{}, inverted.EagerTuner()
		defer idx.close(t)
		values := drawValues(t)
		requests := rapid.SliceOfN(rapid.Custom(values.drawRequest), 6, 6).Draw(t, "requests")
		rowCounts := rapid.SampledFrom([]int{1, 1, 1, 0, rapid.IntRange(1, 2).Draw(t, "most rows")})
		lastRowTag := 0
		hasAllFields := rapid.Bool().Draw(t, "all fields")
		for range 8 {
			for _, n := range rapid.SliceOfN(rapid.IntRange(0, 40), 8, 16).Draw(t, "ids") {
				id := fmt.Sprint("d/", n)
				m[id] = nil
				for range rowCounts.Draw(t, "rows") {
					lastRowTag++
					row := map[string]any{"row": lastRowTag, inverted.FieldID: id} // for the model
					for _, field := range fieldNames {
						if hasAllFields || rapid.IntRange(0, 5).Draw(t, "has") < 5 {
							row[field] = values[field].Draw(t, field)
						}
					}
					m[id] = append(m[id], toDoc(t, row))
				}
				idx.put(t, id, m[id]...)
			}
			idx.flush(t)
			tuner.PublishColumns()
			for _, req := range requests {
				hitsMax := rapid.SampledFrom([]int{100, 1, 5}).Draw(t, "hits")
				counted := req
				counted.SkipTotal = false
				want, _ := idx.searchRows(t, nil, counted, hitsMax)
				got, err := idx.searchRows(t, tuner, req, hitsMax)
				if err == nil && req.SkipTotal && int(got[0]) == inverted.UnknownTotal {
					got[0] = want[0]
				}
				if err != nil || !slices.Equal(got, want) {
					t.Fatalf("%+v\ntotal and rows = %v, %v; want %v", req, got, err, want)
				}
			}
			if rapid.IntRange(0, 9).Draw(t, "expires") == 5 {
				tuner.RecordChanges(100)
			}
			tune(t, idx, tuner)
		}
		for _, req := range requests {
			wantSearchMatchesModel(t, idx, m, req.Query, req.Order)
		}
	})
}

// A search with a small budget succeeds only while it has a compound.
func TestTuner_BuildsAndDropsCompounds(t *testing.T) {
	const documents = 2000
	idx, tuner := newIndex(t), inverted.EagerTuner()
	defer idx.close(t)
	for i := range documents {
		idx.put(t, fmt.Sprint("d/", i), toDoc(t, map[string]any{"a": i / 500, "b": i, "exact": fmt.Sprint("x", i)}))
	}
	idx.flush(t)
	one := toDoc(t, 1).Root()
	equal, from := inverted.Equal{Field: "a", Value: one}, inverted.Range{Field: "b", Low: &one}
	byB := []inverted.Order{{By: inverted.ByValue, Field: "b", Descending: true}}
	for name, req := range map[string]inverted.Request{
		"equality":           {Query: equal, Order: byB},
		"range":              {Query: from, Order: byB},
		"equality and range": {Query: inverted.And{Terms: []inverted.Query{equal, from}}, Order: byB},
		"negation":           {Query: inverted.And{Terms: []inverted.Query{inverted.Exists{Field: "a"}, inverted.Not{Term: inverted.Equal{Field: "a", Value: toDoc(t, 3).Root()}}}}, Order: byB},
		"negated list":       {Query: inverted.And{Terms: []inverted.Query{from, inverted.Not{Term: equal}}}, Order: byB},
		"two orders":         {Order: []inverted.Order{{By: inverted.ByValue, Field: "a"}, byB[0]}},
		"disjunction":        {Query: inverted.Or{Terms: []inverted.Query{equal, inverted.Equal{Field: "exact", Value: one}}}, Order: byB},
		"no order":           {Query: from},
		"another order":      {Query: inverted.Match{Field: "exact", Text: "x"}, Order: byB},
	} {
		req.ExpectedHits = 10
		wantCheap := func(want bool) {
			t.Helper()
			limited := req
			limited.TermsMax = 300
			if _, err := idx.searchRows(t, tuner, limited, 10); (err == nil) != want {
				t.Errorf("%s: error = %v, want success = %v", name, err, want)
			}
		}
		wantCheap(false)
		for range 2 { // The second Order gets its compound after the first.
			if _, err := idx.searchRows(t, tuner, req, 10); err != nil {
				t.Fatal(err)
			}
			idx.tune(t, tuner, 8, documents)
		}
		for range 2 {
			tuner.RecordChanges(documents / 3)
			idx.tune(t, tuner, 8, documents)
			wantCheap(true)
		}
		tuner.RecordChanges(documents)
		idx.tune(t, tuner, 8, documents)
		wantCheap(false)
	}
}
