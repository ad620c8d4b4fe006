package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// allResultsFacet is the name by which clients know a facet with neither a field nor ranges. Such a
// facet has one value, which covers all matches and has the same name.
const allResultsFacet = "@AllResults"

// facet counts the matches by the values of a field, or by ranges.
type facet struct {
	name             string
	field            string // empty for a range facet, and for a facet over all matches
	ranges           []facetRange
	aggregatedFields []string // the fields whose numbers are aggregated
	aggregations     []facetAggregation

	order            string // ValueAsc, ValueDesc, CountAsc or CountDesc
	valuesOffset     int
	valuesMax        int
	includeRemaining bool // list the values that valuesMax has cut off
}

// facetRange is one of the ranges of a facet.
type facetRange struct {
	text  string // the range as RQL, with parameter values substituted
	query inverted.Query
}

// facetAggregation describes the aggregates of one numeric field that are reported for each facet
// value. Functions with the same field and result name share one facetAggregation.
type facetAggregation struct {
	// name is the alias or the field name. It is empty in the placeholder that facet.finish adds.
	name                                   string
	fieldIndex                             int  // index into facet.aggregatedFields
	wantSum, wantMin, wantMax, wantAverage bool // the aggregates to report
}

// translateFacet translates facet(…) into one facet or, if it names a setup document (a stored list
// of facet definitions), into all the facets of that document.
func (t *translator) translateFacet(f *rql.Facet, alias string) []summary {
	if f.Setup != nil {
		return t.facetsFromSetup(f)
	}
	var o options
	if f.Options != nil {
		o = t.evalOptions(f.Options)
	}
	result := t.newFacet(o, f.Pos)
	for _, c := range f.Ranges {
		result.ranges = append(result.ranges, facetRange{text: t.formatFacetRange(c), query: t.translateCondition(c)})
		if result.name == "" {
			result.name = rangeField(c)
		}
	}
	if f.Field != nil {
		result.field, result.name = t.indexField(f.Field, index.Plain), t.writtenName(f.Field)
	}
	for _, a := range f.Aggregations {
		name := a.Alias
		if name == "" && t.requirements != nil {
			name = t.writtenName(a.Path)
		}
		result.addAggregation(a.Func, t.indexField(a.Path, index.Plain), name)
	}
	if t.err == nil {
		t.lintFacet(f)
	}
	result.finish(alias)
	return []summary{result}
}

func (t *translator) newFacet(o options, at rql.Pos) *facet {
	f := &facet{
		order: o.text("TermSortMode", "ValueAsc"), valuesOffset: o.integer("Start", 0),
		valuesMax: o.integer("PageSize", allRows), includeRemaining: o.boolean("IncludeRemainingTerms"),
	}
	if !slices.Contains([]string{"ValueAsc", "ValueDesc", "CountAsc", "CountDesc"}, f.order) {
		t.reject(at, fmt.Sprintf("TermSortMode is %q", f.order), "it can be ValueAsc, ValueDesc, CountAsc or CountDesc")
	}
	return f
}

// addAggregation requests an aggregate function over a numeric field, reported under name.
func (f *facet) addAggregation(function, field, name string) {
	if name == "" {
		name = field
	}
	fieldIndex := slices.Index(f.aggregatedFields, field)
	if fieldIndex < 0 {
		fieldIndex = len(f.aggregatedFields)
		f.aggregatedFields = append(f.aggregatedFields, field)
	}
	i := slices.IndexFunc(f.aggregations, func(v facetAggregation) bool { return v.name == name && v.fieldIndex == fieldIndex })
	if i < 0 {
		i = len(f.aggregations)
		f.aggregations = append(f.aggregations, facetAggregation{name: name, fieldIndex: fieldIndex})
	}
	v := &f.aggregations[i]
	switch function {
	case "sum":
		v.wantSum = true
	case "min":
		v.wantMin = true
	case "max":
		v.wantMax = true
	case "avg":
		v.wantAverage = true
	}
}

// finish sets the final name of the facet. If the facet has no aggregations, finish adds an empty
// one, so that each value is still reported with its count.
func (f *facet) finish(alias string) {
	switch {
	case alias != "":
		f.name = alias
	case f.name == "":
		f.name = allResultsFacet
	}
	if len(f.aggregations) == 0 {
		f.aggregations = []facetAggregation{{}}
	}
}

// rangeField returns the field that a range condition applies to.
func rangeField(c rql.Condition) string {
	switch c := c.(type) {
	case *rql.And:
		return rangeField(c.Terms[0])
	case *rql.Compare:
		return rql.FormatValue(c.Left)
	case *rql.Between:
		return rql.FormatValue(c.Operand)
	}
	return ""
}

// formatFacetRange formats a range condition with its parameters replaced by their values.
func (t *translator) formatFacetRange(c rql.Condition) string {
	substitute := func(v rql.Value) rql.Value {
		if _, ok := v.(*rql.Param); !ok {
			return v
		}
		value := t.evalValue(v)
		if value.Kind() == jsondoc.String {
			return &rql.NumberLit{Text: value.Str()} // a NumberLit is printed verbatim, without quotes
		}
		return &rql.NumberLit{Text: string(value.Raw())}
	}
	switch c := c.(type) {
	case *rql.And:
		texts := make([]string, len(c.Terms))
		for i, term := range c.Terms {
			texts[i] = t.formatFacetRange(term)
		}
		return strings.Join(texts, " and ")
	case *rql.Compare:
		return rql.FormatCondition(&rql.Compare{Left: c.Left, Op: c.Op, Right: substitute(c.Right)})
	case *rql.Between:
		return rql.FormatCondition(&rql.Between{Operand: c.Operand, Low: substitute(c.Low), High: substitute(c.High)})
	}
	return rql.FormatCondition(c)
}
