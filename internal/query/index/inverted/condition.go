package inverted

import (
	"bytes"
	"cmp"
	"slices"
)

// A condition is a query whose fields and terms have been looked up, so that it can be planned, and tested on
// single rows.
type condition struct {
	kind     conditionKind
	query    Query
	operands []*condition // of allOf, anyOf and negation

	field         *Field
	isMultiValued bool              // some row has several terms in field; not set if there is only one of terms
	terms         [][]byte          // of an equality; sorted and distinct
	from, to      []byte            // of a termInterval
	matches       func([]byte) bool // tests a term, or the ID of an idPattern

	estimate *estimate // cached by planner.estimate
}

type conditionKind uint8

const (
	allOf conditionKind = iota // is true without operands
	anyOf                      // is false without operands
	negation
	equality     // the field has one of the terms
	presence     // the field has any term
	termInterval // the only term of the field is in [from, to)
	termPattern
	idPattern
)

// conjuncts returns the conditions that must all hold for c to hold.
func (c *condition) conjuncts() []*condition {
	if c.kind == allOf {
		return slices.Clip(c.operands)
	}
	return []*condition{c}
}

// postingKey returns the key prefix of one term of an equality, or of the only term of a presence.
func (c *condition) postingKey(term []byte) []byte {
	if c.kind == presence {
		return fieldKey(metaField, term)
	}
	return postingKeyPrefix(c.field.number, term)
}

// given returns a query that is equivalent to c for the rows whose only term in f is term.
func (c *condition) given(f *Field, term []byte) Query {
	switch {
	case c.field == f && c.matches(term):
		return All{}
	case c.field == f:
		return None{}
	case c.kind == negation:
		return Not{Term: c.operands[0].given(f, term)}
	case len(c.operands) == 0:
		return c.query
	}
	var operands []Query
	for _, operand := range c.operands {
		operands = append(operands, operand.given(f, term))
	}
	if c.kind == anyOf {
		return Or{Terms: operands}
	}
	return And{Terms: operands}
}

// A planner chooses how to run one search.
type planner struct {
	*searcher
	conditions int   // created so far
	err        error // the first failed read
}

// newCondition converts q. It returns nil if q has scores, is too large, or has a part that cannot be tested on
// the record of a row.
func (p *planner) newCondition(q Query) *condition {
	if p.conditions++; p.conditions > conditionsMax {
		return nil
	}
	switch part := q.(type) {
	case nil, All:
		return &condition{kind: allOf, query: All{}}
	case None:
		return &condition{kind: anyOf, query: q}
	case And:
		if c := p.newComplement(part); c != nil {
			return c
		}
		return p.newJunction(allOf, q, part.Terms)
	case Or:
		if c := p.newEquality(q); c != nil {
			return c
		}
		return p.newJunction(anyOf, q, part.Terms)
	case Not:
		if c := p.newCondition(part.Term); c != nil {
			return &condition{kind: negation, query: q, operands: []*condition{c}}
		}
	case Equal:
		return p.newEquality(q)
	case hasTerm:
		return p.newTermList(q, part.field, [][]byte{part.term})
	case Exists:
		return p.newPresence(part)
	case Range, Match:
		return p.newMatcher(q)
	}
	return nil
}

// newJunction converts an And or an Or. It merges nested junctions of the same kind, and removes constants.
func (p *planner) newJunction(kind conditionKind, q Query, operands []Query) *condition {
	c := &condition{kind: kind, query: q}
	var decisive *condition
	for _, operand := range operands {
		switch next := p.newCondition(operand); {
		case next == nil:
			return nil
		case next.kind == kind:
			c.operands = append(c.operands, next.operands...)
		case next.kind <= anyOf && len(next.operands) == 0:
			decisive = next
		default:
			c.operands = append(c.operands, next)
		}
	}
	if len(c.operands) == 1 {
		c = c.operands[0]
	}
	return cmp.Or(decisive, c)
}

// newEquality converts an Equal, or an Or of Equals on one field. It returns nil for other queries.
func (p *planner) newEquality(q Query) *condition {
	alternatives := []Query{q}
	if or, ok := q.(Or); ok && len(or.Terms) > 0 && len(or.Terms) <= compoundRangesMax {
		alternatives = or.Terms
	}
	var f *Field
	terms := make([][]byte, 0, len(alternatives))
	for _, alternative := range alternatives {
		equal, ok := alternative.(Equal)
		if ok && f == nil {
			f = p.plainField(equal.Field)
		}
		if !ok || f == nil || f.Name != equal.Field {
			return nil
		}
		terms = f.appendEqualTerms(terms, equal.Value)
	}
	return p.newTermList(q, f, sortDistinct(terms))
}

func (p *planner) newTermList(q Query, f *Field, terms [][]byte) *condition {
	c := &condition{kind: equality, query: q, field: f, terms: terms}
	c.isMultiValued = len(terms) > 1 && p.isMultiValued(f)
	c.matches = func(term []byte) bool {
		_, found := slices.BinarySearchFunc(terms, term, bytes.Compare)
		return found
	}
	return c
}

