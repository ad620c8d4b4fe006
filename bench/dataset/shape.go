package dataset

import (
	"math/rand/v2"
	"slices"
)

// Shape is a query without the values of its parameters.
type Shape struct {
	Name    string
	Where   []Condition
	Or      bool // an order must meet one of the conditions instead of all
	OrderBy []Key
	Skip    int
	Output  Output
	// Alternatives is the number of leading conditions of which an order must meet only one.
	Alternatives int
	// HasFilter means that no index has the field of the last condition.
	HasFilter bool
	// IsKeyset means that the page follows the last order of another one. All sort keys have one direction.
	IsKeyset bool
	// Index is the best compound index for the shape. It is needed only if that index differs from
	// the default of Indexes.
	Index Index
}

// Shapes returns the queries that the benchmarks measure.
func Shapes() []Shape {
	type where = []Condition
	equal := func(f Field) Condition { return Condition{f, Equal, 0} }
	months := func(n int) Condition { return Condition{OrderedAt, Between, secondsPerYear / 12 * n} }
	asc := func(f Field) Key { return Key{f, false} }
	desc := func(f Field) Key { return Key{f, true} }
	newest := []Key{desc(OrderedAt)}
	return []Shape{
		{Name: "newest", OrderBy: newest},
		NewestOfCompany(),
		{Name: "two-equal", Where: where{equal(Employee), equal(Country)}, OrderBy: newest},
		{Name: "equal-range", Where: where{equal(ShipVia), months(12)}, OrderBy: newest},
		{Name: "range", Where: where{{Total, Less, 0}}, OrderBy: []Key{desc(Total)}},
		{Name: "prefix", Where: where{{PostalCode, StartsWith, 1000}}, OrderBy: []Key{asc(PostalCode)}},
		{Name: "array", Where: where{equal(Product)}, OrderBy: newest},
		{Name: "count", Where: where{equal(ShipVia), months(60)}, Output: Count},
		{Name: "skip", Where: where{equal(ShipVia)}, OrderBy: newest, Skip: 50_000},
		{Name: "facet", Where: where{months(3)}, Output: Facet, Index: Index{asc(OrderedAt), asc(Country), asc(Total)}},
		{Name: "search", Where: where{equal(ShipVia), equal(Comment)}, OrderBy: newest},
		{Name: "stream", OrderBy: []Key{asc(OrderedAt)}, Output: Stream, Index: newest},
		{Name: "sort-keys", Where: where{equal(Employee)}, OrderBy: []Key{asc(Country), desc(Total)}},
		{Name: "not", Where: where{equal(Employee), {ShipVia, NotEqual, 0}}, OrderBy: newest},
		{Name: "in", Where: where{{Company, In, 100}}, OrderBy: newest},
		{Name: "or", Where: where{equal(Company), equal(Employee)}, Or: true, OrderBy: newest},
		{Name: "load", Where: where{equal(Employee)}, OrderBy: newest, Output: Projection},
		{Name: "computed", Where: where{equal(Employee)}, OrderBy: newest, Output: Computed},
	}
}

// NewestOfCompany returns the shape that finds the newest orders of a company.
func NewestOfCompany() Shape {
	return Shape{Name: "equal", Where: []Condition{{Company, Equal, 0}}, OrderBy: []Key{{OrderedAt, true}}}
}

// Condition compares a field with the parameters of a query.
type Condition struct {
	Field    Field
	Operator Operator
	// Width is the number of values that Between, StartsWith and In accept. For StartsWith, it is
	// a power of ten.
	Width int
}

// Operator is the comparison of a Condition. Product and Comment support only Equal.
type Operator int

// The operators. Between and StartsWith both have two arguments: the first and the last value that
// they accept.
const (
	Equal Operator = iota // for Product and Comment: any line or word is equal
	NotEqual
	Less
	Between
	StartsWith
	In
	Greater
)

// Prefix returns the string that a StartsWith condition with the given arguments looks for.
func (c Condition) Prefix(args []int) string {
	prefix := c.Field.Format(args[0])
	for width := c.Width; width > 1; width /= 10 {
		prefix = prefix[:len(prefix)-1]
	}
	return prefix
}

