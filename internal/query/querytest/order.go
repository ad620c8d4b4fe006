package querytest

import (
	"cmp"
	"math"
	"math/big"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// orderings is the order by clause of a query, most significant ordering first.
type orders []ordering

type ordering struct {
	path string // empty to sort by ID
	as   rql.OrderType
	desc bool
}

func ordersOf(q *rql.Query) orders {
	var all orders
	for _, item := range q.OrderBy {
		o := ordering{as: item.As, desc: item.Desc}
		if path, ok := item.By.(*rql.Path); ok {
			o.path = strings.TrimPrefix(path.Text(), q.From.Alias+".")
		}
		all = append(all, o)
	}
	return all
}

func (all orders) compare(a, b row) int {
	for _, o := range all {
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

// compare compares two rows in ascending order. Rows without a value sort first.
func (o ordering) compare(a, b row) int {
	if o.path == "" {
		return strings.Compare(a.id, b.id)
	}
	if &a.doc[0] == &b.doc[0] {
		return 0
	}
	if o.as == rql.OrderLong || o.as == rql.OrderDouble {
		return compareNumbers(o.number(a), o.number(b))
	}
	textA, okA := o.text(a)
	textB, okB := o.text(b)
	switch {
	case okA != okB && okB:
		return -1
	case okA != okB:
		return 1
	case o.as == rql.OrderUnstated:
		return cmp.Or(compareKinds(o.firstNumber(a), o.firstNumber(b)), strings.Compare(textA, textB))
	case o.as == rql.OrderAlphaNumeric:
		return compareAlphaNumeric(textA, textB)
	}
	return strings.Compare(textA, textB)
}

// text returns the first value of the field that has a string form.
func (o ordering) text(r row) (text string, ok bool) {
	r.doc.Root().Walk(o.path, func(v jsondoc.Value) bool {
		text, ok = condition.Text(v)
		return !ok
	})
	return text, ok
}

// firstValueAsNumber returns the first value of the field that has a string form, or nil if that
// value is not a number.
func (o ordering) firstNumber(r row) (n *big.Float) {
	r.doc.Root().Walk(o.path, func(v jsondoc.Value) bool {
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

// firstNumericValue returns the first number of the field, or nil.
func (o ordering) number(r row) (n *big.Float) {
	r.doc.Root().Walk(o.path, func(v jsondoc.Value) bool {
		if i, ok := v.Int64(); ok {
			n = new(big.Float).SetInt64(i)
		} else if f, ok := v.Float64(); ok && o.as == rql.OrderLong {
			n = big.NewFloat(math.Trunc(f))
		} else if ok {
			n = big.NewFloat(f)
		}
		return n == nil
	})
	return n
}

// compareNumbersFirst compares two optional numbers. A number sorts before nil.
func compareKinds(a, b *big.Float) int {
	if a == nil || b == nil {
		return -compareNumbers(a, b)
	}
	return a.Cmp(b)
}

// compareNumbers compares two optional numbers. nil sorts before a number.
func compareNumbers(a, b *big.Float) int {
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

var pieces = regexp.MustCompile(`[0-9]+|[^0-9]`)

// compareAlphaNumeric compares a and b character by character, except that runs of digits compare
// as numbers.
func compareAlphaNumeric(a, b string) int {
	as, bs := pieces.FindAllString(a, -1), pieces.FindAllString(b, -1)
	for i := range min(len(as), len(bs)) {
		c := strings.Compare(as[i], bs[i])
		x, isX := new(big.Int).SetString(as[i], 10)
		y, isY := new(big.Int).SetString(bs[i], 10)
		if isX && isY {
			c = x.Cmp(y)
		}
		if c != 0 {
			return c
		}
	}
	return cmp.Compare(len(as), len(bs))
}
