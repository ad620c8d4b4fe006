package inverted_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

func (idx *testIndex) tuneColumns(t rapid.TB, tuner *inverted.Tuner) {
	idx.writer.UseTuner(tuner)
	if err := idx.View(func(tx *storage.ReadTx) error { return tuner.TuneColumns(context.Background(), tx) }); err != nil {
		t.Fatal(err)
	}
}

// drawDistinctValues gives most fields enough different values to fill many buckets.
func drawDistinctValues(t *rapid.T) fieldValues {
	values := drawFieldValues(t)
	for _, field := range fieldNames {
		values[field] = rapid.SampledFrom([]*rapid.Generator[any]{
			rapid.Map(rapid.IntRange(-12, 12), func(n int) any { return float64(n) / 4 }),
			rapid.StringMatching("[ab]{0,4}").AsAny(),
			values[field],
		}).Draw(t, "distinct values")
	}
	return values
}

func TestColumn_NeverChangesResult(t *testing.T) {
	checkTunedSearches(t, drawDistinctValues, func(t *rapid.T, idx *testIndex, tuner *inverted.Tuner) {
		idx.tuneColumns(t, tuner)
	})
}

// newColumnIndex returns an index whose field b has the number of each document.
func newColumnIndex(t *testing.T) *testIndex {
	t.Helper()
	idx := newIndex(t)
	t.Cleanup(func() { idx.close(t) })
	for i := range 4000 {
		text := fmt.Sprint("x", i%20)
		if i >= 3800 {
			text = "late"
		}
		idx.put(t, fmt.Sprint("d/", i), toDoc(t, map[string]any{"a": i * 7 % 4000, "b": i, "exact": text}))
	}
	idx.flush(t)
	return idx
}

// A search with a small budget succeeds only while it has its columns.
func TestTuner_BuildsColumns(t *testing.T) {
	idx := newColumnIndex(t)
	atLeast := func(field string) inverted.Query {
		return inverted.Range{Field: field, Low: new(toDoc(t, 1000).Root())}
	}
	equal := inverted.Equal{Field: "exact", Value: toDoc(t, "x1").Root()}
	late := inverted.Equal{Field: "exact", Value: toDoc(t, "late").Root()}
	for name, req := range map[string]inverted.Request{
		"two ranges":        {Query: inverted.And{Terms: []inverted.Query{atLeast("a"), atLeast("b")}}},
		"range of few rows": {Query: inverted.And{Terms: []inverted.Query{equal, atLeast("a")}}},
		"sort":              {Query: inverted.And{Terms: []inverted.Query{late, late}}, Order: []inverted.Order{{By: inverted.ByLong, Field: "b"}}},
	} {
		tuner := inverted.EagerTuner()
		req.ExpectedHits = 10
		limited := req
		limited.TermsMax = 1200
		want, _ := idx.searchRows(t, nil, req, 10)
		if _, err := idx.searchRows(t, nil, limited, 10); err == nil {
			t.Errorf("%s: cheap without columns", name)
		}
		_, _ = idx.searchRows(t, tuner, req, 10)
		idx.tuneColumns(t, tuner)
		if got, err := idx.searchRows(t, tuner, limited, 10); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: total and rows = %v, %v, want %v", name, got, err, want)
		}
	}
}

// A column must reflect exactly the snapshot of its reader.
func TestColumn_FollowsSnapshots(t *testing.T) {
	idx, tuner := newColumnIndex(t), inverted.EagerTuner()
	req := inverted.Request{Query: inverted.Range{Field: "b", Low: new(toDoc(t, 1000).Root())}}
	wantTotal := func(when string, tx *storage.ReadTx, want int) {
		t.Helper()
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		r.UseTuner(tuner)
		if result, err := r.Search(t.Context(), req); err != nil || result.Total != want {
			t.Errorf("%s: got %+v, %v, want a total of %d", when, result, err, want)
		}
	}
	read := func() *storage.ReadTx {
		tx, err := idx.Read()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(tx.Close)
		return tx
	}
	old := read()
	wantTotal("without a column", old, 3000)
	idx.tuneColumns(t, tuner)

	idx.put(t, "d/2000")
	idx.flush(t)
	wantTotal("between the commit and PublishColumns", read(), 2999)
	tuner.PublishColumns()
	wantTotal("after PublishColumns", read(), 2999)
	wantTotal("in an older snapshot", old, 3000)

	idx.put(t, "d/2001")
	idx.MustRollBack(t, func(tx *storage.WriteTx) {
		if err := idx.writer.Flush(tx); err != nil {
			t.Fatal(err)
		}
	})
	idx.writer.UseTuner(tuner)
	idx.put(t, "d/2002")
	idx.flush(t)
	tuner.PublishColumns()
	wantTotal("after a rollback", read(), 2998)
}

// Numbers that truncate to the same integer are ties, even if they are in different buckets.
func TestColumn_KeepsOrderOfTruncatedNumbers(t *testing.T) {
	idx, tuner := newIndex(t), inverted.EagerTuner()
	defer idx.close(t)
	for i := range 50 {
		idx.put(t, fmt.Sprint("d/", i), toDoc(t, map[string]any{"a": float64(i*7%25-12) / 4, "b": 1}))
	}
	idx.flush(t)
	equal := inverted.Equal{Field: "b", Value: toDoc(t, 1).Root()}
	for hits := 1; hits < 25; hits++ {
		order := inverted.Order{By: inverted.ByLong, Field: "a", Descending: hits%2 == 0}
		req := inverted.Request{Query: inverted.And{Terms: []inverted.Query{equal, equal}}, Order: []inverted.Order{order}, ExpectedHits: hits}
		want, _ := idx.searchRows(t, nil, req, 50)
		if got, err := idx.searchRows(t, tuner, req, 50); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%d hits: total and rows = %v, %v, want %v", hits, got, err, want)
		}
		idx.tuneColumns(t, tuner)
	}
}

func TestTuner_EvictsUnusedColumnWhenBudgetIsSpent(t *testing.T) {
	idx, tuner := newColumnIndex(t), inverted.EagerTuner()
	budget := memory.NewBudget(memory.BudgetOptions{}).Open(memory.Holder{Kind: memory.Cache})
	budget.ForceGrow(budget.BytesMax() - 5000)
	tuner.SetColumnBudget(budget)
	wantColumn := func(field string, want bool) {
		t.Helper()
		req := inverted.Request{Query: inverted.Range{Field: field, Low: new(toDoc(t, 1000).Root())}, TermsMax: 1000}
		if _, err := idx.searchRows(t, tuner, req, 1); (err == nil) != want {
			t.Errorf("search on %s: error = %v, want success = %v", field, err, want)
		}
		idx.tuneColumns(t, tuner)
	}
	wantColumn("a", false)
	wantColumn("a", true)
	wantColumn("b", false)
	wantColumn("a", true) // A used column stays.
	wantColumn("b", false)
	wantColumn("b", false)
	wantColumn("b", true)
	if tuner.DropColumns(); budget.TryGrow(5000) != nil {
		t.Error("DropColumns did not release all memory")
	}
}
