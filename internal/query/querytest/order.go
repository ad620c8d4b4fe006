package querytest

import (
	"cmp"
	"math"
	"math/big"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// orderings is the order by clause of a query, most significant ordering first.
type orderings []ordering

type ordering struct {
	path     fieldpath.Path // empty to sort by ID
	sortType rql.OrderType
	desc     bool
	// A date and its midnight are equal, so a later ordering must decide between them.
	sortsMidnightAsDate bool
}

func newOrderings(q *rql.Query) orderings {
	var list orderings
	for i, item := range q.OrderBy {
		o := ordering{sortType: item.As, desc: item.Desc}
		o.sortsMidnightAsDate = i < len(q.OrderBy)-1 && item.As != rql.OrderAlphaNumeric
		if path, ok := item.By.(*rql.Path); ok {
			o.path = fieldpath.Parse(strings.TrimPrefix(path.Text(), q.From.Alias+"."))
		}
		list = append(list, o)
	}
	return list
}

func (list orderings) compare(a, b row) int {
	for _, o := range list {
		c := o.compare(a, b)
		if o.desc {
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return 0
}

// compare compares two rows in ascending order. Rows without a value sort first. In the default
// order, numbers sort by value and before all other values, which sort by their text. Two rows that
// share the memory of one document are equal without further work.
func (o ordering) compare(a, b row) int {
	if o.path == nil {
		return strings.Compare(a.id, b.id)
	}
	if &a.doc[0] == &b.doc[0] {
		return 0
	}
	if o.sortType == rql.OrderLong || o.sortType == rql.OrderDouble {
		return compareNilFirst(o.firstNumber(a), o.firstNumber(b))
	}
	textA, okA := o.text(a)
	textB, okB := o.text(b)
	switch {
	case okA != okB && okB:
		return -1
	case okA != okB:
		return 1
	case o.sortType == rql.OrderDefault:
		return cmp.Or(compareNilLast(o.textValueAsNumber(a), o.textValueAsNumber(b)), strings.Compare(textA, textB))
	case o.sortType == rql.OrderAlphaNumeric:
		return compareAlphaNumeric(textA, textB)
	}
	return strings.Compare(textA, textB)
}

// text returns the text by which r is sorted: the text of the first value at o.path for which
// condition.Text returns one. Null and arrays have none.
func (o ordering) text(r row) (text string, ok bool) {
	o.path.Walk(r.doc.Root(), func(v jsondoc.Value) bool {
		text, ok = condition.Text(v)
		return !ok
	})
	if o.sortsMidnightAsDate && len(text) == len("2006-01-02t00:00:00.0000000z") {
		text = strings.TrimSuffix(text, "t00:00:00.0000000z")
	}
	return text, ok
}

// textValueAsNumber finds the same value as ordering.text, and returns it if it is a number.
// Otherwise it returns nil, even if a later value at o.path is a number.
func (o ordering) textValueAsNumber(r row) (n *big.Float) {
	o.path.Walk(r.doc.Root(), func(v jsondoc.Value) bool {
		if i, ok := v.Int64(); ok {
			n = new(big.Float).SetInt64(i)
		} else if f, ok := v.Float64(); ok {
			n = big.NewFloat(f)
		}
		_, ok := condition.Text(v)
		return !ok
	})
	return n
}

// firstNumber returns the first number at o.path, skipping values of other types, or nil if there
// is none. For the sort type long, it drops the fraction.
func (o ordering) firstNumber(r row) (n *big.Float) {
	o.path.Walk(r.doc.Root(), func(v jsondoc.Value) bool {
		if i, ok := v.Int64(); ok {
			n = new(big.Float).SetInt64(i)
		} else if f, ok := v.Float64(); ok && o.sortType == rql.OrderLong {
			n = big.NewFloat(math.Trunc(f))
		} else if ok {
			n = big.NewFloat(f)
		}
		return n == nil
	})
	return n
}

// compareNilLast compares two optional numbers. A number sorts before nil.
func compareNilLast(a, b *big.Float) int {
	if a == nil || b == nil {
		return -compareNilFirst(a, b)
	}
	return a.Cmp(b)
}

// compareNilFirst compares two optional numbers. nil sorts before a number.
func compareNilFirst(a, b *big.Float) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return a.Cmp(b)
}

var tokenPattern = regexp.MustCompile(`[0-9]+|[^0-9]`)

// compareAlphaNumeric compares a and b character by character, except that runs of digits compare
// as numbers.
func compareAlphaNumeric(a, b string) int {
	aTokens, bTokens := tokenPattern.FindAllString(a, -1), tokenPattern.FindAllString(b, -1)
	for i := range min(len(aTokens), len(bTokens)) {
		c := strings.Compare(aTokens[i], bTokens[i])
		x, aIsNumber := new(big.Int).SetString(aTokens[i], 10)
		y, bIsNumber := new(big.Int).SetString(bTokens[i], 10)
		if aIsNumber && bIsNumber {
			c = x.Cmp(y)
		}
		if c != 0 {
			return c
		}
	}
	return cmp.Compare(len(aTokens), len(bTokens))
}
