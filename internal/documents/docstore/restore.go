package docstore

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// What comes from elsewhere, such as a file, is written like anything else: with an etag and a change vector of this store, so that nobody who follows it misses it. But
// it keeps the time of its last change, and has a past of its own.

// Restored says what a put keeps of a document that comes from elsewhere. The zero value is a document that is written now.
type Restored struct {
	At time.Time // of the last change there; zero: now
	// HasRevisions says that the revisions come as well (RestoreRevision): the document is said to have some, and none is made of this write.
	HasRevisions bool
	SkipRevision bool // none is made of this write, whatever the policy says
	// Attachments is the list of what was attached to the document just now, if SetAttachments says so; nil for none.
	Attachments    []byte
	SetAttachments bool
}

// takeRestored gives the write what it has from elsewhere.
func (w *write) takeRestored(r Restored) {
	w.restored = r
	if w.err == nil && r.SetAttachments {
		w.extensions.Attachments = r.Attachments
		w.newFlags = w.newFlags&^HasAttachments | w.extensions.Flags()&HasAttachments
	}
}

// Quietly runs fn, in which Extend keeps the time of a document and makes no revision of it: what is added to the document belonged to it before, elsewhere. Like a write it is
// for the one writer.
func (s *Store) Quietly(fn func() error) error {
	s.quiet = true
	defer func() { s.quiet = false }()
	return fn()
}

// restoredAt is the time that a write keeps; false when it is written now.
func (w *write) restoredAt() (time.Time, bool) {
	if w.store.quiet && w.exists && w.verb == verbExtend {
		return timeOf(int64(binary.BigEndian.Uint64(w.oldTicks[:]))), true
	}
	return w.restored.At, !w.restored.At.IsZero()
}

// IsStored reports whether to put in would change nothing: the document is there, was changed last at in.Restored.At, and is the same but for what belongs to it. Of a document in conflict it is enough that one
// of its versions is so. With in.SkipUnchanged, the time of a document does not matter.
func (s *Store) IsStored(tx *storage.WriteTx, in Put) (bool, error) {
	_, ok, err := s.documents.Get(tx, appendFolded(nil, in.ID))
	if err != nil || !ok && s.conflicts.Count(tx) == 0 {
		return false, err // mostly: no body has to be looked at
	}
	if !ok {
		v := Version{Document: Document{ID: in.ID, Data: in.Data}}
		w := s.startVersion(tx, &v)
		_, ok = w.versionOf(in.Restored.At)
		return ok, w.done()
	}
	w := s.startWrite(tx, "IsStored", Any())
	w.readGiven(in)
	w.lookFor(in.ID)
	w.keepsBody = true
	w.load()
	if w.err != nil || !in.SkipUnchanged && !w.isOf(in.Restored.At) || w.wouldMove() {
		return false, w.done()
	}
	w.checkCollection()
	w.stripGiven()
	same := w.isUnchanged()
	return same, w.done()
}

// isOf reports whether the document that is there was changed last at t.
func (w *write) isOf(t time.Time) bool {
	return int64(binary.BigEndian.Uint64(w.oldTicks[:])) == ticksOf(t)
}

// wouldMove reports whether the given document is in another collection than the one that is there.
func (w *write) wouldMove() bool {
	return !bytes.Equal(append(appendFolded(nil, w.given.name()), 0), w.oldCollectionKey)
}

// RestoredRevision is a revision that comes from elsewhere.
type RestoredRevision struct {
	ID           string
	ChangeVector string // by which it is found; not empty
	At           time.Time
	Flags        Flags       // DeleteRevision for a delete; those that speak of extensions are taken from these
	Extensions   Extensions  // as revisions have them
	Data         jsondoc.Doc // of a delete: the collection in the metadata
	SameVector   bool        // it comes from another copy of the database: ChangeVector means here what it means there
	Exact        bool        // it comes from a backup: it is stored as it is, and no other goes for it
}

// verbRestore tells a write of RestoreRevision.
const verbRestore = "RestoreRevision"

