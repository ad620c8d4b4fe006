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

// bucket is one value or range of a facet, with the documents or index entries that fall into it.
type bucket struct {
	text string
	docs []document
}

// facetSource is the input of a facet query: documents or index entries, whose fields have the
// alias o.
type facetSource struct {
	from          string
	docs          []document
	fields        []field[document]
	numericFields []string // fields that can be aggregated and divided into ranges
}

// drawFacetQuery draws a query with one or two facets. Its parameters $desc, $most and $few are the
// sets of options that a facet can refer to.
func (s *Shop) drawFacetQuery(t *rapid.T) Query {
	source := facetSource{"from Orders as o", s.orders(), orderFields(), []string{"Freight", "Size"}}
	if len(s.definitions) > 0 && oneIn(t, 2, "static index") {
		d := s.pickDefinition(t)
		source = facetSource{"from index '" + d.Name + "' as o", s.indexEntries(d), d.fields(), d.numericFields()}
	}
	text, matches := source.from, source.docs
	if oneIn(t, 3, "where") {
		c := drawCondition(t, source.fields, 1)
		matches = slices.DeleteFunc(slices.Clone(matches), func(d document) bool { return !c.matches(d) })
		text += " where " + c.text
	}
	q := Query{Size: -1, Want: Want{approximate: true}}
	for i := range rapid.IntRange(1, 2).Draw(t, "facets") {
		clause, result := source.drawFacet(t, matches, i)
		text += [...]string{" select ", ", "}[i] + clause
		q.Want.rows = append(q.Want.rows, row{projection: result, sortKeys: []sortKey{intKey(i)}})
	}
	q.Text = text
	q.Params = `{"desc":{"TermSortMode":"ValueDesc"},"most":{"TermSortMode":"CountDesc","PageSize":2,"IncludeRemainingTerms":true},"few":{"termSortMode":"CountAsc","start":1}}`
	return q
}

// drawFacet draws the i-th facet of a query, and returns its text and its expected result. The
// facet has one bucket for all matches, one for each range of a numeric field, or one for each term
// of a field. The second facet gets the alias Second.
func (source *facetSource) drawFacet(t *rapid.T, matches []document, i int) (text string, result object) {
	var buckets []bucket
	var arguments []string
	name, optionsParam := "@AllResults", ""
	kind := rapid.IntRange(0, 3).Draw(t, "facet")
	switch {
	case len(source.numericFields) > 0 && kind == 0:
		buckets = []bucket{{"@AllResults", matches}}
	case len(source.numericFields) > 0 && kind == 1:
		name = "o." + source.numericFields[0]
		buckets = rangeBuckets(matches, source.numericFields[0])
		for _, b := range buckets {
			arguments = append(arguments, b.text)
		}
	default:
		f := oneOf(t, source.fields, "facet field")
		name = strings.TrimPrefix(f.name, "o.")
		arguments = []string{f.name}
		buckets = termBuckets(matches, f)
		optionsParam = oneOf(t, []string{"", "desc", "most", "few"}, "options")
	}
	aggregatedFields := source.numericFields[:rapid.IntRange(0, len(source.numericFields)).Draw(t, "sums")]
	if len(arguments) == 0 && len(aggregatedFields) == 0 {
		aggregatedFields = source.numericFields[:1]
	}
	for _, path := range aggregatedFields {
		arguments = append(arguments, "sum(o."+path+")", "avg(o."+path+")", "min(o."+path+")", "max(o."+path+")")
	}
	if optionsParam != "" {
		arguments = append(arguments, "$"+optionsParam)
	}
	text = "facet(" + strings.Join(arguments, ", ") + ")"
	if i == 1 {
		text, name = text+" as Second", "Second"
	}
	return text, facetResult(name, buckets, aggregatedFields, optionsParam)
}

