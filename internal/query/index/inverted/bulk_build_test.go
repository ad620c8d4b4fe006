package inverted_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

// buildPair applies the same changes to an ordinary index and to one in a bulk build.
type buildPair struct{ ordinary, bulk *testIndex }

func newBuildPair(t rapid.TB) buildPair {
	p := buildPair{newIndex(t), newIndex(t)}
	p.bulk.MustUpdate(t, runs.Create)
	return p
}

func (p buildPair) put(t rapid.TB, id string, rows ...jsondoc.Doc) {
	p.ordinary.put(t, id, rows...)
	p.bulk.put(t, id, rows...)
}

func (p buildPair) flush(t rapid.TB) {
	p.ordinary.flush(t)
	p.bulk.flush(t)
}

// finish merges the runs, compares all trees, and closes the indexes.
func (p buildPair) finish(t rapid.TB, limits runs.Limits) {
	for step, done := 0, false; !done; step++ {
		if step%16 == 1 {
			p.bulk.reopen(t)
		}
		p.bulk.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
			done, err = inverted.MergeRuns(tx, limits)
			return err
		})
	}
	if diff := cmp.Diff(p.bulk.dumpTrees(t), p.ordinary.dumpTrees(t)); diff != "" {
		t.Fatalf("trees (-bulk +ordinary)\n%s", diff)
	}
	p.ordinary.MustClose(t)
	p.bulk.close(t)
}

func (idx *testIndex) dumpTrees(t rapid.TB) string {
	var dump strings.Builder
	idx.MustView(t, func(tx storage.Tx) {
		for name := range tx.Names() {
			tree, _ := tx.Tree(name)
			fmt.Fprintln(&dump, name)
			cursor := tree.Cursor()
			for ok := cursor.First(); ok; ok = cursor.Next() {
				fmt.Fprintf(&dump, "%x %x\n", cursor.Key(), cursor.Value())
			}
		}
	})
	return dump.String()
}

func TestMergeRuns_ProducesSameTreesAsOrdinaryBuild(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		p := newBuildPair(t)
		for range rapid.IntRange(1, 8).Draw(t, "batches") {
			for range rapid.IntRange(0, 6).Draw(t, "documents") {
				rows := make([]jsondoc.Doc, rapid.IntRange(0, rowsMax).Draw(t, "rows"))
				for i := range rows {
					rows[i] = toDoc(t, map[string]any{"a": drawValue(t), "exact": drawValue(t), "text": drawTexts(t)})
				}
				p.put(t, fmt.Sprint("d/", rapid.IntRange(0, 9).Draw(t, "id")), rows...)
			}
			p.flush(t)
		}
		p.finish(t, runs.Limits{FanIn: rapid.IntRange(2, 8).Draw(t, "fan-in"), Bytes: 2000 / rapid.IntRange(1, 20).Draw(t, "steps")})
	})
}

// The terms have full blocks, bitmaps, lists of about the maximum length, and counts.
func TestMergeRuns_ProducesEveryKindOfBlock(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	const documents = 9000
	rng := rand.New(rand.NewPCG(1, 2))
	p := newBuildPair(t)
	for i := range documents + 1000 {
		n := i
		if i >= documents {
			n = rng.IntN(documents)
		}
		row := map[string]any{"all": 1, "half": rng.IntN(2), "text": strings.Repeat("word ", rng.IntN(4))}
		for _, count := range []int{511, 512, 513} {
			row[fmt.Sprint("first", count)] = n < count
		}
		if i >= documents && n > 8192 {
			p.put(t, fmt.Sprintf("d/%04d", n))
		} else {
			p.put(t, fmt.Sprintf("d/%04d", n), toDoc(t, row))
		}
		if i%500 == 499 {
			p.flush(t)
		}
	}
	p.finish(t, runs.Limits{FanIn: 5, Bytes: 1 << 20})
}

func TestBuilds_LeaveSpaceForLaterWrites(t *testing.T) {
	t.Parallel()
	const documents = 4000
	idx, tuner := newIndex(t), inverted.EagerTuner()
	defer idx.close(t)
	idx.MustUpdate(t, runs.Create)
	for i := range documents {
		idx.put(t, fmt.Sprint("d/", i), toDoc(t, map[string]any{"b": 2 * i}))
	}
	idx.flush(t)
	idx.MustUpdate(t, func(tx *storage.WriteTx) error {
		_, err := inverted.MergeRuns(tx, runs.Limits{FanIn: 8, Bytes: 1 << 20})
		return err
	})
	one := toDoc(t, 1).Root()
	request := inverted.Request{
		Query: inverted.Range{Field: "b", Low: &one}, ExpectedHits: 10,
		Order: []inverted.Order{{By: inverted.ByValue, Field: "b"}},
	}
	if _, err := idx.searchRows(t, tuner, request, 10); err != nil {
		t.Fatal(err)
	}
	idx.tune(t, tuner, 8, documents)
	before := idx.countLeaves(t)
	if len(before) != 2 {
		t.Fatalf("got the trees %v, want the terms and one compound", before)
	}

	for i := 0; i < documents; i += 40 {
		idx.put(t, fmt.Sprint("e/", i), toDoc(t, map[string]any{"b": 2*i + 1}))
	}
	idx.flush(t)
	if diff := cmp.Diff(idx.countLeaves(t), before); diff != "" {
		t.Errorf("leaves (-after +before)\n%s", diff)
	}
}

// countLeaves returns the number of leaves of the terms tree and of each compound.
func (idx *testIndex) countLeaves(t rapid.TB) map[string]uint64 {
	counts := map[string]uint64{}
	idx.MustView(t, func(tx storage.Tx) {
		for name := range tx.Names() {
			if name == "inverted/terms" || strings.HasPrefix(name, "inverted/compounds/") {
				tree, _ := tx.Tree(name)
				counts[name] = tree.State().LeafPages
			}
		}
	})
	return counts
}
