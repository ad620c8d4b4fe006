package docstore

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// write holds the state of one write in progress. Its buffers are reused, so later writes allocate
// little. It copies all that it reads from pages, which the first change to tx invalidates.
type write struct {
	store         *Store
	tx            *storage.WriteTx
	verb          string
	expected      Expected
	clusterTx     ClusterTx      // zero for an ordinary write
	importOptions RestoreOptions // options of an import; other writes also set its HasRevisions or SkipRevision
	err           error          // the first error; all later steps do nothing

	id    string // as given, generated, or already stored
	input inputDocument
	state state // the store's state; once write.stamp has run, its etag is this write's
	at    time.Time

	newFlags   Flags
	extensions docrow.Extensions // the document's extension lists; may point into oldFlagsField

	needsOldBody bool // load must read the stored body into oldBody
	exists       bool // a document is stored, and is replaced or deleted
	conflicted   bool // conflicting versions are stored, and the write resolves them
	isMerged     bool // other replicas may not reproduce the write's merge, so its row gets docrow.Late
	wasDeleted   bool // a tombstone is stored, which a put removes
	// the change to the counts of oldCollectionKey from removing that document or tombstone
	removedCounts counts
	oldDictionary uint32     // the dictionary of the stored document; 0 for none
	stored        storedBody // the new body in its stored form
	addedCounts   counts     // the change to the counts of collectionKey

	policy        *docpolicy.Revisions // the collection's revision policy; nil if the write creates no revision
	savesPrevious bool                 // save the stored version as a revision, unless it has one
	// previousSnapshot holds the counter and time series snapshots for that revision, if those
	// extensions have already changed.
	previousSnapshot *Extensions
	hadRevisions     bool          // the deleted document had revisions
	recordsRemovals  bool          // leave a removal record for each removed revision; for explicit removals
	removalScope     *removalScope // computed when the first revision is removed; nil before that
	oldTicks         [8]byte       // the time of the stored document
	oldEtag          int64         // the etag of the stored document

	automatic      bool   // the server started the write, not a user
	origin         Origin // zero if the write is its own origin
	oldOrigin      Origin // the origin of the stored document or tombstone
	oldRankTicks   int64  // the time by which that row ranks; the highest of conflicting versions
	wasIndexOutput bool   // an index wrote that row

	dates, oldDates dates // the schedule times of the new and of the stored document

	etagBytes, ticksBytes [8]byte
	documentEtag          int64 // the etag of the document; its revision takes the next one
	fields                [documentFields][]byte

	buffers
}

// buffers holds the memory that one write passes on to the next.
type buffers struct {
	key              []byte // the lower-case ID
	idBytes          []byte // the ID
	collection       []byte // the collection name as first written
	collectionKey    []byte // the lower-case collection name, followed by a zero byte
	oldCollectionKey []byte // the collection key of the stored document or tombstone
	oldVector        []byte // the change vector of the stored document or tombstone
	vector           []byte // the change vector of this write
	record           []byte // a value for one of the auxiliary trees
	oldFlagsField    []byte // the flags field of the stored document, which includes its extension lists
	flagsField       []byte // the flags field of this write
	oldBody          []byte // the body of the stored document
	revisionKey      []byte // the key or key prefix of a revision of the document
	revisionFlags    []byte // the flags field of the new revision
	text, data       []byte // the stripped document, as JSON text and parsed
	compressed       []byte // a compressed body
	parser           jsondoc.Parser
}

// truncate empties the buffers, and releases any that a huge document has grown beyond
// scratchBytesMax.
func (b *buffers) truncate() {
	for _, p := range [...]*[]byte{
		&b.key, &b.idBytes, &b.collection, &b.collectionKey, &b.oldCollectionKey, &b.oldVector, &b.vector, &b.record,
		&b.text, &b.data, &b.oldFlagsField, &b.flagsField, &b.oldBody, &b.revisionKey, &b.revisionFlags, &b.compressed,
	} {
		if *p = (*p)[:0]; cap(*p) > scratchBytesMax {
			*p = nil
		}
	}
}

// startWrite resets the store's reusable write and returns it. verb labels the kind of write. Some
// steps compare it with constants such as verbApply, and a *ConflictError shows "Put" or "Delete".
// Any other label has no effect.
func (s *Store) startWrite(tx *storage.WriteTx, verb string, e Expected) *write {
	w := &s.scratch
	w.reset()
	w.store, w.tx, w.verb, w.expected, w.clusterTx = s, tx, verb, e, ClusterTx{}
	w.state, w.err = s.stateForWrite(tx)
	return w
}

// finishPut ends a put, and returns the stored document or the first error.
func (w *write) finishPut() (Document, error) {
	if w.err != nil {
		return Document{}, w.finish()
	}
	d := Document{
		ID: w.id, Etag: w.documentEtag, ChangeVector: string(w.vector), LastModified: ticksToTime(timeToTicks(w.at)),
		Flags: w.newFlags, Extensions: w.extensions, Collection: w.store.names.intern(w.collection), Data: w.input.data,
	}
	if w.store.events != nil { // checking here avoids allocating the event
		w.store.RecordChange(changes.Document{Type: changes.Put, ID: d.ID, Collection: d.Collection, ChangeVector: d.ChangeVector})
	}
	return d, w.finish()
}

// finishUnchanged ends a put that has nothing to write, and returns the stored document.
func (w *write) finishUnchanged() (Document, error) {
	s, tx, id := w.store, w.tx, w.id
	if err := w.finish(); err != nil {
		return Document{}, err
	}
	d, _, err := s.Get(tx, id)
	return d, err
}

// finishDelete ends a delete of an existing document, and returns the tombstone or the first error.
func (w *write) finishDelete() (Tombstone, bool, error) {
	if w.err != nil {
		return Tombstone{}, false, w.finish()
	}
	t := Tombstone{
		ID: w.id, Etag: w.documentEtag, ChangeVector: string(w.vector), DeletedAt: ticksToTime(timeToTicks(w.at)),
		Collection: w.store.names.intern(w.collection),
	}
	w.store.RecordChange(changes.Document{Type: changes.Delete, ID: t.ID, Collection: t.Collection, ChangeVector: t.ChangeVector})
	return t, true, w.finish()
}

// finish drops the references to the caller's data, and returns the first error.
func (w *write) finish() error {
	err := w.err
	w.policy, w.previousSnapshot = nil, nil
	w.tx, w.input, w.state, w.fields, w.stored = nil, inputDocument{}, state{}, [documentFields][]byte{}, storedBody{}
	return err
}

// reset clears the state of the previous write.
func (w *write) reset() {
	w.truncate()
	w.recordsRemovals, w.removalScope = false, nil
	w.hadRevisions, w.policy, w.oldDictionary, w.importOptions = false, nil, 0, RestoreOptions{}
	w.savesPrevious, w.previousSnapshot = false, nil
	w.automatic, w.wasIndexOutput = false, false
	w.origin, w.oldOrigin = Origin{}, Origin{}
	w.needsOldBody, w.exists, w.wasDeleted, w.removedCounts, w.addedCounts = false, false, false, counts{}, counts{}
	w.dates, w.oldDates, w.conflicted, w.isMerged = dates{}, dates{}, false, false
	w.id, w.input, w.newFlags, w.extensions, w.err = "", inputDocument{}, 0, docrow.Extensions{}, nil
}
