package shoptest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"

	"pgregory.net/rapid"
)

// aggregatedFields lists the fields that queries aggregate. text is the field as written in the
// query. path is relative to an order, or to one of its lines if perLine is true.
var aggregatedFields = []struct {
	text, path string
	perLine    bool
}{{"o.Freight", "Freight", false}, {"o.Lines[].N", "N", true}, {"o.ShipTo.City", "ShipTo.City", false}}

// aggregate is a call of sum, avg, min or max on one of aggregatedFields.
type aggregate struct {
	function string
	field    int
}

// drawAggregates draws either sums alone or all functions, which use different kinds of index.
func drawAggregates(t *rapid.T) []aggregate {
	sums := []aggregate{{"sum", 0}, {"sum", 1}}
	if oneIn(t, 2, "only sums") {
		return sums
	}
	return append(sums, []aggregate{{"avg", 0}, {"avg", 1}, {"min", 0}, {"max", 0}, {"max", 1}, {"min", 2}, {"max", 2}}...)
}

func (a aggregate) text() string { return a.function + "(" + aggregatedFields[a.field].text + ")" }

func (a aggregate) alias() string { return a.function + strconv.Itoa(a.field) }

func (a aggregate) eval(g group) any {
	sum, count := new(big.Rat), int64(0)
	var ordered []any
	for _, v := range g.values[a.field] {
		_, isString := v.(string)
		if n := toRat(v); n != nil {
			sum.Add(sum, n)
			count++
		} else if !isString {
			continue
		}
		ordered = append(ordered, v)
	}
	slices.SortFunc(ordered, func(x, y any) int {
		return cmp.Or(defaultSortKey([]any{x}).compare(defaultSortKey([]any{y})), cmp.Compare(fmt.Sprint(x), fmt.Sprint(y)))
	})
	switch {
	case a.function == "sum":
		return toJSONNumber(sum)
	case a.function == "avg" && count > 0:
		average, _ := sum.Quo(sum, big.NewRat(count, 1)).Float64()
		return json.Number(strconv.FormatFloat(average, 'f', -1, 64))
	case a.function == "min" && len(ordered) > 0:
		return ordered[0]
	case a.function == "max" && len(ordered) > 0:
		return ordered[len(ordered)-1]
	}
	return nil
}

// aggregateColumns returns a select list with a count and the aggregates.
func aggregateColumns(aggregates []aggregate) string {
	text := []byte("count() as N")
	for _, a := range aggregates {
		text = fmt.Appendf(text, ", %s as %s", a.text(), a.alias())
	}
	return string(text)
}

// evalAggregates returns the result of aggregateColumns for a group.
func evalAggregates(aggregates []aggregate, g group) object {
	result := object{"N": json.Number(strconv.Itoa(g.count))}
	for _, a := range aggregates {
		result[a.alias()] = a.eval(g)
	}
	return result
}

// drawTotalsQuery draws a query with aggregates but without group by.
func (s *Shop) drawTotalsQuery(t *rapid.T) Query {
	text, matches := "from Orders as o", s.orders()
	for _, clause := range []string{"where", "filter"} {
		if oneIn(t, 2, clause) {
			c := drawCondition(t, orderFields(), 1)
			matches = slices.DeleteFunc(matches, func(d document) bool { return !c.matches(d) })
			text += " " + clause + " " + c.text
		}
	}
	var selected []aggregate
	if !oneIn(t, 3, "only a count") {
		selected = drawAggregates(t)
	}
	all := group{values: make([][]any, len(aggregatedFields))}
	if len(matches) > 0 {
		all = groupOrders(matches, nil)[0]
	}
	q := Query{Text: text + " select " + aggregateColumns(selected)}
	q.drawPage(t)
	q.Want.rows = []row{{projection: evalAggregates(selected, all)}}
	return q
}
