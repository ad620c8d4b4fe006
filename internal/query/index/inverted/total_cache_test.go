package inverted_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Rows in two blocks move between three values, through commits, detached chunks and rolled-back
// transactions. Old and new snapshots share the cache, and each must see its own totals.
func TestTotalCache_IsCorrectForEverySnapshot(t *testing.T) {
	const documents, values, seed = 8300, 3, 1
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	x, cache := newIndex(t), inverted.EagerTotalCache()
	defer x.close(t)
	newWriter := func() {
		x.newWriter(t)
		x.MustView(t, func(tx storage.Tx) { x.w.UseCache(cache, tx) })
	}
	newWriter()
	var has [documents]int
	put := func(i, value int) { x.put(t, fmt.Sprintf("d/%04d", i), doc(t, map[string]int{"a": value})) }
	for i := range has {
		has[i] = i % values
		put(i, has[i])
	}
	x.flush(t)

	type snapshot struct {
		tx     *storage.ReadTx
		totals [values]int
	}
	var open []snapshot
	defer func() {
		for _, s := range open {
			s.tx.Close()
		}
	}()
	cacheHits := 0
	for step := range 300 {
		i, value := random.IntN(documents), random.IntN(values)
		put(i, value)
		switch random.IntN(3) {
		case 0:
			x.flush(t)
			has[i] = value
		case 1:
			x.MustUpdate(t, x.w.Detach(nil).Flush)
			has[i] = value
		default:
			flushAndRollBack(t, x)
			newWriter()
		}
		tx, err := x.Read()
		if err != nil {
			t.Fatal(err)
		}
		latest := snapshot{tx: tx}
		for _, value := range has {
			latest.totals[value]++
		}
		if open = append(open, latest); len(open) > 4 {
			open[0].tx.Close()
			open = open[1:]
		}
		for range 8 {
			s, value := open[random.IntN(len(open))], random.IntN(values)
			total, known := cachedTotal(t, s.tx, cache, value)
			if total != s.totals[value] {
				t.Fatalf("step %d: %d rows have %d in snapshot %d, want %d", step, total, value, s.tx.ID(), s.totals[value])
			}
			cacheHits += btoi(known)
		}
	}
	if cacheHits < 300 {
		t.Errorf("%d of 2400 totals were cached, want at least 300", cacheHits)
	}
}

func flushAndRollBack(t *testing.T, x *index) {
	t.Helper()
	tx, err := x.Write()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if err := x.w.Flush(tx); err != nil {
		t.Fatal(err)
	}
}

// searchTotal returns the number of rows with a value in field a, and whether the total was cached.
func cachedTotal(t *testing.T, tx *storage.ReadTx, cache *inverted.TotalCache, value int) (total int, known bool) {
	t.Helper()
	r, err := inverted.NewReader(tx)
	if err != nil {
		t.Fatal(err)
	}
	r.UseCache(cache, tx)
	q := inverted.Equal{Field: "a", Value: doc(t, value).Root()}
	known = r.HasCachedTotal(q)
	result, err := r.Search(t.Context(), inverted.Request{Query: q})
	if err != nil {
		t.Fatal(err)
	}
	return result.Total, known
}
