package vector_test

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
	"github.com/rookerydb/rookery/internal/query/index/vector/vectortest"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

const field = 3

// rows is the model of a field. In a change, a row without vectors is deleted.
type rows map[uint32][]embedding.Vector

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write commits the changes, and applies them to the model.
func (model rows) write(t testing.TB, env *storage.Env, changes rows) {
	t.Helper()
	tx, err := env.Write()
	must(t, err)
	defer tx.Rollback()
	w, err := vector.NewWriter(tx, field)
	must(t, err)
	for _, row := range slices.Sorted(maps.Keys(changes)) {
		must(t, w.Set(row, changes[row]))
		if model[row] = changes[row]; len(changes[row]) == 0 {
			delete(model, row)
		}
	}
	must(t, w.Flush())
	must(t, tx.Commit())
}

func (model rows) filter(divisor uint32) *vector.Filter {
	has := func(row uint32) bool { return row%divisor == 0 }
	list := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(row uint32) bool { return !has(row) })
	return &vector.Filter{Count: len(list), Has: has, Rows: slices.Values(list)}
}

func search(t testing.TB, env *storage.Env, req vector.Request) (hits []vector.Hit) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) error {
		r, err := vector.NewReader(tx, field)
		if err == nil {
			hits, err = r.Search(t.Context(), req)
		}
		return err
	}))
	return hits
}

// checkedRows checks the index, and returns the rows that have vectors.
func checkedRows(t *testing.T, env *storage.Env) (found []uint32) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) error {
		return vector.Check(tx, func(_ uint16, row uint32) error {
			found = append(found, row)
			return nil
		})
	}))
	return slices.Sorted(slices.Values(found))
}

func cosine(a, b embedding.Vector) (sum float64) {
	x := vectortest.Normalize(a.Decode(make([]float32, a.Dimensions)))
	for i, n := range vectortest.Normalize(b.Decode(make([]float32, b.Dimensions))) {
		sum += float64(n * x[i])
	}
	return sum
}

// checkSearch compares a search with brute force, allowing for ties.
func (model rows) checkSearch(t *testing.T, env *storage.Env, req vector.Request) {
	t.Helper()
	const tolerance = 1e-4
	remaining := map[uint32]float64{}
	for row := range req.Filter.Rows {
		remaining[row] = -1
		for _, v := range model[row] {
			remaining[row] = max(remaining[row], cosine(req.Query, v))
		}
	}
	hits := search(t, env, req)
	if len(hits) < min(req.K, len(remaining)) {
		t.Fatalf("got %d hits among %d rows, want %d", len(hits), len(remaining), req.K)
	}
	last, distinct := 2.0, 0
	for _, hit := range hits {
		got := float64(hit.Cosine)
		if want, ok := remaining[hit.Row]; !ok || math.Abs(got-want) > tolerance || got > last {
			t.Fatalf("row %d has cosine %v after %v, want %v (expected row: %v)", hit.Row, got, last, want, ok)
		}
		if got < last {
			distinct++
		}
		last = got
		delete(remaining, hit.Row)
	}
	for row, score := range remaining {
		if score > last+tolerance || distinct > req.K {
			t.Fatalf("%d distinct scores for K = %d end at %v, and row %d has %v", distinct, req.K, last, row, score)
		}
	}
}

