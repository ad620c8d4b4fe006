package reduce_test

import (
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// newTotals returns a definition with the given key paths, a count, and a sum for each of sums.
func newTotals(keys []string, sums ...string) reduce.Totals {
	def := reduce.Totals{CountField: "Count"}
	for _, k := range keys {
		def.Keys = append(def.Keys, reduce.Key{Name: k, Path: k})
	}
	for _, s := range sums {
		def.Sums = append(def.Sums, reduce.Sum{Name: "sum(" + s + ")", Path: s})
	}
	return def
}

func parse(t testing.TB, text string) jsondoc.Value {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc.Root()
}

func TestTotals_CountsAndSumsByKey(t *testing.T) {
	wantResults := func(def reduce.Totals, documents []string, want ...string) {
		t.Helper()
		env, tracker, w := storagetest.NewEnv(t), resultTracker{}, reduce.NewTotalsWriter(def)
		defer env.MustClose(t)
		for i, d := range documents {
			_, err := w.Put(strconv.Itoa(i), parse(t, d), jsondoc.Value{})
			must(t, err)
		}
		tracker.flush(t, env, w)
		tracker.check(t, env, want)
	}

	// Numbers group by value regardless of notation, strings are case-sensitive, and a missing
	// value is null.
	wantResults(newTotals([]string{"K"}),
		[]string{`{"K":1}`, `{"K":1.0}`, `{"K":10e-1}`, `{"K":"1"}`, `{"K":"a"}`, `{"K":"A"}`, `{"K":null}`, `{}`, `{"K":true}`, `{"K":{"b":1}}`},
		`{"K":1,"Count":3}`, `{"K":"1","Count":1}`, `{"K":"a","Count":1}`, `{"K":"A","Count":1}`, `{"K":null,"Count":2}`,
		`{"K":true,"Count":1}`, `{"K":{"b":1},"Count":1}`)

	// Sums are exact and ignore values that are not numbers.
	wantResults(newTotals([]string{"K"}, "N"),
		[]string{
			`{"N":0.1}`, `{"N":0.2}`, `{"N":"5"}`, `{"N":null}`, `{}`, `{"N":[1,2,[3]]}`, `{"K":1,"N":9007199254740993}`,
			`{"K":1,"N":9223372036854775807}`, `{"K":1,"N":1e-3}`,
		},
		`{"K":null,"Count":6,"sum(N)":6.3}`, `{"K":1,"Count":3,"sum(N)":9232379236109516800.001}`)

	// Each array item counts as one row with its own sums, and several keys come from the same
	// item.
	wantResults(newTotals([]string{"Lines[].P", "Lines[].Q"}, "Lines[].N", "Freight"),
		[]string{
			`{"Freight":10,"Lines":[{"P":"a","Q":1,"N":1},{"P":"a","Q":2,"N":2},{"P":"a","Q":1,"N":4}]}`,
			`{"Freight":5,"Lines":[]}`, `{"Freight":7,"Lines":{"P":"a","Q":2,"N":8}}`,
		},
		`{"Lines[].P":"a","Lines[].Q":1,"Count":2,"sum(Lines[].N)":5,"sum(Freight)":20}`,
		`{"Lines[].P":"a","Lines[].Q":2,"Count":2,"sum(Lines[].N)":10,"sum(Freight)":17}`,
		`{"Lines[].P":null,"Lines[].Q":null,"Count":1,"sum(Lines[].N)":0,"sum(Freight)":5}`)

	// Unrelated arrays produce a cross product.
	wantResults(newTotals([]string{"A", "B.C"}), []string{`{"A":[1,2],"B":{"C":["x",["y"]]}}`},
		`{"A":1,"B.C":"x","Count":1}`, `{"A":1,"B.C":"y","Count":1}`, `{"A":2,"B.C":"x","Count":1}`, `{"A":2,"B.C":"y","Count":1}`)

	// A whole array is one key.
	wantResults(reduce.Totals{Keys: []reduce.Key{{Name: "Tags", Path: "Lines[].P", WholeArray: true}, {Name: "K", Path: "K"}}, CountField: "n"},
		[]string{`{"K":1,"Lines":[{"P":"a"},{"P":2.0}]}`, `{"K":1,"Lines":[{"P":"a"},{"P":2}]}`, `{"K":1,"Lines":[{"P":2},{"P":"a"}]}`, `{"K":1}`},
		`{"Tags":["a",2],"K":1,"n":2}`, `{"Tags":[2,"a"],"K":1,"n":1}`, `{"Tags":null,"K":1,"n":1}`)
}

// After any sequence of puts and deletes, the totals exactly equal the totals of the remaining
// documents.
func TestTotals_EqualRecomputation(t *testing.T) {
	numbers := []string{"1", "0.1", "-2.75", "1e300", "-1e300", "1e-300", "123456789012345678901234567890", "9223372036854775807", "-0.0", "3.0e2", `"x"`}
	rapid.Check(t, func(t *rapid.T) {
		env := storagetest.NewEnv(t)
		defer env.MustClose(t)
		def := newTotals([]string{"Items.K"}, "Items.N", "N")
		w, tracker, docs := reduce.NewTotalsWriter(def), resultTracker{}, map[string]jsondoc.Value{}
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		groupCount := rapid.SampledFrom([]int{1, 30}).Draw(t, "groups")
		randomNumber := func() string { return numbers[random.IntN(len(numbers))] }
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				for range rapid.SampledFrom([]int{1, 100}).Draw(t, "documents") {
					text := `{"N":` + randomNumber() + `,"Items":[`
					for i := range random.IntN(4) {
						if i > 0 {
							text += ","
						}
						text += fmt.Sprintf(`{"K":"%d","N":%s}`, random.IntN(groupCount), randomNumber())
					}
					doc, err := jsondoc.Parse([]byte(text + "]}"))
					must(t, err)
					id := "things/" + strconv.Itoa(random.IntN(300))
					docs[id] = doc.Root()
					_, err = w.Put(id, doc.Root(), jsondoc.Value{})
					must(t, err)
				}
			},
			"delete": func(t *rapid.T) {
				for _, id := range slices.Sorted(maps.Keys(docs)) {
					if random.IntN(2) == 0 {
						delete(docs, id)
						w.Delete(id)
					}
				}
			},
			"restart": func(t *rapid.T) {
				tracker.flush(t, env, w)
				env.Reopen(t)
				w = reduce.NewTotalsWriter(def)
			},
			"": func(t *rapid.T) {
				tracker.flush(t, env, w)
				var got []string
				for _, result := range tracker {
					got = append(got, formatResult(t, result))
				}
				want := totalsFromScratch(docs)
				slices.Sort(got)
				slices.Sort(want)
				if !slices.Equal(got, want) {
					t.Errorf("got  %q\nwant %q", got, want)
				}
				tracker.check(t, env, slices.Collect(maps.Values(tracker)))
			},
		})
	})
}

