package inverted

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/rankedset"
)

// A compoundPlan describes the matches of a query as ranges of a compound's keys. A query has one
// if it is a conjunction of equalities, of lists of values, and of ranges or prefixes on one field.
type compoundPlan struct {
	query      Query
	id         compoundID
	equalities []equality
	// sortField is the field of the ranges or, if there are none, of the first Order.
	sortField *Field
	hasRange  bool
	isSorted  bool     // the keys are in the first Order, or in its reverse
	prefixes  [][]byte // each combination of the equalities' terms
	from, to  []byte   // after a prefix, the key of a match continues within [from, to)

	keys  rankedset.Set // set by openCompound
	total int           // set by countUnion
}

// An equality requires that a field has one of several terms.
type equality struct {
	query Query
	field *Field
	terms [][]byte // sorted and distinct
}

// A planner builds a compoundPlan. Its methods report whether they support their argument.
type planner struct {
	*searcher
	plan compoundPlan
	err  error // the first failed read
}

func (s *searcher) newPlanner(q Query) planner {
	return planner{searcher: s, plan: compoundPlan{query: q, from: []byte{markNull}, to: []byte{markText + 1}}}
}

// planCompound returns the plan for a search, or nil if no compound can serve it.
func (s *searcher) planCompound(q Query, order ordering) (*compoundPlan, error) {
	p := s.newPlanner(q)
	if !p.addCondition(q) || !p.addOrder(order) || !p.addPrefixes() || p.err != nil {
		return nil, p.err
	}
	return &p.plan, nil
}

func (p *planner) addCondition(q Query) bool {
	switch q := q.(type) {
	case nil, All:
		return true
	case And:
		if e, ok := p.complement(q); ok {
			return p.addEquality(e)
		}
		return !slices.ContainsFunc(q.Terms, func(q Query) bool { return !p.addCondition(q) })
	case hasTerm:
		return p.addEquality(equality{query: q, field: q.field, terms: [][]byte{q.term}})
	case Equal, Or:
		e, ok := p.newEquality(q)
		return ok && p.addEquality(e)
	case Range:
		f := p.plainField(q.Field)
		if f == nil {
			return false
		}
		r := newTermRange(f, &q)
		return newSpanRange(r) == nil && p.addRange(r)
	case Match:
		f := p.plainField(q.Field)
		return f != nil && q.Pattern == Prefix && p.addRange(newPrefixRange(f, q.Text))
	}
	return false
}

// plainField returns the named field if a compound can include it, and otherwise nil. The general
// search reports why a field cannot be read.
func (p *planner) plainField(name string) *Field {
	f, err := p.field(name)
	if err != nil || f == nil || name == FieldID || f.isFullText() || f.Options.Spatial != nil || f.Vector != nil {
		return nil
	}
	return f
}

// newEquality converts an Equal, or an Or of Equals on one field.
func (p *planner) newEquality(q Query) (e equality, ok bool) {
	alternatives := []Query{q}
	if or, ok := q.(Or); ok && len(or.Terms) <= compoundRangesMax {
		alternatives = or.Terms
	}
	if last, _ := p.lastEquality.query.(Or); len(last.Terms) == len(alternatives) && len(last.Terms) > 0 && &last.Terms[0] == &alternatives[0] {
		return p.lastEquality, true
	}
	e.query = q
	e.terms = make([][]byte, 0, len(alternatives))
	for _, alternative := range alternatives {
		equal, ok := alternative.(Equal)
		if !ok || e.field != nil && e.field.Name != equal.Field {
			return e, false
		}
		if e.field == nil {
			e.field = p.plainField(equal.Field)
		}
		if e.field == nil {
			return e, false
		}
		e.terms = e.field.appendEqualTerms(e.terms, equal.Value)
	}
	e.terms = sortDistinct(e.terms)
	p.lastEquality = e
	return e, e.field != nil
}