// newComplement converts the condition that a field exists and differs from some values into the list of its
// other terms, unless most rows have those or they are many. It returns nil for other queries.
func (p *planner) newComplement(q And) *condition {
	if len(q.Terms) != 2 {
		return nil
	}
	exists, _ := q.Terms[0].(Exists)
	not, _ := q.Terms[1].(Not)
	excluded := p.newEquality(not.Term)
	if excluded == nil || exists.Field != excluded.field.Name || p.isMultiValued(excluded.field) {
		return nil
	}
	if p.estimate(excluded).share < complementShareMin {
		return nil
	}
	f := excluded.field
	var terms [][]byte
	prefix := fieldKey(f.number, nil)
	cursor := p.terms.Cursor()
	for next := prefix; cursor.Seek(next) && bytes.HasPrefix(cursor.Key(), prefix); {
		term, _, err := cutTerm(cursor.Key()[fieldNumberBytes:])
		if err != nil || isLongTerm(term) || len(terms) == compoundListMax {
			return nil
		}
		if !excluded.matches(term) {
			terms = append(terms, term)
		}
		next = prefixEnd(fieldKey(f.number, term))
	}
	p.fail(cursor.Err())
	return p.newTermList(q, f, terms)
}

// newPresence converts q, which is part of each != in RQL, and has no effect if every row has the field.
func (p *planner) newPresence(q Exists) *condition {
	f := p.plainField(q.Field)
	if f == nil {
		return nil
	}
	c := &condition{kind: presence, query: q, field: f, terms: [][]byte{metaTerm(markPresent, f.number)}}
	if p.countTerms(c, c.terms) == p.RowCount() {
		return p.newCondition(All{})
	}
	c.matches = func([]byte) bool { return true }
	return c
}

// newMatcher converts a Range or a Match.
func (p *planner) newMatcher(q Query) *condition {
	if matches := newIDPredicate(q); matches != nil {
		return &condition{kind: idPattern, query: q, matches: matches}
	}
	matcher, f, err := p.newTermMatcher(q)
	if matcher == nil || err != nil || p.plainField(f.Name) == nil {
		return nil // searchAll reports the error.
	}
	c := &condition{kind: termPattern, query: q, field: f, isMultiValued: p.isMultiValued(f), matches: matcher.matches}
	r, _ := matcher.(*termRange)
	if m, ok := q.(Match); ok && m.Pattern == Prefix {
		r = newPrefixRange(f, m.Text)
	}
	if c.from, c.to = p.interval(r); c.from != nil && !c.isMultiValued {
		c.kind = termInterval
		c.matches = func(term []byte) bool { return bytes.Compare(term, c.from) >= 0 && bytes.Compare(term, c.to) < 0 }
	}
	return c
}

// interval returns exactly the terms in r as [from, to), or nil if that is impossible. r may be nil.
func (p *planner) interval(r *termRange) (from, to []byte) {
	if r == nil || r.isUnbounded() || isLongTerm(r.low) || isLongTerm(r.high) {
		return nil, nil
	}
	// Bounds that are strings also match the texts of numbers, which are not contiguous.
	if !r.isNumeric() && p.hasKind(r.field, markNumber) {
		return nil, nil
	}
	from, to = r.keyRange(r.mark())
	return from[fieldNumberBytes:], to[fieldNumberBytes:]
}

// plainField returns the named field if a compound can include it, and otherwise nil. searchAll reports why a
// field cannot be read.
func (p *planner) plainField(name string) *Field {
	f, err := p.field(name)
	if err != nil || f == nil || name == FieldID || f.isFullText() || f.Options.Spatial != nil || f.Vector != nil {
		return nil
	}
	return f
}

// followsTerms reports whether o sorts the rows that have a value by their only term, or in reverse.
func (p *planner) followsTerms(o *preparedOrder) bool {
	switch {
	case o.field == nil || !o.canScan() || p.plainField(o.Field) == nil || p.isMultiValued(o.field):
		return false
	case o.By == ByText:
		return !p.hasKind(o.field, markNumber)
	}
	return o.By == ByValue || !p.hasKind(o.field, markText)
}

func (p *planner) isMultiValued(f *Field) bool {
	return p.hasPrefix(fieldKey(metaField, metaTerm(markMultiValued, f.number)))
}

// hasKind reports whether f has any term with the given marker.
func (p *planner) hasKind(f *Field, mark byte) bool {
	return p.hasPrefix(fieldKey(f.number, []byte{mark}))
}

// hasBoosts reports whether a search without an order is sorted by score.
func (p *planner) hasBoosts() bool {
	return p.hasPrefix(fieldKey(metaField, metaTerm(markBoosted, metaField)))
}

func (p *planner) hasPrefix(key []byte) bool {
	cursor := p.terms.Cursor()
	found := cursor.Seek(key) && bytes.HasPrefix(cursor.Key(), key)
	p.fail(cursor.Err())
	return found
}

// fail records err, which may be nil.
func (p *planner) fail(err error) { p.err = cmp.Or(p.err, err) }
