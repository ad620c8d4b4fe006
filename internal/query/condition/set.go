package condition

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Member is a condition that has been prepared for use in a Set. It is immutable.
type Member struct {
	condition *Condition
	clauses   []clause // a document that satisfies the condition satisfies all of them
}

// clause is a necessary condition. A document satisfies it if it passes any of the tests.
type clause []fieldTest

// fieldTest requires a field to have one of the values or, if values is nil, a value on one side of
// a bound. The bound counts as inclusive, which is sufficient for a necessary condition.
type fieldTest struct {
	field  field
	values *valueSet
	bound  jsondoc.Value
	sign   int // 1 for a lower bound, and -1 for an upper bound
}

// NewMember compiles c like New. It rejects calls of declared functions, so that evaluating a
// Member cannot fail. All operands must be of type *binding.Field.
func NewMember(c rql.Condition, scope Scope) (*Member, error) {
	scope.AllowsCalls = false
	compiled, err := New(c, scope)
	if err != nil {
		return nil, err
	}
	b := builder{scope: scope}
	return &Member{condition: compiled, clauses: b.clauses(c)}, nil
}

// clauses returns necessary conditions for c, which must be valid. There may be none.
func (b *builder) clauses(c rql.Condition) []clause {
	switch c := c.(type) {
	case *rql.And:
		var all []clause
		for _, term := range c.Terms {
			all = append(all, b.clauses(term)...)
		}
		return all
	case *rql.Or:
		var union clause
		for _, term := range c.Terms {
			termClauses := b.clauses(term)
			if len(termClauses) == 0 {
				return nil
			}
			union = append(union, termClauses[0]...)
		}
		return []clause{union}
	case *rql.Exact:
		inner := builder{scope: b.scope, exact: true}
		return inner.clauses(c.Term)
	case *rql.In:
		if c.All {
			return nil
		}
		var list []jsondoc.Value
		for _, v := range c.List {
			list = appendFlattened(list, b.value(v))
		}
		return equalityClauses(b.operand(c.Operand), list...)
	case *rql.Between:
		f := b.operand(c.Operand)
		return rangeClauses(f, &valueRange{
			low:  b.bound(b.value(c.Low), c.Low, "*", true),
			high: b.bound(b.value(c.High), c.High, "NULL", true),
		})
	case *rql.Compare:
		if rql.IsField(c.Right) || c.Op == rql.NotEqual {
			return nil
		}
		f, v := b.operand(c.Left), b.value(c.Right)
		if c.Op == rql.Equal {
			return equalityClauses(f, v)
		}
		return rangeClauses(f, b.comparisonRange(f, c.Op, v, c.Right))
	}
	return nil
}

func equalityClauses(f field, values ...jsondoc.Value) []clause {
	set := &valueSet{mode: f.mode}
	for _, v := range values {
		set.add(v)
	}
	return []clause{{{field: f, values: set}}}
}

// rangeClauses returns a clause for each bound of rng. It omits a bound that is a time span,
// because that is compared as a number with some values and as text with others.
func rangeClauses(f field, rng *valueRange) (clauses []clause) {
	add := func(b *bound, sign int) {
		if b == nil {
			return
		}
		if _, isSpan := spanTicks(b.value); !isSpan {
			clauses = append(clauses, clause{{field: f, bound: b.value, sign: sign}})
		}
	}
	add(rng.low, 1)
	add(rng.high, -1)
	return clauses
}

// Set finds the conditions that a document satisfies, at far less cost than evaluating each. It is
// not safe for concurrent use.
//
// The Set reads each field that the clauses of its members name once, and looks the values up in an
// index of the clauses. It counts the satisfied clauses of each member, and evaluates a member only
// if all are satisfied. For example, "A = 1 and (B < 2 or C = 3) and D != 4" has two clauses, and
// is evaluated only for documents that satisfy both. A member without clauses is always evaluated.
type Set struct {
	members   []memberState
	clauses   []clauseState
	fields    []*fieldIndex
	unindexed []int // the members without clauses

	// round numbers the documents. The state of a member or a clause applies only to its round.
	round      uint64
	candidates []int // the members whose clauses the current document has all satisfied
	document   docstore.Document
	row        binding.Row
}

type memberState struct {
	*Member
	round     uint64
	satisfied int // number of clauses satisfied in that round
}

type clauseState struct {
	member int
	round  uint64 // the last round in which the clause was satisfied
}