func TestSearch_MatchesBruteForce(t *testing.T) {
	for i, dimensions := range []int{1, 2, 5, 64, 70, 130, 500, 33, 9} {
		vectorType := embedding.Single + embedding.Type(i%3)
		t.Run(fmt.Sprint(vectorType, "/", dimensions), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(i), 1))
			generator := vectortest.Clustered(uint64(i), dimensions)
			draw := func() embedding.Vector {
				if r.IntN(100) == 0 {
					return embedding.Encode(make([]float32, dimensions), vectorType)
				}
				return embedding.Encode(generator.Vector(r.IntN(1<<r.IntN(30))), vectorType) // with many duplicates
			}
			env, model := storagetest.Open(t, memfs.New()), rows{}
			for _, step := range []struct{ changes, vectorsMax int }{{5, 2}, {900, 3}, {300, 1}, {1500, 0}, {600, 2}, {9000, 0}, {50, 1}} {
				changes := rows{}
				for range step.changes {
					vectors := make([]embedding.Vector, r.IntN(step.vectorsMax+1))
					for i := range vectors {
						vectors[i] = draw()
					}
					changes[r.Uint32N(800)] = vectors
				}
				model.write(t, env, changes)
				if got, want := checkedRows(t, env), slices.Sorted(maps.Keys(model)); !slices.Equal(got, want) {
					t.Fatalf("the index has the rows %v, want %v", got, want)
				}
				for n, divisor := range []uint32{1, 1, 1, 2, 50} {
					model.checkSearch(t, env, vector.Request{
						Query: draw(), K: 1 + r.IntN(30), Effort: 1000, Exact: n == 0, Filter: model.filter(divisor),
					})
				}
			}
		})
	}
}

func generate(g *vectortest.Generator, first, count int) rows {
	changes := rows{}
	for row := first; row < first+count; row++ {
		changes[uint32(row)] = []embedding.Vector{embedding.Encode(g.Vector(row), embedding.Single)}
	}
	return changes
}

func TestSearch_EqualVectorsCountAsOneResult(t *testing.T) {
	t.Parallel()
	env, changes := storagetest.Open(t, memfs.New()), generate(vectortest.Clustered(1, 16), 0, 3000)
	for row := range uint32(1000) {
		changes[3*row] = changes[0]
	}
	rows{}.write(t, env, changes)
	if got := len(search(t, env, vector.Request{Query: changes[0][0], K: 3})); got != 1002 {
		t.Errorf("got %d hits, want 1002", got)
	}
}

// A querySet holds queries and their true ten nearest neighbors.
type querySet struct {
	filter    *vector.Filter
	queries   []embedding.Vector
	neighbors []vectortest.Neighbors
}

func (model rows) newQuerySet(g *vectortest.Generator, count int, filter *vector.Filter) querySet {
	s := querySet{filter: filter}
	for i := range count {
		s.queries = append(s.queries, embedding.Encode(g.Vector(-1-i), embedding.Single))
		s.neighbors = append(s.neighbors, vectortest.Neighbors{K: 10})
	}
	buf := make([]float32, s.queries[0].Dimensions)
	for row, vectors := range model {
		if filter == nil || filter.Has(row) {
			x := vectors[0].Decode(buf)
			for i, q := range s.queries {
				s.neighbors[i].Add(int(row), kernel.Dot(x, q.Data))
			}
		}
	}
	return s
}

func (s querySet) recall(t testing.TB, env *storage.Env, effort float64) (recall float64) {
	t.Helper()
	for i, q := range s.queries {
		var found []int
		for _, hit := range search(t, env, vector.Request{Query: q, K: 10, Effort: effort, Filter: s.filter}) {
			found = append(found, int(hit.Row))
		}
		recall += s.neighbors[i].Recall(found) / float64(len(s.queries))
	}
	return recall
}

func TestSearch_KeepsRecallUnderFiltersAndReplacement(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	env, model := storagetest.Open(t, memfs.New(memfs.WithoutCrashTracking())), rows{}
	for seed := range uint64(2) {
		g := vectortest.Clustered(seed, 128)
		for first := 0; first < 20_000; first += 4000 {
			model.write(t, env, generate(g, first, 4000))
		}
		for _, divisor := range []uint32{1, 2, 20, 1000} {
			if got := model.newQuerySet(g, 50, model.filter(divisor)).recall(t, env, 1); got < 0.95 {
				t.Errorf("generation %d, one row in %d: recall is %.3f, want at least 0.95", seed, divisor, got)
			}
		}
	}
}