// RestoreRevision stores a revision behind those that the document has. One that is there already is not stored again. When it is the state that the document
// has now, it is called by the document's change vector, as revisions are.
//
// *InvalidIDError, *InvalidDocumentError, *VectorError; then nothing was written.
func (s *Store) RestoreRevision(tx *storage.WriteTx, in RestoredRevision) (stored bool, err error) {
	if in.Exact {
		err := s.putRevisionExactly(tx, &in)
		return err == nil, err
	}
	w := s.startWrite(tx, verbRestore, Any())
	w.readGiven(Put{ID: in.ID, Data: in.Data})
	w.checkRestored(in)
	w.lookFor(in.ID)
	w.keepsBody = true
	w.load()
	w.settleCollection()
	w.stripGiven()
	if w.err != nil {
		return false, w.done()
	}
	vector := []byte(in.ChangeVector)
	if !in.SameVector {
		vector = w.vectorHere(in, vector)
	}
	if removed, err := s.isRemoved(tx, w.key, vector, ticksOf(in.At)); err != nil || removed && in.SameVector {
		w.err = err
		return false, w.done()
	} else if removed { // others would not take it any more
		vector, w.err = s.appendVector(nil, vector, w.state.etag+1)
	}
	there, known, err := s.savedAs(tx, w.key, vector)
	var replaced []byte
	if known && err == nil && in.SameVector {
		replaced, known = joinRevision(&in, there)
	}
	if err != nil || known {
		w.err = err
		return false, w.done()
	}
	w.addRestored(&in, vector)
	w.dropRevision(replaced)
	w.at = s.now()
	if in.SameVector {
		w.purgeJoined()
	} else if policy := s.revisionPolicy(w.collectionKey); policy != nil {
		w.purge(policy)
	}
	w.putState()
	return w.err == nil, w.done()
}

// addRestored stores the given document as a revision with that change vector.
func (w *write) addRestored(in *RestoredRevision, vector []byte) {
	w.idBytes = append(w.idBytes[:0], w.id...)
	r := revision{vector: vector, flags: in.Flags &^ docrow.HasExtensions, extensions: in.Extensions, body: w.given.data, asKept: true}
	binary.BigEndian.PutUint64(r.ticks[:], uint64(ticksOf(in.At)))
	w.addRevision(r)
}

// vectorHere returns by which change vector a revision is found that is the state which the document, or one of its versions, has now.
func (w *write) vectorHere(in RestoredRevision, vector []byte) []byte {
	if planted.Is(planted.RestoreAnew) || in.Flags&DeleteRevision != 0 {
		return vector
	}
	if w.exists && w.isOf(in.At) && bytes.Equal(w.oldBody, w.given.data) {
		return w.previous
	}
	if version, ok := w.versionOf(in.At); ok {
		return version
	}
	return vector
}

// checkRestored refuses what no revision can be called.
func (w *write) checkRestored(in RestoredRevision) {
	if w.err == nil {
		w.err = checkID(in.ID)
	}
	if w.err != nil {
		return
	}
	if v, err := changevector.Parse(in.ChangeVector); err != nil || in.ChangeVector == "" || v.String() != in.ChangeVector {
		w.err = &VectorError{ID: in.ID, ChangeVector: in.ChangeVector}
	}
}

// settleCollection finds the collection of a revision, which may be another than that of the document that is there.
func (w *write) settleCollection() {
	if w.err != nil {
		return
	}
	w.collectionKey = append(appendFolded(w.collectionKey, w.given.name()), 0)
	switch {
	case w.exists && bytes.Equal(w.collectionKey, w.oldCollectionKey):
	case string(w.collectionKey) == EmptyCollection+"\x00":
		w.collection = append(w.collection[:0], EmptyCollection...)
	default:
		w.collection, w.err = appendCollectionName(w.collection[:0], w.tx, w.collectionKey, w.given.collection)
	}
}

// VectorError reports a revision from elsewhere without a change vector that it can be found by. Nothing was written.
type VectorError struct{ ID, ChangeVector string }

// Kind implements the fault package's contract.
func (e *VectorError) Kind() fault.Kind { return fault.Invalid }

func (e *VectorError) Error() string {
	return "revision of \"" + e.ID + "\": \"" + e.ChangeVector + "\" is no change vector"
}
