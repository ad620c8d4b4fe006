package feed

import (
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Counters and time series lie in rows that hold many writes, and each replica divides them in its own way. So a vector does not name a version of such a row, and neither cuts nor
// lists can speak for it. A position has one more vector instead: all that the owner knew in a snapshot whose rows are all done. Any row inside it has only writes that were handled.
//
// A new owner may lack one of those writes, and deliver the older value together with another write. So it claims no more than it has, and sees to it that no replica passes over
// rows by its etags or bookmarks: the write comes again, whoever has it.

// Part says what has changed of a document's counters or time series. A consumer sets values by it, so that repeats do no harm.
type Part struct {
	// Counters are those of the group that has changed, also the deleted ones, whose Parts are not live.
	Counters []counter.Counter

	// Series is a name in lower case. Its entries from From to To, both included, have changed. Only if Cleared may some have gone.
	Series   string
	From, To timeseries.Instant
	Cleared  bool

	// Early says that the row of the document itself is yet to come.
	Early bool
}

func (s Source) hasParts() bool { return (s.Counters || s.TimeSeries) && !s.Revisions }

func (s Source) partSteps(tx storage.Tx, store *bundle.Store, after int64) iter.Seq2[*step, error] {
	var kinds bundle.Kinds
	if s.Counters {
		kinds |= bundle.KindsOf(bundle.Counters)
	}
	if s.TimeSeries {
		kinds |= bundle.KindsOf(bundle.TimeSeries, bundle.DeletedRanges)
	}
	return func(yield func(*step, error) bool) {
		for change, err := range store.Feed(tx, after, kinds) {
			var next step
			if err == nil {
				id, _ := change.Owner()
				next, err = s.ownerStep(tx, store, id)
			}
			next.etag, next.part = change.Etag, &change
			if !yield(&next, err) || err != nil {
				return
			}
		}
	}
}

// ownerStep returns the step of the document that a part belongs to. Its doc is nil if the source has none.
func (s Source) ownerStep(tx storage.Tx, store *bundle.Store, id string) (step, error) {
	if found, ok, err := s.stepOf(tx, store, id); err != nil || ok {
		return found, err
	}
	for _, name := range s.followed() {
		if doc, ok, err := store.ConflictStep(tx, name, id); err != nil || ok {
			return step{doc: &doc, collection: name}, err
		}
	}
	return step{}, nil
}

// decodePart completes the row of a document. That of one which is gone becomes its delete: it may come back before that is read, and the consumer must then have nothing of
// it, or it would not ask for this change. One in conflict has no body.
func decodePart(store *bundle.Store, step *step, row *Row) (err error) {
	part := &Part{Early: row.Etag > step.etag, Cleared: step.part.Kind == bundle.DeletedRanges}
	if step.doc.Kind == docstore.StepInConflict {
		row.Deleted, part.Early = false, false
	}
	if row.Etag = step.etag; row.Deleted {
		return nil
	}
	if row.Part = part; step.part.Kind != bundle.Counters {
		_, part.Series = step.part.Owner()
		part.From, part.To, err = step.part.Span()
		return err
	}
	for c, err := range store.CountersOfChange(step.part) {
		if err != nil {
			return err
		}
		part.Counters = append(part.Counters, c)
	}
	return nil
}

// partClaims are what a cursor's next position says of parts.
type partClaims struct {
	handled vector
	marks   []mark // the oldest, so that one gets through under load, and the newest
	reach   vector // contains the rows that were yielded
}

// mark is a snapshot of which all rows were yielded.
type mark struct {
	known vector
	last  int64
}

// isBehind tells whether the replica did not know yet that it has all writes in some row.
func (p *partClaims) isBehind() bool { return !docstore.Contains(p.handled, p.reach) }

// accept takes the marks up to an etag before which no row is open, and returns what is handled.
func (p *partClaims) accept(front int64) vector {
	for len(p.marks) > 0 && p.marks[0].last <= front {
		p.handled, p.marks = p.marks[0].known, p.marks[1:]
	}
	return p.handled
}

// markParts notes a snapshot that was read to its end.
func (c *Cursor) markParts(tx storage.Tx, last int64) error {
	if !c.source.hasParts() {
		return nil
	}
	known, err := knownIn(tx, c.db.Store())
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && c.at >= c.upto { // else it was rewound meanwhile
		c.parts.accept(c.front())
		c.parts.marks = append(c.parts.marks[:min(len(c.parts.marks), 1)], mark{known: withoutZeros(known), last: last})
	}
	return err
}

// markPartsIfIdle takes in what the replica has learned since the last Read, if no row waits.
func (c *Cursor) markPartsIfIdle() error {
	c.mu.Lock()
	at, isDue := c.at, c.parts.isBehind() && c.front() == c.upto && c.at == c.upto
	c.mu.Unlock()
	if !isDue {
		return nil
	}
	return c.db.View(func(tx *storage.ReadTx) error {
		if more, err := c.source.hasAfter(tx, c.db.Store(), at); more || err != nil {
			return err
		}
		return c.markParts(tx, at)
	})
}

// takeOverParts fits a position of another owner to this replica.
func (p *position) takeOverParts(tx storage.Tx, store *bundle.Store, s Source) error {
	tag, id := store.Owner()
	if !s.hasParts() || !slices.ContainsFunc(p.read, func(e changevector.Entry) bool { return e.Tag != tag || e.DatabaseID != id }) {
		return nil
	}
	known, err := knownIn(tx, store)
	if err != nil {
		return err
	}
	// A document that arrives after its parts must come as a row, too: they were passed over.
	for i := range p.cuts {
		p.cuts[i].done = withoutZeros(changevector.Least(p.cuts[i].done, known))
	}
	p.beyond = slices.DeleteFunc(p.beyond, func(v vector) bool { return !docstore.Contains(known, v) })
	p.parts, p.read, p.epoch = withoutZeros(changevector.Least(p.parts, known)), nil, 0
	return nil
}