// fieldIndex holds the tests of one field. Its integers are indexes into Set.clauses.
type fieldIndex struct {
	field        field
	lookUp       func(jsondoc.Value) bool // calls Set.lookUp, and returns false
	nulls        []int
	numbers      map[number][]int // includes the ticks of time spans
	texts        map[string][]int
	numberBounds []indexedBound[number]
	textBounds   []indexedBound[string]
}

type indexedBound[T any] struct {
	value        T
	sign, clause int
}

// NewSet returns a Set of the given members.
func NewSet(members []*Member) *Set {
	s := &Set{}
	type fieldKey struct {
		field string
		mode  compareMode
	}
	indexes := map[fieldKey]*fieldIndex{}
	for i, m := range members {
		s.members = append(s.members, memberState{Member: m})
		if len(m.clauses) == 0 {
			s.unindexed = append(s.unindexed, i)
		}
		for _, tests := range m.clauses {
			for _, test := range tests {
				key := fieldKey{test.field.Operand.(*binding.Field).Key(), test.field.mode}
				index := indexes[key]
				if index == nil {
					index = &fieldIndex{field: test.field, numbers: map[number][]int{}, texts: map[string][]int{}}
					index.lookUp = func(v jsondoc.Value) bool {
						s.lookUp(index, v)
						return false
					}
					indexes[key] = index
					s.fields = append(s.fields, index)
				}
				index.add(test, len(s.clauses))
			}
			s.clauses = append(s.clauses, clauseState{member: i})
		}
	}
	return s
}

func (x *fieldIndex) add(test fieldTest, clause int) {
	if test.values == nil {
		if n, ok := toNumber(test.bound); ok {
			x.numberBounds = append(x.numberBounds, indexedBound[number]{n, test.sign, clause})
		} else if text, ok := comparisonText(test.bound, x.field.mode); ok {
			if date, instant, ok := midnightTexts(test.bound, x.field.mode); ok {
				if text = instant; test.sign > 0 {
					text = date // the lower of the two spellings
				}
			}
			x.textBounds = append(x.textBounds, indexedBound[string]{text, test.sign, clause})
		}
		return
	}
	if test.values.null {
		x.nulls = append(x.nulls, clause)
	}
	for n := range test.values.numbers {
		x.numbers[n] = append(x.numbers[n], clause)
	}
	for n := range test.values.spans {
		x.numbers[n] = append(x.numbers[n], clause)
	}
	for text := range test.values.texts {
		x.texts[text] = append(x.texts[text], clause)
	}
}

// Match returns the indexes of the members that doc satisfies, in no particular order. The result is
// valid until the next call.
func (s *Set) Match(doc *docstore.Document) []int {
	s.round++
	s.candidates = append(s.candidates[:0], s.unindexed...)
	s.document = *doc
	s.row.Source = &s.document
	defer func() { s.document = docstore.Document{} }() // The document points into a page.
	for _, index := range s.fields {
		index.field.Any(&s.row, index.lookUp)
	}
	return slices.DeleteFunc(s.candidates, func(i int) bool { return !s.members[i].condition.predicate(&s.row) })
}

// lookUp marks the clauses that v, a value from the document, satisfies. It must find at least the
// values that valueSet.has and valueRange.has accept.
func (s *Set) lookUp(x *fieldIndex, v jsondoc.Value) {
	if v.IsNull() {
		s.satisfy(x.nulls...)
	}
	if n, ok := numberOrTicks(v); ok {
		s.satisfy(x.numbers[n]...)
		for _, b := range x.numberBounds {
			if n.compare(b.value) != -b.sign {
				s.satisfy(b.clause)
			}
		}
	}
	if len(x.texts)+len(x.textBounds) == 0 {
		return
	}
	if text, ok := comparisonText(v, x.field.mode); ok {
		s.satisfy(x.texts[text]...)
		for _, b := range x.textBounds {
			if strings.Compare(text, b.value) != -b.sign {
				s.satisfy(b.clause)
			}
		}
	}
}

// satisfy records that the current document satisfies the given clauses.
func (s *Set) satisfy(clauses ...int) {
	for _, i := range clauses {
		c := &s.clauses[i]
		if c.round == s.round {
			continue
		}
		c.round = s.round
		m := &s.members[c.member]
		if m.round != s.round {
			m.round, m.satisfied = s.round, 0
		}
		m.satisfied++
		if m.satisfied == len(m.clauses) {
			s.candidates = append(s.candidates, c.member)
		}
	}
}
