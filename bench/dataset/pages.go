package dataset

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// GeneratePages returns n random shapes of sorted pages. They depend only on the seed, and those with the same
// Index are adjacent. That index has the fields of the equalities, and then the sort keys.
func GeneratePages(n int, seed uint64) []Shape {
	rng := rand.New(rand.NewPCG(seed, 0))
	shapes := make([]Shape, n)
	for i := range shapes {
		shapes[i] = generatePage(rng)
		shapes[i].Name = fmt.Sprintf("%03d", i)
	}
	slices.SortStableFunc(shapes, func(a, b Shape) int { return cmp.Compare(fmt.Sprint(a.Index), fmt.Sprint(b.Index)) })
	return shapes
}

func generatePage(rng *rand.Rand) (s Shape) {
	orders := [][]Key{
		{{OrderedAt, true}},
		{{OrderedAt, true}},
		{{Total, true}, {OrderedAt, true}},
		{{Freight, false}},
		{{PostalCode, false}, {Total, false}},
		{{Country, false}, {OrderedAt, false}},
	}
	s.OrderBy = orders[rng.IntN(len(orders))]
	s.IsKeyset = rng.IntN(4) == 0
	count := 1 + rng.IntN(3)
	if count > 1 && rng.IntN(4) == 0 {
		s.Alternatives = 2
	}
	for _, f := range rng.Perm(int(Product))[:count] {
		s.Where = append(s.Where, generateCondition(rng, Field(f)))
	}
	for f := range Product {
		if slices.Contains(s.Where[s.Alternatives:], Condition{f, Equal, 0}) {
			s.Index = append(s.Index, Key{Field: f})
		}
	}
	for _, key := range s.OrderBy {
		if !s.Index.Has(key.Field) {
			s.Index = append(s.Index, key)
		}
	}
	if s.HasFilter = rng.IntN(6) == 0; s.HasFilter {
		s.Where = append(s.Where, Condition{Product, Equal, 0})
	}
	return s
}

func generateCondition(rng *rand.Rand, f Field) Condition {
	n := f.Cardinality()
	choices := []Condition{{f, Equal, 0}, {f, Equal, 0}, {f, Equal, 0}, {f, NotEqual, 0}, {f, In, max(2, n/10)}}
	switch {
	case f == PostalCode:
		choices = []Condition{{f, StartsWith, 1000}, {f, StartsWith, 10_000}, {f, Greater, 0}}
	case f >= OrderedAt:
		choices = []Condition{{f, Less, 0}, {f, Greater, 0}, {f, Between, n / 4}, {f, Between, n / 50}}
	}
	return choices[rng.IntN(len(choices))]
}

// A Dialect translates conditions into the language of one system.
type Dialect[T any] struct {
	Condition func(c Condition, args []int) T
	And, Or   func(operands []T) T
}

// Conditions translates q.Where. The alternatives become one element.
func (d Dialect[T]) Conditions(q Query) (list []T) {
	for i, c := range q.Where {
		if list = append(list, d.Condition(c, q.Args[i])); i+1 == q.Alternatives {
			list = []T{d.Or(list)}
		}
	}
	return list
}

// Keyset returns the condition that an order follows q.After.
func (d Dialect[T]) Keyset(q Query) T {
	var alternatives, ties []T
	for _, key := range q.OrderBy {
		follows, args := Condition{key.Field, Greater, 0}, []int{q.After[key.Field]}
		if key.Descending {
			follows.Operator = Less
		}
		alternatives = append(alternatives, d.And(append(slices.Clip(ties), d.Condition(follows, args))))
		ties = append(ties, d.Condition(Condition{key.Field, Equal, 0}, args))
	}
	return d.Or(alternatives)
}

// NewTextDialect returns the dialect for a language with infix "and" and "or".
func NewTextDialect(condition func(Condition, []int) string) Dialect[string] {
	return Dialect[string]{
		Condition: condition,
		And:       func(operands []string) string { return "(" + strings.Join(operands, " and ") + ")" },
		Or:        func(operands []string) string { return "(" + strings.Join(operands, " or ") + ")" },
	}
}
