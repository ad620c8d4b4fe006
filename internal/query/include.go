package query

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docref"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// includePlan is the plan of the include clause, apart from its searchExtras.
type includePlan struct {
	documents       []reference
	counters        []counterInclude
	series          []seriesInclude
	compareExchange []field // paths to the keys of compare-exchange values
	revisions       []revisionInclude
	// groupErr is the error to return if the rows are reduce results. It is set if an item includes
	// data of the row's own document, and is nil otherwise.
	groupErr *InvalidError
}

// reference is a path to document IDs or, as in 'Supplier(suppliers/)', to parts of IDs.
type reference struct {
	field

	pattern docref.Reference // builds an ID from a value; its Path is the field
}

// planReference plans an include path, which may also refer to a column of sel.
func (pl *planner) planReference(p *rql.Path, sel *selection) (ref reference) {
	if len(p.Segments) == 1 && p.Segments[0].Quoted {
		ref.pattern = docref.Parse(p.Segments[0].Name)
		p = &rql.Path{Pos: p.Pos, Segments: []rql.Segment{{Name: ref.pattern.Path, Quoted: true}}}
	}
	mentions := len(pl.mentions)
	ref.field = pl.resolveField(p)
	if sel != nil && len(ref.Path) > 0 && (sel.program != nil || sel.hasColumn(ref.Path[0].Name)) {
		pl.mentions = pl.mentions[:mentions] // The documents need not have it.
	}
	return ref
}

func (pl *planner) planIncludes(items []rql.Include, sel *selection) *includePlan {
	if len(items) == 0 {
		return nil
	}
	includes := &includePlan{}
	for _, item := range items {
		switch x := item.(type) {
		case *rql.IncludePath:
			includes.documents = append(includes.documents, pl.planReference(x.Path, sel))
		case *rql.IncludeCounters:
			includes.counters = append(includes.counters, pl.planCounterInclude(x))
			includes.requireDocument(x.Source == nil, x.Pos, "counters()")
		case *rql.IncludeTimeSeries:
			includes.series = append(includes.series, pl.planSeriesInclude(x))
			includes.requireDocument(x.Source == nil, x.Pos, "timeseries()")
		case *rql.IncludeCompareExchange:
			includes.compareExchange = append(includes.compareExchange, pl.resolveField(x.Path))
			pl.readsCompareExchange = true
		case *rql.IncludeRevisions:
			includes.revisions = append(includes.revisions, pl.planRevisionIncludes(x)...)
			includes.requireDocument(slices.ContainsFunc(includes.revisions, func(r revisionInclude) bool { return r.beforeDate != "" }),
				x.Pos, "revisions() with a date")
		default:
			pl.planSearchExtra(item)
		}
	}
	return includes
}

// requireDocument records, if usesRowDocument is set, that an item includes data of the row's own
// document and so cannot apply to reduce results.
func (in *includePlan) requireDocument(usesRowDocument bool, at rql.Pos, what string) {
	if usesRowDocument && in.groupErr == nil {
		in.groupErr = &InvalidError{
			Pos: at, What: what + " cannot be included: the results are groups, not documents",
			Hint: "name a field that refers to a document: counters(Company, 'likes')",
		}
	}
}

// includeSet collects what the rows refer to, without duplicates and in order of first appearance.
type includeSet struct {
	ids                 []string
	seenIDs             map[string]bool
	compareExchangeKeys []string // keys of compare-exchange values
	counters            []IncludedCounters
	series              []IncludedSeries
	revisions           []IncludedRevision
	// counterIndex maps a document ID to its position in counters. hasSeries is the set of the
	// ranges in series.
	counterIndex map[string]int
	hasSeries    map[IncludedSeries]bool
	// unresolved holds the paths that have no value in the current row's document. They may refer
	// to fields of the projection instead.
	unresolved []*reference

	owner  *Result // nil if the memory is not accounted for
	memory memory.Reservation
	err    error // why the set is incomplete
}

func (r *Result) resetIncludes(account *memory.Account) {
	r.included.memory.Release()
	r.included = includeSet{owner: r, memory: account.NewReservation()}
}

// reserve reports whether the set may grow by an element with n bytes of strings.
func (s *includeSet) reserve(n int) bool {
	switch size := int64(includeBytes + n); {
	case s.owner == nil || s.err != nil:
	case s.owner.isInScript:
		s.err = s.memory.TryGrow(size)
	default:
		s.err = s.memory.Grow(s.owner.ctx, size)
	}
	return s.err == nil
}

func (s *includeSet) addID(id string) {
	key := fold(id)
	if key == "" || s.seenIDs[key] || !s.reserve(len(id)) {
		return
	}
	if s.seenIDs == nil {
		s.seenIDs = make(map[string]bool)
	}
	s.seenIDs[key] = true
	s.ids = append(s.ids, id)
}

// truncateIDs removes all but the first n IDs.
func (s *includeSet) truncateIDs(n int) {
	for _, id := range s.ids[n:] {
		delete(s.seenIDs, fold(id))
	}
	s.ids = s.ids[:n]
}

// addCompareExchangeKey adds the key of a compare-exchange value, unless it is empty.
func (s *includeSet) addCompareExchangeKey(key string) {
	if key != "" && !slices.Contains(s.compareExchangeKeys, key) && s.reserve(len(key)) {
		s.compareExchangeKeys = append(s.compareExchangeKeys, key)
	}
}

