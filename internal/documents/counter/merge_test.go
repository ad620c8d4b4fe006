package counter_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

// modelCounter is a naive model of one replica's counter: every addition that the replica has seen,
// and whether a delete has removed it. Both maps are keyed by the sequence number of the addition.
type modelCounter struct {
	added   map[int]int64 // the delta of each addition
	removed map[int]bool
}

func (c modelCounter) live() bool { return len(c.added) > len(c.removed) }

func (c modelCounter) total() (sum int64) {
	for i, n := range c.added {
		if !c.removed[i] {
			sum += n
		}
	}
	return sum
}

// Three replicas exchange their counters in any order and any number of times. They must match
// models that remember every addition. At the end, the test checks the laws of merging on states
// that occurred during the run.
func TestMerge_CountsEachAdditionOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const document, name = "users/1", "likes"
		replicas := []*replica{newReplica(t, "A-x"), newReplica(t, "B-y"), newReplica(t, "C-z")}
		models := make([]modelCounter, len(replicas))
		for i := range models {
			models[i] = modelCounter{added: map[int]int64{}, removed: map[int]bool{}}
		}
		additions := 0
		var states []counter.Parts
		drawReplica := func(t *rapid.T) int { return rapid.IntRange(0, len(replicas)-1).Draw(t, "replica") }
		remove := func(m modelCounter) {
			for n := range m.added {
				m.removed[n] = true
			}
		}
		add := func(m modelCounter, n int64) { additions++; m.added[additions] = n }
		t.Repeat(map[string]func(*rapid.T){
			"increment": func(t *rapid.T) {
				i, n := drawReplica(t), rapid.Int64Range(-5, 5).Draw(t, "delta")
				replicas[i].mustDo(t, document, counter.Op{Kind: counter.Increment, Name: name, Value: n})
				add(models[i], n)
			},
			"put": func(t *rapid.T) {
				i, n := drawReplica(t), rapid.Int64Range(-5, 5).Draw(t, "value")
				replicas[i].mustDo(t, document, counter.Op{Kind: counter.Put, Name: name, Value: n})
				remove(models[i])
				add(models[i], n)
			},
			"delete": func(t *rapid.T) {
				i := drawReplica(t)
				replicas[i].mustDo(t, document, counter.Op{Kind: counter.Delete, Name: name})
				remove(models[i])
			},
			"send": func(t *rapid.T) {
				from, to := drawReplica(t), drawReplica(t)
				for _, c := range replicas[from].allWithDeleted(t, document) {
					replicas[to].mustDo(t, document, counter.Op{Kind: counter.Merge, Name: c.Name, Parts: c.Parts})
				}
				maps.Copy(models[to].added, models[from].added)
				maps.Copy(models[to].removed, models[from].removed)
			},
			"": func(t *rapid.T) {
				for i, r := range replicas {
					for _, c := range r.allWithDeleted(t, document) {
						states = append(states, c.Parts)
					}
					r.MustView(t, func(tx storage.Tx) {
						c, ok, err := r.store.Get(tx, []byte(document), name)
						if err != nil || ok != models[i].live() || ok && c.Total != models[i].total() {
							t.Fatalf("replica %s: Get = %v, %+v, %v; want exists %v and total %d", r.id, ok, c, err, models[i].live(), models[i].total())
						}
					})
				}
			},
		})
		if len(states) > 0 {
			draw := rapid.SampledFrom(states)
			for range 20 {
				wantMergeLaws(t, draw.Draw(t, "a"), draw.Draw(t, "b"), draw.Draw(t, "c"))
			}
		}
		for _, r := range replicas {
			r.close(t)
		}
	})
}

// wantMergeLaws checks that merging a, b and c is commutative, associative and idempotent.
func wantMergeLaws(t *rapid.T, a, b, c counter.Parts) {
	t.Helper()
	merge := counter.MergeParts
	wantEqual := func(law string, x, y counter.Parts) {
		t.Helper()
		if !slices.Equal(x, y) {
			t.Fatalf("law %s fails for\n%+v\n%+v\n%+v\nwith the difference %s", law, a, b, c, cmp.Diff(x, y))
		}
	}
	wantEqual("commutative", merge(a, b), merge(b, a))
	wantEqual("associative", merge(merge(a, b), c), merge(a, merge(b, c)))
	wantEqual("repeated merge", merge(merge(a, b), b), merge(a, b))
	wantEqual("idempotent", merge(a, a), a)
}
