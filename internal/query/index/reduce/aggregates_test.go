package reduce_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func TestAccumulator_ComputesEachOperatorInAnyOrder(t *testing.T) {
	for values, want := range map[string]string{ // sum, average, minimum and maximum
		`[null,true,{"a":1},[]]`:              `0 null null null`,
		`[0.1,[0.2],"x"]`:                     `0.3 0.15 0.1 "x"`,
		`[7.0,7,-2]`:                          `12 4 -2 7`,
		`[1,1,0]`:                             `2 0.6666666666666666 0 1`,
		`[9007199254740993,9007199254740992]`: `18014398509481985 9007199254740992 9007199254740992 9007199254740993`,
		`[1e308,1e308]`:                       `1.7976931348623157e308 1e308 1e308 1e308`,
		`["b","A","a","B"]`:                   `0 null "A" "b"`,

		`["2030-01-01T12:00:00+05:00","2030-01-01T08:00:00Z"]`: `0 null "2030-01-01T12:00:00+05:00" "2030-01-01T08:00:00Z"`,
	} {
		items := slices.Collect(parse(t, values).Items())
		for range 2 {
			var results []string
			for _, op := range []reduce.Operator{reduce.OpSum, reduce.OpAvg, reduce.OpMin, reduce.OpMax} {
				a := reduce.Accumulator{Op: op}
				for _, item := range items {
					a.Add(item)
				}
				results = append(results, string(a.AppendJSON(nil)))
			}
			if got := strings.Join(results, " "); got != want {
				t.Errorf("%s: got %s, want %s", values, got, want)
			}
			slices.Reverse(items)
		}
	}
}

// The group is large enough to be reduced in steps, and loses its extremes to updates and deletes.
func TestAggregates_MatchModel(t *testing.T) {
	def := reduce.Aggregates{Keys: []reduce.Key{{Name: "K", Path: "K"}}, CountField: "Count", Fields: []reduce.Aggregate{
		{Op: reduce.OpMin, Name: "Min", Path: "N"},
		{Op: reduce.OpAvg, Name: "Avg", Path: "N"},
		{Op: reduce.OpMax, Name: "Max", Path: "N"},
	}}
	rapid.Check(t, func(t *rapid.T) {
		env, w, tracker := storagetest.NewEnv(t), reduce.NewAggregatesWriter(def), resultTracker{}
		defer env.MustClose(t)
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		model := map[int]int{}
		for range 3 {
			for _, id := range slices.Sorted(maps.Keys(model)) {
				if random.IntN(3) == 0 {
					delete(model, id)
					w.Delete(strconv.Itoa(id))
				}
			}
			for range rapid.SampledFrom([]int{1, 200}).Draw(t, "puts") {
				id := random.IntN(400)
				model[id] = random.IntN(2000) - 1000
				doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"N":%d}`, model[id]))
				must(t, err)
				_, err = w.PutDocument(t.Context(), strconv.Itoa(id), doc.Root(), jsondoc.Value{})
				must(t, err)
			}
			tracker.flush(t, env, w)

			values, sum := slices.Sorted(maps.Values(model)), 0
			for _, v := range values {
				sum += v
			}
			n := len(values)
			tracker.check(t, env, []string{fmt.Sprintf(`{"K":null,"Count":%d,"Min":%d,"Avg":%v,"Max":%d,"@averages":[%d,%d]}`,
				n, values[0], float64(sum)/float64(n), values[n-1], sum, n)})
		}
	})
}

// The text of a number has at most 40 digits and the range of a float64, but a partial result must
// not be rounded. Each document is repeated, so that the group is reduced in steps.
func TestAggregates_CombinePartialResultsExactly(t *testing.T) {
	const long = "1.234567890123456789012345678901234567891e-6"
	def := reduce.Aggregates{Keys: []reduce.Key{{Name: "K", Path: "K"}}, CountField: "Count", Fields: []reduce.Aggregate{
		{Op: reduce.OpSum, Name: "Sum", Path: "N"},
		{Op: reduce.OpAvg, Name: "Avg", Path: "N"},
		{Op: reduce.OpMin, Name: "Min", Path: "M"},
	}}
	for _, test := range []struct{ first, second, want string }{
		{`{"N":[12,1,1.5e300]}`, `{"N":-1.5e300}`, `"Sum":2600,"Avg":3.25,"Min":null,"@averages":[2600,800]`},
		{`{"N":[1e308,1e308,5]}`, `{"N":[-1e308,-1e308]}`, `"Sum":1000,"Avg":1,"Min":null,"@averages":[1000,1000]`},
		{`{"N":[1e20,1e-30]}`, `{"N":[-1e20,0]}`, `"Sum":2e-28,"Avg":2.5e-31,"Min":null,"@averages":[2e-28,800]`},
		{
			`{"M":` + long + `}`, `{"M":1}`,
			`"Sum":0,"Avg":null,"Min":0.000001234567890123456789012345678901234567891,"@averages":[0,0],` +
				`"@exact":[null,null,"1234567890123456789012345678901234567891e-45"]`,
		},
	} {
		env, w, tracker := storagetest.NewEnv(t), reduce.NewAggregatesWriter(def), resultTracker{}
		for id := range 400 {
			_, err := w.PutDocument(t.Context(), strconv.Itoa(id), parse(t, []string{test.first, test.second}[id/200]), jsondoc.Value{})
			must(t, err)
		}
		tracker.flush(t, env, w)
		tracker.check(t, env, []string{`{"K":null,"Count":400,` + test.want + `}`})
		env.MustClose(t)
	}
}

func TestAggregates_AllowAKeyNamedLikeTheExactNumbers(t *testing.T) {
	def := reduce.Aggregates{
		Keys: []reduce.Key{{Name: "@exact", Path: "K", WholeArray: true}}, CountField: "Count",
		Fields: []reduce.Aggregate{{Op: reduce.OpMin, Name: "Min", Path: "N"}},
	}
	env, w, tracker := storagetest.NewEnv(t), reduce.NewAggregatesWriter(def), resultTracker{}
	defer env.MustClose(t)
	for id := range 2 {
		_, err := w.PutDocument(t.Context(), strconv.Itoa(id), parse(t, `{"K":["1e0"],"N":5}`), jsondoc.Value{})
		must(t, err)
	}
	tracker.flush(t, env, w)
	tracker.check(t, env, []string{`{"@exact":["1e0"],"Count":2,"Min":5}`})
}
