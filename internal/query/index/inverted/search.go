package inverted

import (
	"bytes"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// searcher holds the state of one search.
type search struct {
	*Reader
	ctx    context.Context //nolint:containedctx // lives as long as the call that it is given to
	left   int             // the unspent part of budget
	budget int
	// scanAllowance is the number of terms that a scan may still read before a cheaper plan takes
	// over. It is 0 if there is no such plan; see filterRows.
	allowed int
	fields  map[string]*Field // cache by name; nil for a field that does not exist
}

// newSearcher returns a searcher with a budget of termsMax terms, or TermsMax if that is 0.
func newSearch(ctx context.Context, r *Reader, termsMax int) *search {
	if termsMax == 0 {
		termsMax = TermsMax
	}
	return &search{Reader: r, ctx: ctx, left: termsMax, budget: termsMax}
}

// spend charges n terms to the budget, and periodically checks for cancellation.
func (s *search) spend(n int) error {
	const askEvery = 1 << 12
	if s.allowed > 0 {
		if s.allowed -= n; s.allowed <= 0 {
			return errDearer
		}
	}
	before := s.left
	s.left -= n
	if s.left < 0 {
		return &BudgetError{Terms: s.budget}
	}
	if before/askEvery != s.left/askEvery {
		return s.ctx.Err()
	}
	return nil
}

// lookupCost is the budget cost of looking up a term or a record, in scanned terms.
const lookCost = 16

// loadRecord returns the record of a row that must exist, and charges the lookup to the budget.
func (s *search) look(row uint32) (record, error) {
	if err := s.spend(lookCost); err != nil {
		return record{}, err
	}
	return s.record(row)
}

// field returns the field with the given name, or nil if no row ever had it.
func (s *search) field(name string) (*Field, error) {
	if f, ok := s.fields[name]; ok {
		return f, nil
	}
	f, err := s.Field(name)
	if err != nil {
		return nil, err
	}
	if f != nil && f.Options.Indexing == entry.No {
		return nil, &QueryError{Field: name, Why: "it is not indexed, only stored: it can be read, but not searched or ordered by"}
	}
	if s.fields == nil {
		s.fields = map[string]*Field{}
	}
	s.fields[name] = f
	return f, nil
}

// rowsOf returns the rows that match q.
func (s *search) rowsOf(q Query) (set, error) {
	if rows, ok, err := s.onID(q); ok {
		return rows, err
	}
	switch q := q.(type) {
	case nil, All:
		return s.marked(markPresent, rowField)
	case None:
		return set{}, nil
	case And:
		return s.and(q.Terms)
	case Or:
		return s.or(q.Terms)
	case Not:
		return s.not(q)
	case Boost:
		return s.rowsOf(q.Term)
	case Intersect:
		return s.intersect(q.Terms)
	case IDs:
		return s.withIDs(q.IDs)
	case Exists:
		return s.inField(q.Field, func(f *Field) (set, error) { return s.marked(markPresent, f.number) })
	case Equal:
		return s.inField(q.Field, func(f *Field) (set, error) { return s.equal(f, q.Value) })
	case Spatial:
		return s.inField(q.Field, func(f *Field) (set, error) { return s.inRegion(f, &q) })
	case Search:
		return s.inField(q.Field, func(f *Field) (set, error) { return s.withWords(f, &q) })
	case Near:
		return s.inField(q.Search.Field, func(f *Field) (set, error) { return s.near(f, &q) })
	case Range, Match, Similar:
		v, _, err := s.valuesOf(q)
		if v == nil || err != nil {
			return set{}, err
		}
		g := newGather(s.size)
		err = v.gather(s, g)
		return g.set(), err
	}
	return set{}, &QueryError{Why: fmt.Sprintf("an index cannot answer %T", q)}
}

// inField calls find with the named field. If no row has the field, it returns the empty set.
func (s *search) inField(name string, find func(*Field) (set, error)) (set, error) {
	f, err := s.field(name)
	if f == nil || err != nil {
		return set{}, err
	}
	return find(f)
}

// rowsWithTerm returns the rows that have a term.
func (s *search) having(field uint16, term []byte) (set, error) {
	g := newGather(s.size)
	err := s.gatherTerm(g, field, term)
	return g.set(), err
}

func (s *search) or(terms []Query) (set, error) {
	g := newGather(s.size)
	for _, q := range terms {
		if err := s.gatherQuery(g, q); err != nil {
			return set{}, err
		}
	}
	return g.set(), nil
}

// collectQuery adds the rows that match q to g. Equal is by far the most common operand of Or, and
// is collected without an intermediate set.
func (s *search) gatherQuery(g *gather, q Query) error {
	if equal, ok := q.(Equal); ok && equal.Field != FieldID {
		f, err := s.field(equal.Field)
		if f == nil || err != nil {
			return err
		}
		return s.gatherEqual(g, f, equal.Value)
	}
	rows, err := s.rowsOf(q)
	if err != nil {
		return err
	}
	g.addSet(rows)
	return nil
}

func (s *search) not(q Not) (set, error) {
	if inner, ok := q.Term.(Not); ok {
		return s.rowsOf(inner.Term)
	}
	const rowsATerm = 100 // rows that can be processed in the time of one term
	if err := s.spend(int(s.size / rowsATerm)); err != nil {
		return set{}, err
	}
	all, err := s.rowsOf(All{})
	if err != nil {
		return set{}, err
	}
	rows, err := s.rowsOf(q.Term)
	if err != nil {
		return set{}, err
	}
	return all.without(rows), nil
}

func (s *search) withIDs(ids []string) (set, error) {
	g := newGather(s.size)
	var rows []uint32
	for _, id := range ids {
		if err := s.spend(lookCost); err != nil {
			return set{}, err
		}
		if len(id) == 0 || len(id) > IDBytesMax {
			continue
		}
		var err error
		if rows, err = s.appendRowsOf(rows[:0], appendFolded(nil, []byte(id))); err != nil {
			return set{}, err
		}
		for _, row := range rows {
			g.add(row)
		}
	}
	return g.set(), nil
}

func (s *search) equal(f *Field, v jsondoc.Value) (set, error) {
	g := newGather(s.size)
	err := s.gatherEqual(g, f, v)
	return g.set(), err
}

// collectEqual adds the rows that have a value equal to v. A string also equals the number that has
// the same text.
func (s *search) gatherEqual(g *gather, f *Field, v jsondoc.Value) error {
	term := f.appendSought(nil, v)
	if err := s.gatherTerm(g, f.number, term); err != nil || term[0] != markText {
		return err
	}
	if number, ok := numberWrittenSo(term); ok {
		return s.gatherTerm(g, f.number, number)
	}
	return nil
}

// numberWithText returns the term of the number whose text equals that of a string term, if there
// is such a number.
func numberWrittenSo(term []byte) (number []byte, ok bool) {
	const digitsMax = 32 // more than any number needs: 23 characters, or 21 zeros and a sign
	if len(term) > digitsMax || term[1] != '-' && term[1]-'0' > 9 {
		return nil, false
	}
	var buf [digitsMax]byte
	text := term[1 : len(term)-2]
	n, ok := parseNumber(text)
	if !ok || !bytes.Equal(n.appendText(buf[:0]), text) {
		return nil, false
	}
	return appendNumber([]byte{markNumber}, n), true
}
