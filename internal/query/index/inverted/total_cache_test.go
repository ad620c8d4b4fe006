package inverted_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// The total of a term is the number of rows that have it. It is cached only if the term has more
// than one posting block, so the test indexes more than the 8192 rows of one block. It then changes
// the value of random rows in three ways: by an ordinary flush, by flushing the Writer that
// Writer.Detach returns, and by a flush that is rolled back. Old and new snapshots share the cache,
// and each must see its own totals.
func TestTotalCache_IsCorrectForEverySnapshot(t *testing.T) {
	const documents, distinctValues, seed = 8300, 3, 1
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	idx, cache := newIndex(t), inverted.EagerTotalCache()
	defer idx.close(t)
	newWriter := func() {
		idx.resetWriter(t)
		idx.MustView(t, func(tx storage.Tx) { idx.writer.UseCache(cache, tx) })
	}
	newWriter()
	var committedValues [documents]int
	put := func(i, value int) { idx.put(t, fmt.Sprintf("d/%04d", i), toDoc(t, map[string]int{"a": value})) }
	for i := range committedValues {
		committedValues[i] = i % distinctValues
		put(i, committedValues[i])
	}
	idx.flush(t)

	type snapshot struct {
		tx     *storage.ReadTx
		totals [distinctValues]int
	}
	var snapshots []snapshot
	defer func() {
		for _, s := range snapshots {
			s.tx.Close()
		}
	}()
	cacheHits := 0
	for step := range 300 {
		i, value := random.IntN(documents), random.IntN(distinctValues)
		put(i, value)
		switch random.IntN(3) {
		case 0:
			idx.flush(t)
			committedValues[i] = value
		case 1:
			idx.MustUpdate(t, idx.writer.Detach(nil).Flush)
			committedValues[i] = value
		default:
			flushAndRollBack(t, idx)
			newWriter()
		}
		tx, err := idx.Read()
		if err != nil {
			t.Fatal(err)
		}
		latest := snapshot{tx: tx}
		for _, value := range committedValues {
			latest.totals[value]++
		}
		if snapshots = append(snapshots, latest); len(snapshots) > 4 {
			snapshots[0].tx.Close()
			snapshots = snapshots[1:]
		}
		for range 8 {
			s, value := snapshots[random.IntN(len(snapshots))], random.IntN(distinctValues)
			total, wasCached := searchTotal(t, s.tx, cache, value)
			if total != s.totals[value] {
				t.Fatalf("step %d: %d rows have the value %d in snapshot %d, want %d", step, total, value, s.tx.ID(), s.totals[value])
			}
			cacheHits += btoi(wasCached)
		}
	}
	if cacheHits < 300 {
		t.Errorf("%d of 2400 totals were cached, want at least 300", cacheHits)
	}
}

func flushAndRollBack(t *testing.T, idx *testIndex) {
	t.Helper()
	tx, err := idx.Write()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if err := idx.writer.Flush(tx); err != nil {
		t.Fatal(err)
	}
}

// searchTotal returns the number of rows with a value in field a, and whether the total was cached.
func searchTotal(t *testing.T, tx *storage.ReadTx, cache *inverted.TotalCache, value int) (total int, wasCached bool) {
	t.Helper()
	r, err := inverted.NewReader(tx)
	if err != nil {
		t.Fatal(err)
	}
	r.UseCache(cache, tx)
	q := inverted.Equal{Field: "a", Value: toDoc(t, value).Root()}
	wasCached = r.HasCachedTotal(q)
	result, err := r.Search(t.Context(), inverted.Request{Query: q})
	if err != nil {
		t.Fatal(err)
	}
	return result.Total, wasCached
}
