package inverted_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// buckets computes the expected buckets by scanning all rows.
func (m model) buckets(q inverted.Query, field string, sums []string) []inverted.Bucket {
	all := map[string]*inverted.Bucket{}
	for _, row := range m.rows() {
		if !row.holds(q) {
			continue
		}
		into := map[string]bool{}
		for _, v := range row.values(field) {
			text, ok := textOf(v, isExact(field))
			into[bucketKey(text, ok)] = true
		}
		if len(into) == 0 {
			into[bucketKey("", false)] = true
		}
		for k := range into {
			b := all[k]
			if b == nil {
				b = &inverted.Bucket{Text: strings.TrimPrefix(k, "1"), Null: k == "0", Aggregates: make([]inverted.Aggregate, len(sums))}
				if b.Null {
					b.Text = ""
				}
				all[k] = b
			}
			b.Rows++
			for i, name := range sums {
				for _, v := range row.values(name) {
					if x, ok := v.Float64(); ok {
						addTo(&b.Aggregates[i], x)
					}
				}
			}
		}
	}
	var list []inverted.Bucket
	for _, k := range slices.Sorted(mapKeys(all)) {
		list = append(list, *all[k])
	}
	return list
}

// bucketKey returns a map key for a bucket. The key of the null bucket sorts before all others.
func bucketKey(text string, ok bool) string {
	if !ok {
		return "0"
	}
	return "1" + text
}

func mapKeys(all map[string]*inverted.Bucket) func(func(string) bool) {
	return func(yield func(string) bool) {
		for k := range all {
			if !yield(k) {
				return
			}
		}
	}
}

func addTo(s *inverted.Aggregate, x float64) {
	if s.Count == 0 || x < s.Min {
		s.Min = x
	}
	if s.Count == 0 || x > s.Max {
		s.Max = x
	}
	s.Count, s.Total = s.Count+1, s.Total+x
}

func TestBuckets_MatchFullScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, m := newIndex(t), model{}
		defer func() { x.close(t) }()
		for i := range rapid.IntRange(1, 40).Draw(t, "documents") {
			var rows []jsondoc.Doc
			for range rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "rows") {
				row := map[string]any{"row": 1}
				for _, field := range fields {
					if rapid.IntRange(0, 3).Draw(t, "has") > 0 {
						row[field] = drawValue(t)
					}
				}
				rows = append(rows, doc(t, row))
			}
			id := string(rune('a' + i))
			x.put(t, id, rows...)
			m[id] = rows
		}
		x.flush(t)
		field, q := rapid.SampledFrom(append(fields, "missing")).Draw(t, "field"), drawQuery(t, 1)
		near := cmp.Options{cmpopts.EquateApprox(1e-9, 0), cmpopts.IgnoreUnexported(inverted.Aggregate{}), cmpopts.EquateEmpty()}
		x.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			result, err := r.Search(t.Context(), inverted.Request{Query: q})
			if err != nil {
				t.Fatal(err)
			}
			for _, sums := range [][]string{nil, {"a", "missing"}} {
				got, err := result.Buckets(field, sums...)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(got, m.buckets(q, field, sums), near); diff != "" && !hasHuge(got) {
					t.Fatalf("%s of %#v with %v (-got +want):\n%s", field, q, sums, diff)
				}
			}
		})
	})
}

// hasHugeValues reports whether a sum includes numbers so large that they absorb the others in any
// order of addition.
func hasHuge(buckets []inverted.Bucket) bool {
	return slices.ContainsFunc(buckets, func(b inverted.Bucket) bool {
		return slices.ContainsFunc(b.Aggregates, func(s inverted.Aggregate) bool { return math.Max(-s.Min, s.Max) > 1e15 })
	})
}

func TestBucket_WithCondition(t *testing.T) {
	x := newIndex(t)
	defer x.close(t)
	for i, id := range []string{"a", "b", "c", "d"} {
		x.put(t, id, doc(t, map[string]any{"a": i, "b": float64(i) + 0.1}))
	}
	x.flush(t)
	x.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		low := doc(t, 1).Root()
		result, err := r.Search(t.Context(), inverted.Request{Query: inverted.Range{Field: "a", Low: &low}})
		if err != nil {
			t.Fatal(err)
		}
		high := doc(t, 2).Root()
		got, err := result.Bucket(inverted.Range{Field: "a", High: &high}, "b")
		if err != nil || got.Rows != 2 || got.Aggregates[0].Total != 3.2 || got.Aggregates[0].Min != 1.1 ||
			got.Aggregates[0].Max != 2.1 || got.Aggregates[0].Mean() != 1.6 {
			t.Errorf("Bucket(a <= 2) = %+v, %v; want 2 rows with total 3.2, min 1.1, max 2.1 and mean 1.6", got, err)
		}
		if got, err := result.Bucket(inverted.None{}, "b"); err != nil || got.Rows != 0 || got.Aggregates[0].Count != 0 {
			t.Errorf("Bucket(None) = %+v, %v; want an empty bucket", got, err)
		}
	})
}
