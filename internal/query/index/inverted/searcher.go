package inverted

import (
	"bytes"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// searcher holds the state of one search.
type searcher struct {
	*Reader
	ctx             context.Context //nolint:containedctx // the struct lives for one call
	remainingBudget int             // the unspent part of budget
	// budget is the number of terms that the search may scan in total; see Request.TermsMax.
	budget       int
	extraBudget  int64               // is spent once remainingBudget is 0; see allowSorting
	expectedHits int                 // see Request.ExpectedHits
	groupedRows  int                 // the rows that the caller has taken from sortGroup
	memory       *memory.Reservation // see Request.Memory
	// scanAllowance is the number of terms that a scan may still read before a cheaper plan takes
	// over. It is 0 if there is no such plan; see filterRows.
	scanAllowance int
	fieldCache    map[string]*Field // cache by name; nil for a field that does not exist
	uncharged     int               // the cost of work that the budget does not limit, and the refills of the budget
	resolvedQuery Query             // for a vector search, the query after resolve
}

// newSearcher returns a searcher with a budget of termsMax terms, or TermsMax if that is 0.
func newSearcher(ctx context.Context, r *Reader, termsMax int) *searcher {
	if termsMax == 0 {
		termsMax = TermsMax
	}
	return &searcher{Reader: r, ctx: ctx, remainingBudget: termsMax, budget: termsMax}
}

// chargeBudget charges n terms to the budget, and periodically checks for cancellation.
func (s *searcher) chargeBudget(n int) error {
	const checkEvery = 1 << 12
	if s.scanAllowance > 0 {
		if s.scanAllowance -= n; s.scanAllowance <= 0 {
			return errRecordsCheaper
		}
	}
	before := s.remainingBudget
	s.remainingBudget -= n
	if s.remainingBudget < 0 {
		refill := min(s.extraBudget, int64(checkEvery-s.remainingBudget))
		s.extraBudget -= refill
		s.uncharged += int(refill)
		if s.remainingBudget += int(refill); s.remainingBudget < 0 {
			return &BudgetError{Terms: s.budget}
		}
	}
	if before/checkEvery != s.remainingBudget/checkEvery {
		return s.ctx.Err()
	}
	return nil
}

// spent returns the cost of the search so far, in scanned terms.
func (s *searcher) spent() int { return s.budget - s.remainingBudget + s.uncharged }

// reserve reserves n bytes until the search ends.
func (s *searcher) reserve(n int) error {
	if s.memory == nil {
		return nil
	}
	return s.memory.Grow(s.ctx, int64(n))
}

// lookupCost is the budget cost of looking up a term or a record, in scanned terms.
const lookupCost = 16

// loadRecord returns the record of a row that must exist, and charges the lookup to the budget.
func (s *searcher) loadRecord(row uint32) (record, error) {
	if err := s.chargeBudget(lookupCost); err != nil {
		return record{}, err
	}
	return s.record(row)
}

// loadRecords is like visitRecords, but charges the lookups to the budget.
func (s *searcher) loadRecords(rows rowSet, visit func(row uint32, r *record) error) error {
	return s.visitRecords(rows.all(), func(row uint32, r *record) error {
		if err := s.chargeBudget(lookupCost); err != nil {
			return err
		}
		return visit(row, r)
	})
}

// field returns the field with the given name, or nil if no row ever had it. It returns a
// *QueryError for a field that is only stored and not indexed.
func (s *searcher) field(name string) (*Field, error) {
	if f, ok := s.fieldCache[name]; ok {
		return f, nil
	}
	f, err := s.indexedField(name)
	if err != nil {
		return nil, err
	}
	if f != nil && f.Options.Indexing == entry.NotIndexed {
		return nil, &QueryError{Field: name, Reason: "it is not indexed, only stored: it can be read, but not searched or ordered by"}
	}
	if s.fieldCache == nil {
		s.fieldCache = map[string]*Field{}
	}
	s.fieldCache[name] = f
	return f, nil
}

// evalQuery returns the rows that match q.
func (s *searcher) evalQuery(q Query) (rowSet, error) {
	if rows, ok, err := s.searchID(q); ok {
		return rows, err
	}
	switch q := q.(type) {
	case nil, All:
		return s.rowsWithMeta(markPresent, metaField)
	case None:
		return rowSet{}, nil
	case And:
		return s.evalAnd(q.Terms)
	case Or:
		return s.evalOr(q.Terms)
	case Not:
		return s.evalNot(q)
	case Boost:
		return s.evalQuery(q.Term)
	case SharedTerm:
		return s.evalQuery(q.Equal)
	case Intersect:
		return s.intersect(q.Terms)
	case IDs:
		return s.rowsWithIDs(q.IDs)
	case Exists:
		return s.evalOnField(q.Field, func(f *Field) (rowSet, error) { return s.rowsWithMeta(markPresent, f.number) })
	case Equal:
		return s.evalOnField(q.Field, func(f *Field) (rowSet, error) { return s.evalEqual(f, q.Value) })
	case scoredRows:
		return q.rows, nil
	case hasTerm:
		return s.rowsWithTerm(q.field.number, q.term)
	case Spatial:
		return s.evalOnField(q.Field, func(f *Field) (rowSet, error) { return s.searchSpatial(f, &q) })
	case Search:
		return s.evalOnField(q.Field, func(f *Field) (rowSet, error) { return s.searchWords(f, &q) })
	case Proximity:
		return s.evalOnField(q.Search.Field, func(f *Field) (rowSet, error) { return s.searchProximity(f, &q) })
	case Range, Match, Fuzzy:
		return s.evalMatcher(s.allRows(), q)
	}
	return rowSet{}, &QueryError{Reason: fmt.Sprintf("an index cannot evaluate %T", q)}
}

// evalOnField calls find with the named field. If no row has the field, it returns the empty set.
func (s *searcher) evalOnField(name string, find func(*Field) (rowSet, error)) (rowSet, error) {
	f, err := s.field(name)
	if f == nil || err != nil {
		return rowSet{}, err
	}
	return find(f)
}

// allRows returns the universal set, which supports only some operations; see rowSet.
func (s *searcher) allRows() rowSet { return rowSet{isUniversal: true, count: s.RowCount()} }

// rowsWithTerm returns the rows that have a term.
func (s *searcher) rowsWithTerm(field uint16, term []byte) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	err := s.collectTerm(builder, field, term)
	return builder.build(), err
}

