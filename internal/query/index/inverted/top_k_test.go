package inverted_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// rankingModel is a full-text index with a model of its rows, which computes scores row by row from
// the BM25 formula.
type rankingModel struct {
	idx        *testIndex
	rows       []rankedRow
	totalWords int // total length of all texts
}

type rankedRow struct {
	id string
	// the row's number in the index, as in Hit.Row
	number uint64
	words  []string
	// the value of the field "a"
	kind              string
	boost, fieldBoost float64
}

// newRankingModel indexes enough rows for several scoring windows of 512 rows, with both very
// common and rare words. If boosted is set, every fifth row has a row boost and a field boost.
func newRankingModel(t *testing.T, boosted bool) *rankingModel {
	t.Helper()
	r := &rankingModel{idx: newIndex(t)}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 1700 {
		row := rankedRow{id: fmt.Sprintf("d/%d", i), kind: string(rune('a' + random.IntN(3))), boost: 1, fieldBoost: 1}
		for range 1 + random.IntN(20) {
			row.words = append(row.words, fmt.Sprintf("w%d", int(40*math.Pow(random.Float64(), 3))))
		}
		if boosted && i%5 == 0 {
			row.boost, row.fieldBoost = 0.5+random.Float64(), 3*random.Float64()
		}
		r.rows, r.totalWords = append(r.rows, row), r.totalWords+len(row.words)
		fields := []entry.Field{
			{Name: "text", Value: toDoc(t, strings.Join(row.words, " ")).Root(), Boost: row.fieldBoost},
			{Name: "a", Value: toDoc(t, row.kind).Root()},
		}
		if err := r.idx.writer.Put(row.id, []entry.Entry{{Boost: row.boost, Fields: fields}}); err != nil {
			t.Fatal(err)
		}
	}
	r.idx.flush(t)
	r.idx.MustView(t, func(tx storage.Tx) {
		reader, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		for i := range r.rows {
			result, err := reader.Search(t.Context(), inverted.Request{Query: inverted.IDs{IDs: []string{r.rows[i].id}}})
			if err != nil {
				t.Fatal(err)
			}
			for hit, err := range result.Hits() {
				if err != nil {
					t.Fatal(err)
				}
				r.rows[i].number = hit.Row
			}
		}
	})
	return r
}

func (r *rankingModel) matches(row *rankedRow, q inverted.Query) bool {
	matches := func(q inverted.Query) bool { return r.matches(row, q) }
	switch q := q.(type) {
	case inverted.Equal:
		return row.kind == q.Value.Str()
	case inverted.Search:
		return slices.ContainsFunc(strings.Fields(q.Text), func(w string) bool { return slices.Contains(row.words, w) })
	case inverted.And:
		return !slices.ContainsFunc(q.Terms, func(q inverted.Query) bool { return !matches(q) })
	case inverted.Or:
		return slices.ContainsFunc(q.Terms, matches)
	case inverted.Boost:
		return matches(q.Term)
	}
	panic("BUG: unexpected query type")
}

// idf returns the inverse document frequency of q.
func (r *rankingModel) idf(q inverted.Query) float64 {
	n := 0.0
	for _, row := range r.rows {
		if r.matches(&row, q) {
			n++
		}
	}
	return math.Log(1 + (float64(len(r.rows))-n+0.5)/(n+0.5))
}

// clauseScore returns the score that one clause gives a row.
type clauseScore func(row *rankedRow) float64

// clauses returns the clauses of q in the order in which their scores are added. factor is the
// product of the Boost factors that enclose q. Words are scored by BM25 with k1 = 1.2 and b = 0.75.
func (r *rankingModel) clauses(q inverted.Query, factor float64) (clauses []clauseScore) {
	switch q := q.(type) {
	case inverted.Equal:
		weight := factor * r.idf(q)
		return []clauseScore{func(*rankedRow) float64 { return weight }}
	case inverted.Search:
		for word := range strings.FieldsSeq(q.Text) {
			weight := factor * r.idf(inverted.Search{Text: word})
			clauses = append(clauses, func(row *rankedRow) float64 {
				n := 0.0
				for _, w := range row.words {
					if w == word {
						n++
					}
				}
				return weight * (n * 2.2 / (n + 1.2*(0.25+0.75*float64(len(row.words))/(float64(r.totalWords)/float64(len(r.rows)))))) * row.fieldBoost
			})
		}
	case inverted.Boost:
		return r.clauses(q.Term, factor*q.Factor)
	case inverted.And:
		for _, q := range q.Terms {
			clauses = append(clauses, r.clauses(q, factor)...)
		}
	case inverted.Or:
		for _, q := range q.Terms {
			for _, clause := range r.clauses(q, factor) {
				clauses = append(clauses, func(row *rankedRow) float64 {
					if !r.matches(row, q) {
						return 0
					}
					return clause(row)
				})
			}
		}
	}
	return clauses
}

