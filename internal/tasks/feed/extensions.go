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

// An extension row is a stored row of counters or of a time series. Such a row holds many writes,
// and each replica divides the writes among rows differently. A change vector therefore does not
// identify a version of an extension row, and neither cuts nor listed versions can cover it.
// Instead, a position has one more vector, position.extensions: the owner's known vector in a
// snapshot whose rows are all done. An extension row that this vector contains has only handled
// writes.
//
// A new owner may lack one of those writes, and deliver the older value together with another
// write. It therefore lowers the vector to the writes that it has, and discards the position's
// etags and bookmarks so that no replica skips rows because of them. The write is then delivered
// again by any later owner that has it.

// ExtensionChange describes a change to a document's counters or time series. Consumers use it to
// set absolute values, so duplicates are harmless.
type ExtensionChange struct {
	// Counters holds all counters that are stored in the changed extension row. It includes deleted
	// counters, for which Parts.Live reports false.
	Counters []counter.Counter

	// Series is the lower-case name of a time series whose entries in [From, To] have changed.
	// Entries may have been deleted only if MayHaveDeletes is set.
	Series         string
	From, To       timeseries.Instant
	MayHaveDeletes bool

	// BeforeDocument indicates that the document's own row comes later in the feed.
	BeforeDocument bool
}

func (s Source) hasExtensions() bool { return (s.Counters || s.TimeSeries) && !s.Revisions }

func (s Source) extensionSteps(tx storage.Tx, store *bundle.Store, after int64) iter.Seq2[*step, error] {
	var kinds bundle.Kinds
	if s.Counters {
		kinds |= bundle.NewKinds(bundle.Counters)
	}
	if s.TimeSeries {
		kinds |= bundle.NewKinds(bundle.TimeSeries, bundle.DeletedRanges)
	}
	return func(yield func(*step, error) bool) {
		for change, err := range store.Feed(tx, after, kinds) {
			var next step
			if err == nil && !change.IsExpiredRange() { // A step without a document is skipped.
				id, _ := change.DocumentAndSeries()
				next, err = s.owningDocumentStep(tx, store, id)
			}
			next.etag, next.extension = change.Etag, &change
			if !yield(&next, err) || err != nil {
				return
			}
		}
	}
}

// owningDocumentStep returns the step of the document that an extension row belongs to. Its doc is
// nil if the document is not in the source.
func (s Source) owningDocumentStep(tx storage.Tx, store *bundle.Store, id string) (step, error) {
	if found, ok, err := s.latestStep(tx, store, id); err != nil || ok {
		return found, err
	}
	for _, name := range s.collectionNames() {
		if doc, ok, err := store.ChangeFeed().ConflictStep(tx, name, id); err != nil || ok {
			return step{doc: &doc, collection: name}, err
		}
	}
	return step{}, nil
}

// decodeExtension adds the extension change to row, which holds the owning document. The row of a
// document in conflict has no body.
//
// If the document is deleted, the extension change is skipped, and row becomes the delete of the
// document. The consumer cannot be left to wait for the tombstone, because the document may be
// recreated before its tombstone is read. The consumer would then still hold the old document, and
// would have no reason to request the skipped change.
func decodeExtension(store *bundle.Store, step *step, row *Row) (err error) {
	change := &ExtensionChange{BeforeDocument: row.Etag > step.etag, MayHaveDeletes: step.extension.Kind == bundle.DeletedRanges}
	if step.doc.Kind == docstore.StepInConflict {
		row.Deleted, change.BeforeDocument = false, false
	}
	if row.Etag = step.etag; row.Deleted {
		return nil
	}
	if row.ExtensionChange = change; step.extension.Kind != bundle.Counters {
		_, change.Series = step.extension.DocumentAndSeries()
		change.From, change.To, err = step.extension.Span()
		return err
	}
	for c, err := range store.CountersInChange(step.extension) {
		if err != nil {
			return err
		}
		change.Counters = append(change.Counters, c)
	}
	return nil
}