func (s *searcher) evalOr(operands []Query) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	for _, q := range operands {
		if err := s.collectQuery(builder, q); err != nil {
			return rowSet{}, err
		}
	}
	return builder.build(), nil
}

// collectQuery adds the rows that match q to builder. Equal is by far the most common operand of
// Or, and is collected without an intermediate set.
func (s *searcher) collectQuery(builder *rowSetBuilder, q Query) error {
	if equal, ok := q.(Equal); ok && equal.Field != FieldID {
		f, err := s.field(equal.Field)
		if f == nil || err != nil {
			return err
		}
		return s.collectEqual(builder, f, equal.Value)
	}
	rows, err := s.evalQuery(q)
	if err != nil {
		return err
	}
	builder.addSet(rows)
	return nil
}

func (s *searcher) evalNot(q Not) (rowSet, error) {
	if inner, ok := q.Term.(Not); ok {
		return s.evalQuery(inner.Term)
	}
	const rowsPerTerm = 100 // rows that can be processed in the time of one term
	if err := s.chargeBudget(int(s.rowLimit / rowsPerTerm)); err != nil {
		return rowSet{}, err
	}
	all, err := s.evalQuery(All{})
	if err != nil {
		return rowSet{}, err
	}
	rows, err := s.evalQuery(q.Term)
	if err != nil {
		return rowSet{}, err
	}
	return all.without(rows), nil
}

func (s *searcher) rowsWithIDs(ids []string) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	var rows []uint32
	for _, id := range ids {
		if err := s.chargeBudget(lookupCost); err != nil {
			return rowSet{}, err
		}
		if len(id) == 0 || len(id) > IDBytesMax {
			continue
		}
		var err error
		if rows, err = s.appendDocumentRows(rows[:0], appendFolded(nil, []byte(id))); err != nil {
			return rowSet{}, err
		}
		for _, row := range rows {
			builder.add(row)
		}
	}
	return builder.build(), nil
}

func (s *searcher) evalEqual(f *Field, v jsondoc.Value) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	err := s.collectEqual(builder, f, v)
	return builder.build(), err
}

// collectEqual adds the rows that have a value equal to v.
func (s *searcher) collectEqual(builder *rowSetBuilder, f *Field, v jsondoc.Value) error {
	var buf [2][]byte
	for _, term := range f.appendEqualTerms(buf[:0], v) {
		if err := s.collectTerm(builder, f.number, term); err != nil {
			return err
		}
	}
	return nil
}

// appendEqualTerms appends the terms that are equal to v. A string also equals the number that has
// the same text, and a time span equals its other spellings.
func (f *Field) appendEqualTerms(terms [][]byte, v jsondoc.Value) [][]byte {
	const typicalTermBytes = 32
	term := f.appendQueryTerm(make([]byte, 0, typicalTermBytes), v)
	terms = append(append(terms, term), f.equivalentSpanTerms(term)...)
	if term[0] == markText {
		if number, ok := equivalentNumberTerm(term); ok {
			terms = append(terms, number)
		}
	}
	return terms
}

// equivalentNumberTerm takes a string term and returns the number term with the same text, if there
// is one. The text of a string term follows its marker byte and precedes its two-byte terminator.
func equivalentNumberTerm(term []byte) (number []byte, ok bool) {
	const numberTermBytesMax = 32 // enough for the string term of any number
	if len(term) > numberTermBytesMax || term[1] != '-' && term[1]-'0' > 9 {
		return nil, false
	}
	var buf [numberTermBytesMax]byte
	text := term[1 : len(term)-2]
	n, ok := parseNumber(text)
	if !ok || !bytes.Equal(n.appendText(buf[:0]), text) {
		return nil, false
	}
	return appendNumber([]byte{markNumber}, n), true
}