// Output selects the result of a query.
type Output int

// The outputs. Row has the names of their properties.
const (
	Page       Output = iota // whole orders
	Projection               // a page with Number, and CompanyName from the company's document
	Computed                 // a page with Number, Revision, the Sum of Total and Freight, and Place: Country-PostalCode
	Stream                   // whole orders, too many for one response
	Count                    // the number of matches
	Facet                    // for each Country, the Count of matches and the Sum of their Total
)

// Limit returns the maximum number of orders that the query returns.
func (s *Shape) Limit() int {
	switch s.Output {
	case Page, Projection, Computed:
		return 25
	case Stream:
		return 100_000
	default:
		return 0
	}
}

// Key is a field of a sort order or of an index.
type Key struct {
	Field      Field
	Descending bool
}

// Index is the list of keys of a compound index.
type Index []Key

// Has reports whether f is a key of the index.
func (x Index) Has(f Field) bool {
	return slices.ContainsFunc(x, func(k Key) bool { return k.Field == f })
}

// Indexes returns the best compound indexes for the shape: one index, or with Or one for each
// condition. By default, an index has the fields of the equalities, then the sort keys, and then
// the fields of the other conditions.
func (s *Shape) Indexes() []Index {
	if s.Index != nil {
		return []Index{s.Index}
	}
	if !s.Or {
		return []Index{s.indexFor(s.Where...)}
	}
	var indexes []Index
	for _, c := range s.Where {
		indexes = append(indexes, s.indexFor(c))
	}
	return indexes
}

func (s *Shape) indexFor(conditions ...Condition) Index {
	var index Index
	for _, c := range conditions {
		if c.Operator == Equal {
			index = append(index, Key{Field: c.Field})
		}
	}
	index = append(index, s.OrderBy...)
	for _, c := range conditions {
		if !index.Has(c.Field) {
			// Dates descend as in the indexes for the newest orders, so that shapes share an index.
			index = append(index, Key{c.Field, c.Field == OrderedAt})
		}
	}
	return index
}

// AllIndexes returns the indexes of all shapes, without duplicates.
func AllIndexes() []Index {
	var all []Index
	for _, shape := range Shapes() {
		for _, index := range shape.Indexes() {
			if !slices.ContainsFunc(all, func(other Index) bool { return slices.Equal(index, other) }) {
				all = append(all, index)
			}
		}
	}
	return all
}

// Query is a shape with the values of its parameters.
type Query struct {
	*Shape
	Args     [][]int      // for each condition
	After    singleValues // for IsKeyset
	NonStale bool         // the result must include all completed writes
}

// NewQuery returns a query with random parameters.
func (s *Shape) NewQuery(rng *rand.Rand) Query {
	q := Query{Shape: s}
	for _, c := range s.Where {
		q.Args = append(q.Args, c.newArgs(rng))
	}
	if s.IsKeyset {
		q.After = NewOrder(int(rng.Int32()), 0).Values
	}
	return q
}

func (c Condition) newArgs(rng *rand.Rand) []int {
	n := c.Field.Cardinality()
	switch c.Operator {
	case Less, Greater: // the value of a random order, so that half of the orders match on average
		return []int{NewOrder(int(rng.Int32()), 0).Values[c.Field]}
	case Between:
		first := rng.IntN(n - c.Width + 1)
		return []int{first, first + c.Width - 1}
	case StartsWith:
		first := rng.IntN(n/c.Width) * c.Width
		return []int{first, first + c.Width - 1}
	case In: // one value from each of Width equal ranges, so that the values are distinct
		args := make([]int, c.Width)
		for i := range args {
			args[i] = i*(n/c.Width) + rng.IntN(n/c.Width)
		}
		return args
	default:
		return []int{rng.IntN(n)}
	}
}

// Values returns arguments of c as documents hold them.
func (c Condition) Values(args []int) []any {
	values := make([]any, len(args))
	for k, v := range args {
		values[k] = c.Field.Value(v)
	}
	return values
}
