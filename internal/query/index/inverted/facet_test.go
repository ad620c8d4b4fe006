package inverted_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// buckets computes the expected buckets by scanning all rows.
func (m model) buckets(q inverted.Query, field string, aggregatedFields []string) []inverted.Bucket {
	byKey := map[string]*inverted.Bucket{}
	for _, row := range m.rows() {
		if !row.matches(q) {
			continue
		}
		keys := map[string]bool{}
		for _, v := range row.values(field) {
			text, ok := comparableText(v, isExact(field))
			keys[bucketKey(text, ok)] = true
		}
		if len(keys) == 0 {
			keys[bucketKey("", false)] = true
		}
		for k := range keys {
			b := byKey[k]
			if b == nil {
				b = &inverted.Bucket{Text: strings.TrimPrefix(k, "1"), Null: k == "0", Aggregates: make([]inverted.Aggregate, len(aggregatedFields))}
				if b.Null {
					b.Text = ""
				}
				byKey[k] = b
			}
			b.Rows++
			for i, name := range aggregatedFields {
				for _, v := range row.values(name) {
					if x, ok := v.Float64(); ok {
						addToAggregate(&b.Aggregates[i], x)
					}
				}
			}
		}
	}
	var list []inverted.Bucket
	for _, k := range slices.Sorted(mapKeys(byKey)) {
		list = append(list, *byKey[k])
	}
	return list
}

// bucketKey returns a map key for a bucket: "0" for the null bucket, so that it sorts before all
// others, and otherwise "1" followed by the text.
func bucketKey(text string, hasText bool) string {
	if !hasText {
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

func addToAggregate(agg *inverted.Aggregate, x float64) {
	if agg.Count == 0 || x < agg.Min {
		agg.Min = x
	}
	if agg.Count == 0 || x > agg.Max {
		agg.Max = x
	}
	agg.Count, agg.Total = agg.Count+1, agg.Total+x
}

func TestBuckets_MatchFullScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		idx, m := newIndex(t), model{}
		defer func() { idx.close(t) }()
		for i := range rapid.IntRange(1, 40).Draw(t, "documents") {
			var rows []jsondoc.Doc
			for range rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "rows") {
				row := map[string]any{"row": 1}
				for _, field := range fieldNames {
					if rapid.IntRange(0, 3).Draw(t, "has") > 0 {
						row[field] = drawValue(t)
					}
				}
				rows = append(rows, toDoc(t, row))
			}
			id := string(rune('a' + i))
			idx.put(t, id, rows...)
			m[id] = rows
		}
		idx.flush(t)
		field, q := rapid.SampledFrom(append(fieldNames, "missing")).Draw(t, "field"), drawQuery(t, 1)
		cmpOptions := cmp.Options{cmpopts.EquateApprox(1e-9, 0), cmpopts.IgnoreUnexported(inverted.Aggregate{}), cmpopts.EquateEmpty()}
		idx.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			result, err := r.Search(t.Context(), inverted.Request{Query: q})
			if err != nil {
				t.Fatal(err)
			}
			for _, aggregatedFields := range [][]string{nil, {"a", "missing"}} {
				var got []inverted.Bucket
				byText := func(dst []byte, b *inverted.Bucket) []byte { return append(dst, b.Text...) }
				for b, err := range result.Buckets(field, byText, aggregatedFields...) {
					if err != nil {
						t.Fatal(err)
					}
					got = append(got, inverted.Bucket{Text: b.Text, Null: b.Null, Rows: b.Rows, Aggregates: slices.Clone(b.Aggregates)})
				}
				if diff := cmp.Diff(got, m.buckets(q, field, aggregatedFields), cmpOptions); diff != "" && !hasHugeValues(got) {
					t.Fatalf("buckets of field %s for query %#v, aggregating %v (-got +want):\n%s", field, q, aggregatedFields, diff)
				}
			}
		})
	})
}

// hasHugeValues reports whether a sum includes numbers so large that floating-point addition loses
// the smaller ones. The index compensates for such rounding errors and the model does not, so their
// sums may then differ.
func hasHugeValues(buckets []inverted.Bucket) bool {
	return slices.ContainsFunc(buckets, func(b inverted.Bucket) bool {
		return slices.ContainsFunc(b.Aggregates, func(s inverted.Aggregate) bool { return math.Max(-s.Min, s.Max) > 1e15 })
	})
}

func TestBucket_AggregatesRowsMatchingCondition(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	for i, id := range []string{"a", "b", "c", "d"} {
		idx.put(t, id, toDoc(t, map[string]any{"a": i, "b": float64(i) + 0.1}))
	}
	idx.flush(t)
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		low := toDoc(t, 1).Root()
		result, err := r.Search(t.Context(), inverted.Request{Query: inverted.Range{Field: "a", Low: &low}})
		if err != nil {
			t.Fatal(err)
		}
		high := toDoc(t, 2).Root()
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