// totalsFromScratch recomputes all totals with exact fractions. Each result has the form "key count
// sum(Items.N) sum(N)". The two sums are accumulated in group.items and group.documents. A document
// without items counts as one row with a null key.
func totalsFromScratch(docs map[string]jsondoc.Value) (results []string) {
	type group struct {
		count            int
		items, documents big.Rat
	}
	groups := map[string]*group{}
	for _, doc := range docs {
		items, _ := doc.Field("Items")
		for i := range max(items.Len(), 1) {
			item, key := jsondoc.Value{}, "null"
			if items.Len() > 0 {
				item = items.At(i)
				k, _ := item.Field("K")
				key = string(k.Raw())
			}
			g := groups[key]
			if g == nil {
				g = &group{}
				groups[key] = g
			}
			g.count++
			for _, part := range []struct {
				source jsondoc.Value
				total  *big.Rat
			}{{item, &g.items}, {doc, &g.documents}} {
				n, _ := part.source.Field("N")
				if x, ok := new(big.Rat).SetString(string(n.Raw())); ok {
					part.total.Add(part.total, x)
				}
			}
		}
	}
	for key, g := range groups {
		results = append(results, fmt.Sprintf("%s %d %s %s", key, g.count, formatRat(&g.items), formatRat(&g.documents)))
	}
	return results
}

func formatRat(r *big.Rat) string {
	f, _ := r.Float64()
	return strconv.FormatFloat(f+0, 'g', -1, 64)
}

// formatResult converts a result, whose four fields are the key, the count and the two sums, to the
// format of totalsFromScratch, which rounds sums to float64.
func formatResult(t *rapid.T, result string) string {
	doc, err := jsondoc.Parse([]byte(result))
	must(t, err)
	v := doc.Root()
	a, _ := v.At(2).Float64()
	b, _ := v.At(3).Float64()
	return fmt.Sprintf("%s %s %s %s", v.At(0).Raw(), v.At(1).Raw(), strconv.FormatFloat(a, 'g', -1, 64), strconv.FormatFloat(b, 'g', -1, 64))
}
