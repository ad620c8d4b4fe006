package docstore

import "github.com/rookerydb/rookery/internal/storage"

// Parts keeps what documents have besides their bodies, in tables of its own. The store calls it in the middle of a write, so it must not
// call methods of the store that write. What it gets lies in memory that is valid until it returns.
type Parts interface {
	// Dropped tells that the document with this lower-case id is deleted, and had e. It is called for every document: one without lists may
	// have had something that is remembered. What other replicas have to learn of that is written with etags from stamps; nil says that the delete was
	// made on another replica, which tells of it.
	Dropped(tx *storage.WriteTx, key []byte, e Extensions, stamps Stamps) error
	// Found returns the lists of what is there before the document with this lower-case id, which is about to be made: other replicas have sent it ahead, or added it when they did
	// not know yet that an earlier document was deleted. Attachments are not among it.
	Found(tx storage.Tx, key []byte) (Extensions, error)
	// AttachmentList returns the list of the attachments stored under this lower-case ID, or nil.
	AttachmentList(tx storage.Tx, key []byte) ([]byte, error)
	// Remains examines the counters and time series stored under this lower-case ID.
	Remains(tx storage.Tx, key []byte, isSettled RowFilter) (Remains, error)
	// Revived tells that there is a document again under this lower-case id, written here, which has no attachments. What other replicas had attached to the deleted one is of no use any more.
	Revived(tx *storage.WriteTx, key []byte) error
	// Vanished tells that the tombstone of the document with this lower-case id is removed. What tells that parts of it were deleted goes with it.
	Vanished(tx *storage.WriteTx, key []byte) error
	// Kept tells that a revision is made of the document, which has e, and in it a list. It returns what the revision says of that in its metadata, and how many etags
	// what it holds takes, behind that of the revision.
	Kept(tx *storage.WriteTx, key []byte, e Extensions) (kept Extensions, etags int64, err error)
	// Forgotten tells that a revision is removed for which Kept returned e.
	Forgotten(tx *storage.WriteTx, e Extensions) error
}

// Stamps gives etags in the middle of a write.
type Stamps interface {
	// StampPart returns the next etag, and the change vector of a write with it.
	StampPart() (etag int64, vector []byte, err error)
}

// StampPart implements Stamps.
func (w *write) StampPart() (etag int64, vector []byte, err error) {
	w.state.etag++
	vector, err = w.store.appendVector(nil, nil, w.state.etag)
	return w.state.etag, vector, err
}

// dropParts tells who keeps them that the document's extensions go with it.
func (w *write) dropParts() {
	if w.err != nil || w.store.parts == nil {
		return
	}
	var stamps Stamps = w
	if w.verb == verbApply { // this replica may have more than the delete has seen
		stamps = nil
	}
	w.err = w.store.parts.Dropped(w.tx, w.key, w.extensions, stamps)
}

// findParts has a document that is made tell of what was there before it.
func (w *write) findParts() {
	if w.err != nil || w.exists || w.store.parts == nil {
		return
	}
	var found Extensions
	if found, w.err = w.store.parts.Found(w.tx, w.key); found.Flags() != 0 || w.conflicted {
		w.extensions.Counters, w.extensions.TimeSeries = found.Counters, found.TimeSeries
		w.newFlags = w.newFlags&^(HasCounters|HasTimeSeries) | w.extensions.Flags()
	}
}

// keepParts returns what a revision says of e.
func (w *write) keepParts(e Extensions) Extensions {
	if w.err != nil || w.store.parts == nil || e.Flags() == 0 {
		return e
	}
	kept, etags, err := w.store.parts.Kept(w.tx, w.key, e)
	w.err = err
	w.state.etag += etags
	return kept
}

// forgetParts lets go of what a revision held.
func (w *write) forgetParts(e Extensions) {
	if w.err == nil && w.store.parts != nil && e.Flags() != 0 {
		w.err = w.store.parts.Forgotten(w.tx, e)
	}
}
