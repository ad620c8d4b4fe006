package shoptest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"
)

// bucket is one value or range of a facet, with the orders that fall into it.
type bucket struct {
	text   string
	orders []document
}

// facetSource is the input of a facet query: documents or index entries, whose fields have the
// alias o.
type facetSource struct {
	from    string
	rows    []document
	fields  []field[document]
	numbers []string // fields that can be aggregated and divided into ranges
}

// drawFacetQuery draws a query with one or two facets.
func (s *Shop) drawFacetQuery(t *rapid.T) Query {
	from := facetSource{"from Orders as o", s.orders(), orderFields(), []string{"Freight", "Size"}}
	if len(s.definitions) > 0 && chance(t, 2, "static index") {
		d := s.pickDefinition(t)
		from = facetSource{"from index '" + d.Name + "' as o", s.indexEntries(d), d.fields(), d.numericFields()}
	}
	text, found := from.from, from.rows
	if chance(t, 3, "where") {
		c := drawCondition(t, from.fields, 1)
		found = slices.DeleteFunc(slices.Clone(found), func(d document) bool { return !c.matches(d) })
		text += " where " + c.text
	}
	q := Query{Size: -1, Want: Want{approximate: true}}
	for i := range rapid.IntRange(1, 2).Draw(t, "facets") {
		clause, result := from.drawFacet(t, found, i)
		text += [...]string{" select ", ", "}[i] + clause
		q.Want.rows = append(q.Want.rows, row{projection: result, sortKeys: []sortKey{intKey(i)}})
	}
	q.Text, q.Params = text, `{"desc":{"TermSortMode":"ValueDesc"},"most":{"TermSortMode":"CountDesc","PageSize":2,"IncludeRemainingTerms":true},"few":{"termSortMode":"CountAsc","start":1}}`
	return q
}

func (from *facetSource) drawFacet(t *rapid.T, found []document, i int) (text string, result object) {
	var buckets []bucket
	var arguments []string
	name, mode := "@AllResults", ""
	kind := rapid.IntRange(0, 3).Draw(t, "facet")
	switch {
	case len(from.numbers) > 0 && kind == 0:
		buckets = []bucket{{"@AllResults", found}}
	case len(from.numbers) > 0 && kind == 1:
		name = "o." + from.numbers[0]
		buckets = rangeBuckets(found, from.numbers[0])
		for _, b := range buckets {
			arguments = append(arguments, b.text)
		}
	default:
		f := oneOf(t, from.fields, "facet field")
		name = strings.TrimPrefix(f.name, "o.")
		arguments = []string{f.name}
		buckets = termBuckets(found, f)
		mode = oneOf(t, []string{"", "desc", "most", "few"}, "options")
	}
	sums := from.numbers[:rapid.IntRange(0, len(from.numbers)).Draw(t, "sums")]
	if len(arguments) == 0 && len(sums) == 0 {
		sums = from.numbers[:1]
	}
	for _, path := range sums {
		arguments = append(arguments, "sum(o."+path+")", "avg(o."+path+")", "min(o."+path+")", "max(o."+path+")")
	}
	if mode != "" {
		arguments = append(arguments, "$"+mode)
	}
	text = "facet(" + strings.Join(arguments, ", ") + ")"
	if i == 1 {
		text, name = text+" as Second", "Second"
	}
	return text, facetResult(name, buckets, sums, mode)
}

