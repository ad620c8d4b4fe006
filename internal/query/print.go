package query

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/lucene"
)

// String describes the index query in one line, for debugging and tests.
func (l *lookup) String() string {
	var w strings.Builder
	w.WriteString(formatCondition(l.query))
	separator := ", by "
	for _, o := range l.order {
		w.WriteString(separator + formatOrder(o))
		separator = ", then "
	}
	return w.String()
}

// formatRequirements describes the required index, for example "Orders by Total and search(Name)".
func formatRequirements(req *index.Requirements) string {
	collection := req.Collection
	if collection == "" {
		collection = "all documents"
	}
	names := make([]string, 0, len(req.Fields))
	for _, f := range req.Fields {
		name := f.Name()
		if f.Positions {
			name += " with positions"
		}
		if f.Suggestions {
			name += " with suggestions"
		}
		names = append(names, name)
	}
	var keys []string
	for _, k := range req.GroupBy {
		keys = append(keys, k.Name())
	}
	s := collection
	if len(names) > 0 {
		s += " by " + strings.Join(names, " and ")
	}
	if len(keys) > 0 {
		s += " in groups of " + strings.Join(keys, " and ")
	}
	return s
}

// formatCondition formats a condition, fully parenthesized. Users see it in score explanations.
func formatCondition(q inverted.Query) string {
	switch q := q.(type) {
	case inverted.All:
		return "all"
	case inverted.None:
		return "none"
	case inverted.And:
		return formatTerms(q.Terms, " and ", "all")
	case inverted.Or:
		return formatTerms(q.Terms, " or ", "none")
	case inverted.Not:
		return "not " + formatCondition(q.Term)
	case inverted.Equal:
		return q.Field + " = " + string(q.Value.Raw())
	case inverted.Range:
		return formatRange(q)
	case inverted.Exists:
		return q.Field + " exists"
	case inverted.Match:
		return q.Field + [...]string{" begins with ", " ends with ", " contains ", " fits "}[q.Pattern] + strconv.Quote(q.Text)
	case inverted.IDs:
		return "ids " + strings.Join(q.IDs, " ")
	}
	return formatAdvancedCondition(q)
}

func formatAdvancedCondition(q inverted.Query) string {
	switch q := q.(type) {
	case inverted.Search:
		words := " has a word of "
		if q.AllWords {
			words = " has all words of "
		}
		return q.Field + words + strconv.Quote(q.Text)
	case inverted.Proximity:
		return fmt.Sprintf("%s within %d words", formatCondition(q.Search), q.Distance)
	case inverted.Fuzzy:
		return fmt.Sprintf("%s is %v like %q", q.Field, q.Similarity, q.Text)
	case inverted.Intersect:
		return formatTerms(q.Terms, " beside ", "all")
	case inverted.Spatial:
		shape := q.WKT
		if shape == "" {
			shape = fmt.Sprintf("%v around %v %v", q.Radius, q.Latitude, q.Longitude)
		}
		return q.Field + [...]string{" within ", " contains ", " intersects ", " disjoint from "}[q.Relation] + shape +
			[...]string{"", " (km)", " (miles)"}[q.Unit]
	case vectorQuery:
		return q.Field + " is similar to the query"
	case lucene.Word:
		return formatCondition(q.Query)
	case lucene.Phrase:
		return fmt.Sprintf("%s has the phrase %q", q.Field, q.Text)
	case moreLikeThisQuery:
		if q.base == nil {
			return "like a document of the query"
		}
		return "like " + formatCondition(q.base)
	case inverted.Boost:
		return fmt.Sprintf("%v times %s", q.Factor, formatCondition(q.Term))
	}
	return fmt.Sprintf("%T", q)
}

func formatTerms(terms []inverted.Query, separator, empty string) string {
	if len(terms) == 0 {
		return empty
	}
	texts := make([]string, len(terms))
	for i, q := range terms {
		texts[i] = formatCondition(q)
	}
	return "(" + strings.Join(texts, separator) + ")"
}

func formatRange(r inverted.Range) string {
	formatBound := func(v *jsondoc.Value) string {
		if v == nil {
			return "…"
		}
		return string(v.Raw())
	}
	left, right := "[", "]"
	if r.LowExclusive {
		left = "("
	}
	if r.HighExclusive {
		right = ")"
	}
	return r.Field + " in " + left + formatBound(r.Low) + ", " + formatBound(r.High) + right
}

func formatOrder(o inverted.Order) string {
	s := o.Field
	switch o.By {
	case inverted.ByValue:
	case inverted.ByText:
		s += " as string"
	case inverted.ByLong:
		s += " as long"
	case inverted.ByDouble:
		s += " as double"
	case inverted.ByAlphaNumeric:
		s += " as alphaNumeric"
	case inverted.ByScore:
		s = "score"
	case inverted.ByRandom:
		s = "chance " + strconv.Quote(o.Seed)
	case inverted.ByDistance:
		s = fmt.Sprintf("distance of %s from %v %v", o.Field, o.Latitude, o.Longitude)
		if o.RoundTo != 0 {
			s += fmt.Sprintf(" in steps of %v", o.RoundTo)
		}
	case inverted.ByID:
		s = "id"
	case inverted.ByKey:
		s += " as its sorter has it"
	}
	if o.Descending {
		s += " desc"
	}
	return s
}