// rangeBuckets returns a bucket for each of three ranges. Two conditions joined by "and" may be
// satisfied by different values of one document, whereas the operator "between" needs a single
// value that satisfies both bounds.
func rangeBuckets(matches []document, path string) []bucket {
	low, seven, ten := big.NewRat(1, 10), big.NewRat(7, 1), big.NewRat(10, 1)
	anyNumber := func(d document, predicate func(*big.Rat) bool) bool {
		return slices.ContainsFunc(valuesAt(d.body, path), func(v any) bool { n := toRat(v); return n != nil && predicate(n) })
	}
	ranges := []bucket{
		{text: "o." + path + " < 7"}, {text: "o." + path + " >= 7 and o." + path + " <= 10"}, {text: "o." + path + " between 0.1 and 7"},
	}
	for _, d := range matches {
		for i, inRange := range []bool{
			anyNumber(d, func(n *big.Rat) bool { return n.Cmp(seven) < 0 }),
			anyNumber(d, func(n *big.Rat) bool { return n.Cmp(seven) >= 0 }) && anyNumber(d, func(n *big.Rat) bool { return n.Cmp(ten) <= 0 }),
			anyNumber(d, func(n *big.Rat) bool { return n.Cmp(low) >= 0 && n.Cmp(seven) <= 0 }),
		} {
			if inRange {
				ranges[i].docs = append(ranges[i].docs, d)
			}
		}
	}
	return ranges
}

// termBuckets returns a bucket for each term in field f of the matches, and one for null and
// missing values, sorted by term.
func termBuckets(matches []document, f field[document]) []bucket {
	byTerm := map[string][]document{}
	for _, d := range matches {
		var terms []string
		for _, v := range f.values(d) {
			text, ok := comparableText(v)
			if !ok {
				text = "NULL"
			}
			terms = append(terms, text)
		}
		if len(terms) == 0 {
			terms = []string{"NULL"}
		}
		slices.Sort(terms)
		for _, text := range slices.Compact(terms) {
			byTerm[text] = append(byTerm[text], d)
		}
	}
	var buckets []bucket
	for text, docs := range byTerm {
		buckets = append(buckets, bucket{text, docs})
	}
	slices.SortFunc(buckets, func(a, b bucket) int { return strings.Compare(a.text, b.text) })
	return buckets
}

// facetResult returns the expected result of a facet. It sorts and pages the buckets according to
// the options in the query parameter named optionsParam (see drawFacetQuery), if any. For each
// bucket, it computes the aggregations of each of aggregatedFields.
func facetResult(name string, buckets []bucket, aggregatedFields []string, optionsParam string) object {
	byCount := func(a, b bucket) int { return cmp.Compare(len(a.docs), len(b.docs)) }
	var rest []bucket
	switch optionsParam {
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
		base := object{"Name": nil, "Range": b.text, "Count": jsonInt(len(b.docs)), "Sum": nil, "Min": nil, "Max": nil, "Average": nil}
		if len(aggregatedFields) == 0 {
			values = append(values, base)
		}
		for _, path := range aggregatedFields {
			v := maps.Clone(base)
			aggregateFacet(v, b.docs, path)
			values = append(values, v)
		}
	}
	for _, b := range rest {
		remaining = append(remaining, b.text)
		hits += len(b.docs)
	}
	return object{
		"Name": name, "Values": values, "RemainingTerms": remaining, "RemainingTermsCount": jsonInt(len(rest)),
		"RemainingHits": jsonInt(hits),
	}
}

// aggregateFacet sets Name, Sum, Min, Max and Average in v, the result for one bucket, from the
// numbers at path in docs.
func aggregateFacet(v object, docs []document, path string) {
	var values []*big.Rat
	total := new(big.Rat)
	for _, d := range docs {
		for _, x := range valuesAt(d.body, path) {
			if n := toRat(x); n != nil {
				values = append(values, n)
				total.Add(total, n)
			}
		}
	}
	v["Name"], v["Sum"] = path, toJSONNumber(total)
	if len(values) > 0 {
		v["Min"], v["Max"] = toJSONNumber(slices.MinFunc(values, (*big.Rat).Cmp)), toJSONNumber(slices.MaxFunc(values, (*big.Rat).Cmp))
		f, _ := total.Quo(total, big.NewRat(int64(len(values)), 1)).Float64()
		v["Average"] = json.Number(fmt.Sprint(f))
	}
}

func jsonInt(n int) json.Number { return json.Number(strconv.Itoa(n)) }