// rangeBuckets returns a bucket for each of three ranges. Two conditions joined by "and" may be
// satisfied by different values of one row, whereas between needs a single value that satisfies
// both bounds.
func rangeBuckets(found []document, path string) []bucket {
	low, seven, ten := big.NewRat(1, 10), big.NewRat(7, 1), big.NewRat(10, 1)
	some := func(d document, holds func(*big.Rat) bool) bool {
		return slices.ContainsFunc(valuesAt(d.body, path), func(v any) bool { n := numberOf(v); return n != nil && holds(n) })
	}
	ranges := []bucket{
		{text: "o." + path + " < 7"}, {text: "o." + path + " >= 7 and o." + path + " <= 10"}, {text: "o." + path + " between 0.1 and 7"},
	}
	for _, d := range found {
		for i, in := range []bool{
			some(d, func(n *big.Rat) bool { return n.Cmp(seven) < 0 }),
			some(d, func(n *big.Rat) bool { return n.Cmp(seven) >= 0 }) && some(d, func(n *big.Rat) bool { return n.Cmp(ten) <= 0 }),
			some(d, func(n *big.Rat) bool { return n.Cmp(low) >= 0 && n.Cmp(seven) <= 0 }),
		} {
			if in {
				ranges[i].orders = append(ranges[i].orders, d)
			}
		}
	}
	return ranges
}

// termBuckets returns a bucket for each term that the orders have in field f, and one for null and
// missing values, sorted by term.
func termBuckets(found []document, f field[document]) []bucket {
	by := map[string][]document{}
	for _, d := range found {
		var in []string
		for _, v := range f.values(d) {
			text, ok := textOf(v)
			if !ok {
				text = "NULL"
			}
			in = append(in, text)
		}
		if len(in) == 0 {
			in = []string{"NULL"}
		}
		slices.Sort(in)
		for _, text := range slices.Compact(in) {
			by[text] = append(by[text], d)
		}
	}
	var all []bucket
	for text, orders := range by {
		all = append(all, bucket{text, orders})
	}
	slices.SortFunc(all, func(a, b bucket) int { return strings.Compare(a.text, b.text) })
	return all
}

// facetResult returns the expected result of a facet. It sorts and pages the buckets according to
// the options named by mode, and computes the aggregations.
func facetResult(name string, buckets []bucket, sums []string, mode string) object {
	byCount := func(a, b bucket) int { return cmp.Compare(len(a.orders), len(b.orders)) }
	var rest []bucket
	switch mode {
	case "desc":
		slices.Reverse(buckets)
	case "most":
		slices.SortStableFunc(buckets, func(a, b bucket) int { return -byCount(a, b) })
		rest = buckets[min(2, len(buckets)):]
		buckets = buckets[:min(2, len(buckets))]
	case "few":
		slices.SortStableFunc(buckets, byCount)
		buckets = buckets[min(1, len(buckets)):]
	}
	values, remaining, hits := []any{}, []any{}, 0
	for _, b := range buckets {
		base := object{"Name": nil, "Range": b.text, "Count": jsonInt(len(b.orders)), "Sum": nil, "Min": nil, "Max": nil, "Average": nil}
		if len(sums) == 0 {
			values = append(values, base)
		}
		for _, path := range sums {
			v := maps.Clone(base)
			aggregate(v, b.orders, path)
			values = append(values, v)
		}
	}
	for _, b := range rest {
		remaining = append(remaining, b.text)
		hits += len(b.orders)
	}
	return object{
		"Name": name, "Values": values, "RemainingTerms": remaining, "RemainingTermsCount": jsonInt(len(rest)),
		"RemainingHits": jsonInt(hits),
	}
}

func aggregate(v object, orders []document, path string) {
	var all []*big.Rat
	total := new(big.Rat)
	for _, d := range orders {
		for _, x := range valuesAt(d.body, path) {
			if n := numberOf(x); n != nil {
				all = append(all, n)
				total.Add(total, n)
			}
		}
	}
	v["Name"], v["Sum"] = path, number(total)
	if len(all) > 0 {
		v["Min"], v["Max"] = number(slices.MinFunc(all, (*big.Rat).Cmp)), number(slices.MaxFunc(all, (*big.Rat).Cmp))
		f, _ := total.Quo(total, big.NewRat(int64(len(all)), 1)).Float64()
		v["Average"] = json.Number(fmt.Sprint(f))
	}
}

func jsonInt(n int) json.Number { return json.Number(strconv.Itoa(n)) }