// drawQuery draws a query that is nested at most depth levels deep. The test starts at depth 2, so
// an Equal is only ever a subquery. No row has the kind "x" or the words w40 and w41.
func (r *rankingModel) drawQuery(t *rapid.T, depth int) inverted.Query {
	terms := func() (terms []inverted.Query) {
		for range rapid.IntRange(1, 3).Draw(t, "terms") {
			terms = append(terms, r.drawQuery(t, depth-1))
		}
		return terms
	}
	kind := rapid.IntRange(0, 6).Draw(t, "query")
	switch {
	case kind == 0 && depth > 0:
		return inverted.And{Terms: terms()}
	case kind == 1 && depth > 0:
		return inverted.Or{Terms: terms()}
	case kind == 2 && depth > 0:
		return inverted.Boost{Term: r.drawQuery(t, depth-1), Factor: rapid.SampledFrom([]float64{0, 0.1, 2, 9}).Draw(t, "factor")}
	case kind == 3 && depth < 2:
		return inverted.Equal{Field: "a", Value: toDoc(t, rapid.SampledFrom([]string{"a", "b", "x"}).Draw(t, "kind")).Root()}
	}
	var words []string
	for range rapid.IntRange(1, 8).Draw(t, "words") {
		words = append(words, fmt.Sprintf("w%d", rapid.IntRange(0, 41).Draw(t, "word")))
	}
	return inverted.Search{Field: "text", Text: strings.Join(words, " ")}
}

// Hits come in score order, none is missing, and the scores equal the BM25 formula bit for bit.
// This holds for any Request.ExpectedHits, whether the caller reads fewer or more hits than that.
func TestSearch_RanksByBM25(t *testing.T) {
	for _, boosted := range []bool{false, true} {
		t.Run(fmt.Sprintf("boosted=%t", boosted), func(t *testing.T) {
			r := newRankingModel(t, boosted)
			defer r.idx.close(t)
			rapid.Check(t, func(t *rapid.T) {
				r.wantRanked(t, r.drawQuery(t, 2), rapid.IntRange(0, 12).Draw(t, "expected hits"), rapid.IntRange(1, 50).Draw(t, "hits to read"))
			})
		})
	}
}

// wantRanked searches with Request.ExpectedHits set to expectedHits, reads at most hitsToRead hits,
// and compares them with the model.
func (r *rankingModel) wantRanked(t *rapid.T, q inverted.Query, expectedHits, hitsToRead int) {
	t.Helper()
	var want []inverted.Hit
	clauses := r.clauses(q, 1)
	for _, row := range r.rows {
		if !r.matches(&row, q) {
			continue
		}
		score := 0.0
		for _, clause := range clauses {
			score += clause(&row)
		}
		want = append(want, inverted.Hit{Row: row.number, ID: row.id, Score: score * row.boost})
	}
	slices.SortFunc(want, func(a, b inverted.Hit) int { return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.Row, b.Row)) })
	r.idx.MustView(t, func(tx storage.Tx) {
		reader, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		order := []inverted.Order{{By: inverted.ByScore}}
		result, err := reader.Search(t.Context(), inverted.Request{Query: q, Order: order, ExpectedHits: expectedHits})
		if err != nil {
			t.Fatal(err)
		}
		if result.Total != len(want) {
			t.Fatalf("%+v: %d rows, want %d", q, result.Total, len(want))
		}
		n := 0
		for hit, err := range result.Hits() {
			if err != nil {
				t.Fatal(err)
			}
			if n == len(want) || hit != want[n] {
				t.Fatalf("%+v: hit %d is %+v, want %+v", q, n, hit, want[n:min(n+1, len(want))])
			}
			if n++; n == hitsToRead {
				return
			}
		}
		if n < len(want) {
			t.Fatalf("%+v: %d hits, want %d", q, n, len(want))
		}
	})
}