// collectIncludes adds to r.included everything that a row of the page refers to.
func (r *Result) collectIncludes(row *Row) error {
	includes := r.plan.includes
	if includes == nil {
		return nil
	}
	p := &r.projector
	if err := p.moveTo(r, row); err != nil {
		return err
	}
	if len(r.included.ids) > includedMax {
		return fault.Errorf(fault.TooLarge, "the results include more than %d documents: use paging, or remove include",
			includedMax)
	}
	r.included.unresolved = r.included.unresolved[:0]
	for i := range includes.documents {
		if ref := &includes.documents[i]; ref.IsWholeDocument() { // the path is just an alias
			p.forEachDocumentID(&ref.field, r.included.addID)
		} else if !p.forEachReferencedID(ref, r.included.addID) {
			r.included.unresolved = append(r.included.unresolved, ref)
		}
	}
	for i := range includes.compareExchange {
		p.forEachString(&includes.compareExchange[i], r.included.addCompareExchangeKey)
	}
	for i := range includes.counters {
		p.forEachDocumentID(includes.counters[i].owner, func(id string) { r.included.addCounters(id, includes.counters[i].names) })
	}
	if err := p.collectSeries(includes.series); err != nil {
		return err
	}
	if err := p.collectRevisions(includes.revisions); err != nil {
		return err
	}
	return r.included.err
}

// forEachReferencedID calls fn with each ID that f produces, and reports whether f has any values.
func (p *projector) forEachReferencedID(f *reference, fn func(id string)) bool {
	found := false
	f.WalkReferences(&p.slots, func(v jsondoc.Value) bool {
		found = true
		f.forEachID(v, fn)
		return true
	})
	return found
}

// forEachID calls fn with each ID that a value of f may refer to.
func (f *reference) forEachID(v jsondoc.Value, fn func(id string)) {
	var buf [2]string
	for _, id := range f.pattern.AppendIDs(buf[:0], v) {
		fn(id)
	}
}

// forEachString calls fn with each string at f. It reports whether the path has any values.
func (p *projector) forEachString(f *field, fn func(string)) bool {
	found := false
	f.WalkReferences(&p.slots, func(v jsondoc.Value) bool {
		if found = true; v.Kind() == jsondoc.String {
			fn(v.Str())
		}
		return true
	})
	return found
}

// forEachDocumentID calls fn with each document ID that f denotes. f is an alias, a path to IDs, or
// nil for the row itself.
func (p *projector) forEachDocumentID(f *field, fn func(id string)) {
	switch {
	case f == nil:
		if p.row.IsDocument() {
			fn(p.row.Document.ID)
		}
	case !f.IsWholeDocument():
		p.forEachString(f, fn)
	default:
		if id := p.referencedID(f); id != "" {
			fn(id)
		}
	}
}

// collectProjectedIncludes looks for IDs in the JSON of a projected row, at the paths where the
// row's document has no value.
func (r *Result) collectProjectedIncludes(text []byte) error {
	if r.plan.includes == nil || len(r.included.unresolved) == 0 {
		return nil
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return fmt.Errorf("read a projected row: %w", err)
	}
	for _, f := range r.included.unresolved {
		root, path := f.Locate(doc.Root())
		path.WalkReferences(root, func(v jsondoc.Value) bool {
			f.forEachID(v, r.included.addID)
			return true
		})
	}
	return nil
}

// IncludedDocument is a document that a row refers to.
type IncludedDocument struct {
	docstore.Document
	Conflicted bool // the document is in conflict, and only its ID and change vector are set
}

// IncludedDocuments yields the documents that the include clause and scripts requested for the rows
// read so far, without duplicates and in order of first appearance. IDs without a document are
// skipped. Document.Data is valid until the next document is requested. It stops at the first error.
func (r *Result) IncludedDocuments() iter.Seq2[IncludedDocument, error] {
	return func(yield func(IncludedDocument, error) bool) {
		if err := r.included.err; err != nil {
			yield(IncludedDocument{}, err)
			return
		}
		for _, id := range r.included.ids {
			doc, ok, err := r.store.Get(r.tx, id)
			c, inConflict := errors.AsType[*docstore.InConflictError](err)
			if inConflict {
				doc = docstore.Document{ID: c.ID, ChangeVector: c.ChangeVector}
			} else if err != nil {
				yield(IncludedDocument{}, fmt.Errorf("include document %q: %w", id, err))
				return
			}
			if (ok || inConflict) && !yield(IncludedDocument{Document: doc, Conflicted: inConflict}, nil) {
				return
			}
		}
	}
}

// Included holds the included data other than documents. Each list is nil if the query requests
// nothing of that kind.
type Included struct {
	CompareExchangeKeys []string // keys of compare-exchange values
	Counters            []IncludedCounters
	Series              []IncludedSeries
	Revisions           []IncludedRevision
}

// Included returns the included data, other than documents, of the rows read so far.
func (r *Result) Included() Included {
	includes, s := r.plan.includes, &r.included
	included := Included{CompareExchangeKeys: s.compareExchangeKeys, Counters: s.counters, Series: s.series, Revisions: s.revisions}
	if includes == nil {
		return included
	}
	if len(includes.compareExchange) > 0 {
		included.CompareExchangeKeys = emptyIfNil(included.CompareExchangeKeys)
	}
	if len(includes.counters) > 0 {
		included.Counters = emptyIfNil(included.Counters)
	}
	if len(includes.series) > 0 {
		included.Series = emptyIfNil(included.Series)
	}
	if len(includes.revisions) > 0 {
		included.Revisions = emptyIfNil(included.Revisions)
	}
	return included
}

func emptyIfNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