func TestWriter_SurvivesPowerCuts(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	disk, g := memfs.New(memfs.Record()), vectortest.Clustered(1, 40)
	env, model := storagetest.Open(t, disk), rows{}
	states, committedAt := []rows{{}}, []int{disk.OpCount()}
	for step := range 6 {
		changes := generate(g, step*300, 300)
		for row := range uint32(step * 250) {
			changes[row] = nil
		}
		model.write(t, env, changes)
		states, committedAt = append(states, maps.Clone(model)), append(committedAt, disk.OpCount())
	}
	must(t, env.Close())
	for op := committedAt[0]; op <= disk.OpCount(); op++ {
		recovered := storagetest.Open(t, disk.CrashAt(op, memfs.CrashModes()[op%len(memfs.CrashModes())], uint64(op)))
		got := checkedRows(t, recovered)
		i := slices.IndexFunc(states, func(s rows) bool { return slices.Equal(got, slices.Sorted(maps.Keys(s))) })
		if i < 0 || i+1 < len(states) && committedAt[i+1] <= op {
			t.Fatalf("a power cut at operation %d leaves state %d; the commits ended at %v", op, i, committedAt)
		}
		query := embedding.Encode(g.Vector(-op), embedding.Single)
		states[i].checkSearch(t, recovered, vector.Request{Query: query, K: 5, Effort: 1000, Filter: states[i].filter(1)})
		must(t, recovered.Close())
	}
}

// Damage to any tree must give an error or a result, but never a panic. Check finds every change of
// a size.
func FuzzCheck_FindsDamage(f *testing.F) {
	trees := []string{"fields", "values", "assignments", "centroids", "partitions"}
	for tree := range uint8(len(trees)) {
		f.Add(tree, uint8(0), []byte{})
		f.Add(tree, uint8(1), []byte{0xFF, 0xFF, 0xFF, 0xFF})
	}
	changes := generate(vectortest.Clustered(1, 8), 0, 300)
	f.Fuzz(func(t *testing.T, treeNumber, skip uint8, value []byte) {
		env := storagetest.Open(t, memfs.New(memfs.WithoutCrashTracking()))
		rows{}.write(t, env, changes)
		tx, err := env.Write()
		must(t, err)
		defer tx.Rollback()
		name := trees[int(treeNumber)%len(trees)]
		tree, err := tx.WriteTree("vector/" + name)
		must(t, err)
		cursor := tree.View().Cursor()
		cursor.First()
		for range uint64(skip) % tree.View().Entries() {
			cursor.Next()
		}
		isResized := len(value) != len(cursor.Value()) && (name != "assignments" || len(value) == 0)
		must(t, tree.Put(slices.Clone(cursor.Key()), value))
		if err := vector.Check(tx, func(uint16, uint32) error { return nil }); err == nil && isResized {
			t.Errorf("Check accepts damage to %s", name)
		}
		if r, err := vector.NewReader(tx, field); err == nil {
			_, _ = r.Search(t.Context(), vector.Request{Query: changes[0][0], K: 5})
		}
	})
}

var benchmarkVectors = flag.Int("vectors", 100_000, "the number of vectors in BenchmarkSearch")

func BenchmarkSearch(b *testing.B) {
	f := func(name string, g *vectortest.Generator) {
		b.Run(name, func(b *testing.B) {
			env, model := storagetest.Open(b, memfs.New(memfs.WithoutCrashTracking())), rows{}
			var buildTime time.Duration
			for first := 0; first < *benchmarkVectors; first += 5000 {
				changes := generate(g, first, 5000)
				start := time.Now()
				model.write(b, env, changes)
				buildTime += time.Since(start)
			}
			var layout strings.Builder
			must(b, env.View(func(tx *storage.ReadTx) error { return vector.Dump(&layout, tx) }))
			b.Logf("%v per insert; %s", buildTime/time.Duration(len(model)), &layout)
			set := model.newQuerySet(g, 300, nil)
			for _, effort := range []float64{0.1, 0.25, 0.5, 1, 2} {
				b.Run(fmt.Sprint("effort=", effort), func(b *testing.B) {
					b.ReportAllocs()
					for i := 0; b.Loop(); i++ {
						search(b, env, vector.Request{Query: set.queries[i%len(set.queries)], K: 10, Effort: effort})
					}
					b.ReportMetric(set.recall(b, env, effort), "recall")
				})
			}
		})
	}
	f("Clustered", vectortest.Clustered(1, 768))
	f("Unclustered", vectortest.Unclustered(1, 768))
}