// complement converts the condition that a field exists and differs from some values into the list
// of its other terms, if they are few.
func (p *planner) complement(q And) (e equality, ok bool) {
	if len(q.Terms) != 2 {
		return e, false
	}
	exists, _ := q.Terms[0].(Exists)
	not, _ := q.Terms[1].(Not)
	excluded, ok := p.newEquality(not.Term)
	if !ok || exists.Field != excluded.field.Name || p.isMultiValued(excluded.field) {
		return e, false
	}
	e = equality{query: q, field: excluded.field}
	prefix := fieldKey(e.field.number, nil)
	cursor := p.terms.Cursor()
	for next := prefix; cursor.Seek(next) && bytes.HasPrefix(cursor.Key(), prefix); {
		term, _, err := cutTerm(cursor.Key()[fieldNumberBytes:])
		if err != nil || isLongTerm(term) || len(e.terms) == compoundListMax {
			return e, false
		}
		if !slices.ContainsFunc(excluded.terms, func(other []byte) bool { return bytes.Equal(other, term) }) {
			e.terms = append(e.terms, term)
		}
		next = prefixEnd(fieldKey(e.field.number, term))
	}
	return e, cursor.Err() == nil
}

func (p *planner) addEquality(e equality) bool {
	// An array that is in a compound twice would give a row a key for each pair of its values.
	if slices.ContainsFunc(p.plan.equalities, func(other equality) bool { return other.field == e.field }) && p.isMultiValued(e.field) {
		return false
	}
	p.plan.equalities = append(p.plan.equalities, e)
	// A row with two of the terms would be counted twice.
	return len(p.plan.equalities) < compoundFieldsMax && (len(e.terms) == 1 || !p.isMultiValued(e.field))
}

func (p *planner) addRange(r *termRange) bool {
	plan := &p.plan
	if r.isUnbounded() || isLongTerm(r.low) || isLongTerm(r.high) || plan.hasRange && plan.sortField != r.field {
		return false
	}
	mark := markText
	if r.isNumeric() {
		mark = markNumber
	}
	from, to := r.keyRange(mark)
	plan.sortField, plan.hasRange = r.field, true
	plan.from = maxKey(plan.from, from[fieldNumberBytes:])
	plan.to = minKey(plan.to, to[fieldNumberBytes:])
	// Bounds that are strings also match the texts of numbers, which are not contiguous.
	return r.isNumeric() || !p.hasKind(r.field, markNumber)
}

func (p *planner) addOrder(order ordering) bool {
	if slices.ContainsFunc(order, func(o preparedOrder) bool { return o.By == ByScore || o.By == ByDistance }) {
		return false
	}
	switch {
	case len(order) == 0:
		// Boosted rows are sorted by score.
		return p.plan.hasRange && !p.hasPrefix(fieldKey(metaField, metaTerm(markBoosted, metaField)))
	case p.followsTerms(&order[0]) && (!p.plan.hasRange || p.plan.sortField == order[0].field):
		p.plan.sortField, p.plan.isSorted = order[0].field, true
	}
	return p.plan.sortField != nil
}

// followsTerms reports whether o is the order of its field's terms, or its reverse.
func (p *planner) followsTerms(o *preparedOrder) bool {
	switch {
	case o.field == nil || !o.canScan() || p.plainField(o.Field) == nil:
		return false
	case o.Nulls != NullsDefault && (o.Nulls == NullsFirst) == o.Descending && !p.plan.hasRange:
		return false
	case o.By == ByText:
		return !p.hasKind(o.field, markNumber)
	}
	return o.By == ByValue || !p.hasKind(o.field, markText)
}

// addPrefixes completes the plan.
func (p *planner) addPrefixes() bool {
	plan := &p.plan
	rangesMax := compoundRangesMax
	if !plan.hasRange && p.RowCount() < longListRowsMin {
		rangesMax = compoundListMax
	}
	slices.SortStableFunc(plan.equalities, func(a, b equality) int { return cmp.Compare(a.field.number, b.field.number) })
	plan.prefixes = [][]byte{nil}
	for _, e := range plan.equalities {
		if len(plan.prefixes)*len(e.terms) > rangesMax {
			return false
		}
		plan.id = plan.id.with(e.field)
		plan.prefixes = crossProduct(plan.prefixes, e.terms)
	}
	plan.id = plan.id.with(plan.sortField)
	return !p.isMultiValued(plan.sortField)
}

func (p *planner) isMultiValued(f *Field) bool {
	return p.hasPrefix(fieldKey(metaField, metaTerm(markMultiValued, f.number)))
}

// hasKind reports whether f has any term with the given marker.
func (p *planner) hasKind(f *Field, mark byte) bool {
	return p.hasPrefix(fieldKey(f.number, []byte{mark}))
}

func (p *planner) hasPrefix(key []byte) bool {
	cursor := p.terms.Cursor()
	found := cursor.Seek(key) && bytes.HasPrefix(cursor.Key(), key)
	p.err = cmp.Or(p.err, cursor.Err())
	return found
}