// extensionProgress is the state from which a cursor computes position.extensions.
type extensionProgress struct {
	// handled is the current value of position.extensions.
	handled vector
	// checkpoints holds the snapshots that Read has finished, but whose rows may still be open.
	// There are at most two. A new checkpoint replaces the second but never the first, so that the
	// handled vector advances even if new rows keep arriving.
	checkpoints  []extensionCheckpoint
	yieldedBound vector // upper bound of the extension rows that were yielded
}

// extensionCheckpoint describes a snapshot whose rows have all been yielded, by the replica's known
// vector in it and by its last etag. Once no row up to lastEtag is open, all extension writes in
// the known vector are handled.
type extensionCheckpoint struct {
	known    vector
	lastEtag int64
}

// isBehind reports whether some yielded extension row has writes that p.handled does not contain
// yet.
func (p *extensionProgress) isBehind() bool {
	return !changevector.ContainsLocalWrites(p.handled, p.yieldedBound)
}

// promote applies the checkpoints up to closedUpTo, the etag up to which no row is open, and
// returns the handled vector.
func (p *extensionProgress) promote(closedUpTo int64) vector {
	for len(p.checkpoints) > 0 && p.checkpoints[0].lastEtag <= closedUpTo {
		p.handled, p.checkpoints = p.checkpoints[0].known, p.checkpoints[1:]
	}
	return p.handled
}

// checkpointExtensions records that Read has reached the end of the snapshot tx, and that the
// source has no rows in it after the given etag.
func (c *Cursor) checkpointExtensions(tx storage.Tx, last int64) error {
	if !c.source.hasExtensions() {
		return nil
	}
	known, err := knownVector(tx, c.db.Store())
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && c.readPos >= c.readUpTo { // otherwise the cursor was rewound in the meantime
		c.extensions.promote(c.closedUpTo())
		c.extensions.checkpoints = append(c.extensions.checkpoints[:min(len(c.extensions.checkpoints), 1)],
			extensionCheckpoint{known: withoutZeros(known), lastEtag: last})
	}
	return err
}

// checkpointExtensionsIfIdle picks up advances of the replica's known vector since the last Read,
// provided that no row is open or pending.
func (c *Cursor) checkpointExtensionsIfIdle() error {
	c.mu.Lock()
	readPos, isDue := c.readPos, c.extensions.isBehind() && c.closedUpTo() == c.readUpTo && c.readPos == c.readUpTo
	c.mu.Unlock()
	if !isDue {
		return nil
	}
	return c.db.View(func(tx *storage.ReadTx) error {
		if more, err := c.source.hasRowsAfter(tx, c.db.Store(), readPos); more || err != nil {
			return err
		}
		return c.checkpointExtensions(tx, readPos)
	})
}

// takeOverExtensions adapts another owner's saved position to this replica, as the comment at the
// top of the file describes. It recognizes such a position by an entry in p.closedEtags that is not
// for this replica's current ID. Resetting p.epoch invalidates the bookmarks.
func (p *position) takeOverExtensions(tx storage.Tx, store *bundle.Store, s Source) error {
	tag, id := store.LastWriter()
	if !s.hasExtensions() || !slices.ContainsFunc(p.closedEtags, func(e changevector.Entry) bool { return e.Tag != tag || e.DatabaseID != id }) {
		return nil
	}
	known, err := knownVector(tx, store)
	if err != nil {
		return err
	}
	// Lower the cuts and the listed versions too. Extension rows that arrive before their document
	// are skipped, so a document that this replica lacks must be delivered as a row when it
	// arrives.
	for i := range p.cuts {
		p.cuts[i].bound = withoutZeros(changevector.Intersect(p.cuts[i].bound, known))
	}
	p.listed = slices.DeleteFunc(p.listed, func(v vector) bool { return !changevector.ContainsLocalWrites(known, v) })
	p.extensions, p.closedEtags, p.epoch = withoutZeros(changevector.Intersect(p.extensions, known)), nil, 0
	return nil
}
