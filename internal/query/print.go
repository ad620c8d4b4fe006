package query

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// String describes the index query in one line, for debugging and tests.
func (l *lookup) String() string {
	var w strings.Builder
	w.WriteString(conditionText(l.query))
	between := ", by "
	for _, o := range l.order {
		w.WriteString(between + orderText(o))
		between = ", then "
	}
	return w.String()
}

// formatRequirements describes the required index, for example "Orders by Total and search(Name)".
func needText(n *index.Need) string {
	collection := n.Collection
	if collection == "" {
		collection = "all documents"
	}
	names := make([]string, 0, len(n.Fields))
	for _, f := range n.Fields {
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
	for _, k := range n.GroupBy {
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

// formatCondition formats a condition, fully parenthesized.
func conditionText(q inverted.Query) string {
	switch q := q.(type) {
	case inverted.All:
		return "all"
	case inverted.None:
		return "none"
	case inverted.And:
		return termsText(q.Terms, " and ", "all")
	case inverted.Or:
		return termsText(q.Terms, " or ", "none")
	case inverted.Not:
		return "not " + conditionText(q.Term)
	case inverted.Equal:
		return q.Field + " = " + string(q.Value.Raw())
	case inverted.Range:
		return rangeText(q)
	case inverted.Exists:
		return q.Field + " exists"
	case inverted.Match:
		return q.Field + [...]string{" begins with ", " ends with ", " contains ", " fits "}[q.Pattern] + strconv.Quote(q.Text)
	case inverted.IDs:
		return "ids " + strings.Join(q.IDs, " ")
	}
	return scoredText(q)
}

func scoredText(q inverted.Query) string {
	switch q := q.(type) {
	case inverted.Search:
		words := " has a word of "
		if q.Every {
			words = " has all words of "
		}
		return q.Field + words + strconv.Quote(q.Text)
	case inverted.Near:
		return fmt.Sprintf("%s within %d words", conditionText(q.Search), q.Distance)
	case inverted.Similar:
		return fmt.Sprintf("%s is %v like %q", q.Field, q.Similarity, q.Text)
	case inverted.Intersect:
		return termsText(q.Terms, " beside ", "all")
	case inverted.Spatial:
		shape := q.WKT
		if shape == "" {
			shape = fmt.Sprintf("%v around %v %v", q.Radius, q.Latitude, q.Longitude)
		}
		return q.Field + [...]string{" within ", " contains ", " intersects ", " disjoint from "}[q.Relation] + shape + [...]string{"", " (km)", " (miles)"}[q.Unit]
	case phrase:
		return fmt.Sprintf("%s has the phrase %q", q.field, q.text)
	case moreLike:
		if q.base == nil {
			return "like a document of the query"
		}
		return "like " + conditionText(q.base)
	case inverted.Boost:
		return fmt.Sprintf("%v times %s", q.Factor, conditionText(q.Term))
	}
	return fmt.Sprintf("%T", q)
}

func termsText(terms []inverted.Query, between, nothing string) string {
	if len(terms) == 0 {
		return nothing
	}
	texts := make([]string, len(terms))
	for i, q := range terms {
		texts[i] = conditionText(q)
	}
	return "(" + strings.Join(texts, between) + ")"
}

func rangeText(r inverted.Range) string {
	end := func(v *jsondoc.Value) string {
		if v == nil {
			return "…"
		}
		return string(v.Raw())
	}
	left, right := "[", "]"
	if r.LowOpen {
		left = "("
	}
	if r.HighOpen {
		right = ")"
	}
	return r.Field + " in " + left + end(r.Low) + ", " + end(r.High) + right
}

func orderText(o inverted.Order) string {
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
