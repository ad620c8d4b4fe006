package index_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// While a high-priority index builds, other indexes run a batch only occasionally.
func TestPriority_HighPriorityIndexBuildsFirst(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.BatchBytesMax = 1 })
	t.Cleanup(db.close)
	orders := map[string]string{}
	for i := range 300 { // each document is one batch
		orders[fmt.Sprintf("o/%d", i)] = `{"N":1}`
	}
	db.put("Orders", orders)
	const maps = `"Maps":["from o in docs.Orders select new { o.N }"]`
	first := `"First":{"Name":"First","Priority":"High",` + maps + `}`
	must(t, db.indexes.ApplyDefinitions([]byte("{"+first+"}"), nil))
	must(t, db.indexes.ApplyDefinitions([]byte("{"+first+`,"Second":{"Name":"Second",`+maps+`}}`), nil))
	high, err := db.indexes.Index("First")
	must(t, err)
	normal, err := db.indexes.Index("Second")
	must(t, err)
	must(t, high.Wait(t.Context()))
	if normal.InitialBuildDone() {
		t.Error("the normal-priority index caught up before the high-priority one")
	}
}

func TestResetSideBySide_KeepsServingQueries(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"N":1}`, "o/2": `{"N":2}`})
	const record = `{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`
	must(t, db.indexes.ApplyDefinitions([]byte(record), nil))
	old, err := db.indexes.Index("A")
	must(t, err)
	must(t, old.Wait(t.Context()))
	db.indexes.Pause() // also pauses the replacement, which is created afterwards
	must(t, db.indexes.ResetSideBySide("a"))
	must(t, db.indexes.ApplyDefinitions([]byte(record), nil)) // applying the same definition again changes nothing
	// A second reset discards the first replacement and starts another.
	must(t, db.indexes.ResetSideBySide("a"))
	current, err := db.indexes.Index("A")
	must(t, err)
	replacement, err := db.indexes.Index(index.ReplacementPrefix + "A")
	must(t, err)
	if current != old || replacement == old || len(db.indexes.All()) != 2 {
		t.Errorf("got %d indexes, old index serves queries = %v; want 2, true, and a separate replacement", len(db.indexes.All()), current == old)
	}
	listBeforeSwap := db.indexes.All()
	db.indexes.Resume()
	for current == old {
		current, err = db.indexes.Index("A")
		must(t, err)
	}
	if current != replacement {
		t.Error("another index took the place of the old one, want the replacement from the second reset")
	}
	must(t, current.Wait(t.Context()))
	st, err := current.Stats()
	must(t, err)
	if st.Entries != 2 || len(db.indexes.All()) != 1 {
		t.Errorf("got %d entries in %d indexes, want 2 entries in 1 index", st.Entries, len(db.indexes.All()))
	}
	// A list from before the swap keeps the names that it had, and its indexes still return their
	// statistics.
	db.wantLines(listedNames(t, listBeforeSwap), "A", "ReplacementOf/A")
}

// listedNames returns the names in list, and checks that Stats and Definition agree on each.
func listedNames(t *testing.T, list []index.ListedIndex) (names []string) {
	t.Helper()
	for _, x := range list {
		st, err := x.Stats()
		must(t, err)
		if d := x.Definition(); d.Name != st.Name {
			t.Errorf("Stats().Name = %s, but Definition().Name = %s", st.Name, d.Name)
		}
		names = append(names, st.Name)
	}
	return names
}

// An index stops serving queries when too many groups fail, just as when too many documents do.
func TestIndex_ErrorsWhenReducesFail(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"N":0}`, "o/2": `{"N":1}`})
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.N, V = 1 }"],"Reduce":"from r in results group r by r.N into g select new { N = g.Key, V = 1 / g.Key }"}`)
	err := x.Wait(t.Context())
	if failing, ok := errors.AsType[*index.TooManyFailuresError](err); !ok || failing.Unit != "groups" || failing.Attempts != 2 || failing.Failures != 1 {
		t.Errorf("Wait() = %v, want a TooManyFailuresError for 1 of 2 groups", err)
	}
	st, err := x.Stats()
	must(t, err)
	if st.Attempts != 2 || st.Failures != 0 || st.ReduceAttempts != 2 || st.ReduceFailures != 1 || st.State != index.StateError {
		t.Errorf("Stats() = %+v, want 2 maps with no failure, 2 reduces with 1 failure, and the Error state", st)
	}
}

// A failing definition does not replace a working index, and a failed index does not block its
// replacement.
func TestReplacement_HandlesFailingDefinitions(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"N":0}`})
	define := func(value string) {
		t.Helper()
		must(t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders select new { V = `+value+` }"]}}`), nil))
	}
	endsInErrorState := func(name string) (failed bool) {
		t.Helper()
		x, err := db.indexes.Index(name)
		must(t, err)
		_, failed = errors.AsType[*index.TooManyFailuresError](x.Wait(t.Context()))
		return failed
	}
	define("1")
	if endsInErrorState("A") {
		t.Fatal("the index with a working definition failed")
	}
	define("1 / o.N")
	if !endsInErrorState("ReplacementOf/A") || endsInErrorState("A") {
		t.Error("a failing index replaced a working one")
	}
	db.wantLines(listedNames(t, db.indexes.All()), "A", "ReplacementOf/A")

	must(t, db.indexes.ApplyDefinitions(nil, nil))
	define("2 / o.N")
	if !endsInErrorState("A") {
		t.Fatal("the index that divides by zero did not fail")
	}
	db.indexes.Pause() // keep the next index from catching up
	define("2")
	db.wantLines(listedNames(t, db.indexes.All()), "A")
	db.indexes.Resume()
	if endsInErrorState("A") {
		t.Error("the index still fails after its definition was corrected")
	}
}

// The Error state does not depend on where the first batches end.
func TestErrorRate_CountsDocumentsThatAreNotIndexedYet(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(memfs.WithoutCrashTracking()), func(o *index.Options) { o.BatchBytesMax = 4 << 10 })
	t.Cleanup(db.close)
	for _, part := range []struct{ count, divisor int }{{140, 0}, {860, 1}} {
		orders := map[string]string{}
		for i := range part.count {
			orders[fmt.Sprintf("o/%d/%d", part.divisor, i)] = fmt.Sprintf(`{"N":%d}`, part.divisor)
		}
		db.put("Orders", orders)
	}
	for name, rest := range map[string]string{
		"Map": `"Maps":["from o in docs.Orders select new { N = 1 / o.N }"]`,
		"Reduce": `"Maps":["from o in docs.Orders select new { K = Id(o), o.N }"],
			"Reduce":"from r in results group r by r.K into g select new { K = g.Key, N = 1 / g.Sum(x => x.N) }"`,
	} {
		x := db.define(name, fmt.Sprintf(`{"Name":%q,%s}`, name, rest))
		must(t, x.Wait(t.Context()))
		if got := db.countHits(x, inverted.All{}); got != 860 {
			t.Errorf("%s has %d entries, want 860", name, got)
		}
	}
}
