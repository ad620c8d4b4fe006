package docstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// An imported document, for example from a dump, is written like any other. It gets an etag and a
// change vector from this store, so that readers of the change feed see it. But it keeps its
// last-modified time, and can bring its own revisions. The names in this file call such an import a
// restore; verbatim.go restores backups.

// RestoreOptions describes what a put preserves of an imported document. The zero value means an
// ordinary write.
type RestoreOptions struct {
	At time.Time // the original last-modified time; zero means now
	// HasRevisions indicates that the revisions are imported too (see RestoreRevision). The
	// document gets the HasRevisions flag, and this write creates no revision.
	HasRevisions bool
	SkipRevision bool // create no revision for this write, regardless of the policy
	// Attachments replaces the document's attachment list if SetAttachments is true. nil means no
	// attachments.
	Attachments    []byte
	SetAttachments bool
}

func (w *write) applyRestoreOptions(r RestoreOptions) {
	w.importOptions = r
	if w.err == nil && r.SetAttachments {
		w.extensions.Attachments = r.Attachments
		w.newFlags = w.newFlags&^HasAttachments | w.extensions.Flags()&HasAttachments
	}
}

// WithRestoreMode runs fn in a mode in which UpdateExtensions keeps a document's time and creates
// no revision. It is for importing extensions that the document already had in its original
// database. Only the writer may call it.
func (s *Store) WithRestoreMode(fn func() error) error {
	s.restoring = true
	defer func() { s.restoring = false }()
	return fn()
}

// restoredAt returns the original time that the write must keep. It returns false for a write that
// gets the current time.
func (w *write) restoredAt() (time.Time, bool) {
	if w.store.restoring && w.exists && w.verb == verbUpdateExtensions {
		return ticksToTime(w.storedTicks()), true
	}
	return w.importOptions.At, !w.importOptions.At.IsZero()
}

// IsStored reports whether Put(tx, in) would change nothing: the document exists, was last modified
// at in.Restore.At, and is identical except for its extensions. For a document in conflict, one
// matching version is enough. If in.SkipUnchanged is true, the time of a document is ignored.
func (s *Store) IsStored(tx *storage.WriteTx, in Put) (bool, error) {
	_, ok, err := s.documents.Get(tx, appendFolded(nil, in.ID))
	if err != nil || !ok && s.conflicts.Count(tx) == 0 {
		return false, err // the common case, which needs no body
	}
	if !ok {
		v := Version{Document: Document{ID: in.ID, Data: in.Data}}
		w := s.startVersion(tx, &v)
		_, ok = w.findVersion(in.Restore.At)
		return ok, w.finish()
	}
	w := s.startWrite(tx, "IsStored", Any())
	w.parseInput(in)
	w.setID(in.ID)
	w.needsOldBody = true
	w.load()
	if w.err != nil || !in.SkipUnchanged && !w.wasModifiedAt(in.Restore.At) || w.wouldMove() {
		return false, w.finish()
	}
	w.checkCollection()
	w.updateArchived(&in)
	w.stripInput()
	same := w.isUnchanged()
	return same, w.finish()
}

// wasModifiedAt reports whether the stored document was last modified at t.
func (w *write) wasModifiedAt(t time.Time) bool {
	return w.storedTicks() == timeToTicks(t)
}

// wouldMove reports whether the input document is in a different collection than the stored one.
func (w *write) wouldMove() bool {
	return !bytes.Equal(append(appendFolded(nil, w.input.collectionName()), 0), w.oldCollectionKey)
}

// RestoreDelete is like Delete, for an imported tombstone. The caller must import the document's
// revisions first. If they already record the delete, RestoreDelete creates no revision, unless the
// stored version would otherwise be missing from the history.
func (s *Store) RestoreDelete(tx *storage.WriteTx, id string, e Expected) (Tombstone, bool, error) {
	w := s.startDelete(tx, id, e)
	if w.hasImportedDeleteRevision() && !w.lacksRevision() {
		w.importOptions.SkipRevision = true
	} else if w.exists {
		w.applyRetentionByTime(w.collectionPolicy(), s.now(), false)
	}
	return w.delete()
}

// RestoredRevision is a revision from a dump, a backup or another replica.
type RestoredRevision struct {
	ID           string
	ChangeVector string // identifies the revision; must not be empty
	At           time.Time
	Flags        Flags       // DeleteRevision for a delete; the extension flags are derived from Extensions
	Extensions   Extensions  // in the form that revisions store
	Data         jsondoc.Doc // for a delete, only the metadata with the collection
	FromReplica  bool        // the revision comes from another replica, so ChangeVector is kept as it is
	// Verbatim is true if the revision comes from a backup. It is then stored unchanged, and no
	// other revision is purged.
	Verbatim bool
}

// isImportedByReplica reports whether a revision from another replica has the flags of an imported
// one. The policy for conflict revisions must not limit these, because the importing replica does
// not apply it either, and a dump's own revisions configuration takes effect only after its
// revisions.
func (in *RestoredRevision) isImportedByReplica() bool {
	const otherCauses = Conflicted | Resolved | docrow.Forced
	return in.Flags&(docrow.Late|otherCauses) == docrow.Late && !changevector.IsReceived([]byte(in.ChangeVector))
}

// verbRestoreRevision identifies a write by RestoreRevision.
const verbRestoreRevision = "RestoreRevision"

// RestoreRevision stores a revision after the document's existing ones, unless it is already
// stored. If an imported revision matches the document's current version, it gets the document's
// change vector, like any revision of that version. Other imported revisions never make the policy
// purge a newer one, and are dropped instead.
//
// After an *InvalidIDError, *InvalidDocumentError or InvalidRevisionVector, nothing was written.
func (s *Store) RestoreRevision(tx *storage.WriteTx, in RestoredRevision) (stored bool, err error) {
	if in.Verbatim {
		err := s.putRevisionVerbatim(tx, &in)
		return err == nil, err
	}
	w := s.startWrite(tx, verbRestoreRevision, Any())
	w.parseInput(Put{ID: in.ID, Data: in.Data})
	w.checkRestored(in)
	w.setID(in.ID)
	w.needsOldBody = true
	w.load()
	w.resolveCollection()
	w.stripInput()
	if w.err != nil {
		return false, w.finish()
	}
	vector := []byte(in.ChangeVector)
	if !in.FromReplica {
		vector = w.localRevisionVector(in, vector)
	}
	isPast := !in.FromReplica && string(vector) == in.ChangeVector
	if removed, err := s.isRemoved(tx, w.key, vector, timeToTicks(in.At)); err != nil || removed && in.FromReplica {
		w.err = err
		return false, w.finish()
	} else if removed {
		vector = w.replaceRemovedVector(vector, timeToTicks(in.At))
	}
	existing, isStored, err := s.findRevision(tx, w.key, vector, revisionTypeOf(in.Flags))
	var replacedKey []byte
	if isStored && err == nil && in.FromReplica {
		replacedKey, isStored = mergeRevision(&in, existing)
	}
	if w.err = cmp.Or(w.err, err); w.err != nil || isStored {
		return false, w.finish()
	}
	if in.FromReplica && replacedKey == nil && w.wasPurgedInFormerCollection(timeToTicks(in.At)) {
		return false, w.finish()
	}
	policy := w.policyForRestored(in.At)
	if isPast && w.hasEqualRevision(&in) || !in.FromReplica && !w.applyRetentionByTime(policy, in.At, isPast) {
		return false, w.finish()
	}
	if !in.FromReplica {
		// Replication must not skip the revision. Other replicas may already know the writes in its
		// vector, if the stored document has the same vector or the dump is from this database.
		in.Flags |= docrow.Late
	}
	w.addRestored(&in, vector)
	w.removeReplacedRevision(replacedKey)
	w.at = s.now()
	if policy != nil {
		w.purgeRevisions(policy)
	} else if in.FromReplica && !in.isImportedByReplica() {
		w.purgeRevisions(s.conflictPolicy.Load())
	}
	w.putState()
	return w.err == nil, w.finish()
}

// policyForRestored returns the policy that limits the history when a revision with the given time
// is added to it, or nil. The document may have changed its collection since then, and the limits
// of a former collection must not purge the revisions that the current one keeps. A tombstone does
// not count: on a replica that missed the change, it is in the former collection.
func (w *write) policyForRestored(at time.Time) *docpolicy.Revisions {
	if w.exists && timeToTicks(at) <= w.storedTicks() {
		return cmp.Or(w.store.revisionPolicy(w.oldCollectionKey), w.collectionPolicy())
	}
	return w.collectionPolicy()
}

// addRestored stores the input document as a revision with the given change vector.
func (w *write) addRestored(in *RestoredRevision, vector []byte) {
	w.idBytes = append(w.idBytes[:0], w.id...)
	r := revision{vector: vector, flags: in.Flags &^ docrow.HasExtensions, extensions: in.Extensions, body: w.input.data, isSnapshot: true}
	binary.BigEndian.PutUint64(r.ticks[:], uint64(timeToTicks(in.At)))
	w.addRevision(r)
}

// localRevisionVector returns the change vector for an imported revision. If the revision matches
// the current document or one of its conflicting versions, that is the local vector of that
// version. Otherwise it is vector.
func (w *write) localRevisionVector(in RestoredRevision, vector []byte) []byte {
	if mutation.Is(mutation.ImportCurrentAsOld) || in.Flags&DeleteRevision != 0 {
		return vector
	}
	if w.exists && w.wasModifiedAt(in.At) && bytes.Equal(w.oldBody, w.input.data) {
		return w.oldVector
	}
	if version, ok := w.findVersion(in.At); ok {
		return version
	}
	return vector
}

func (w *write) checkRestored(in RestoredRevision) {
	if w.err == nil {
		w.err = in.Check()
	}
}

// Check validates the ID and the change vector of the revision.
func (in *RestoredRevision) Check() error {
	if err := checkID(in.ID); err != nil {
		return err
	}
	if v, err := changevector.Parse(in.ChangeVector); err != nil || in.ChangeVector == "" || v.String() != in.ChangeVector {
		return InvalidRevisionVector(in.ID, in.ChangeVector)
	}
	return nil
}

// resolveCollection sets the write's collection from the input document. Unlike checkCollection, it
// allows a collection that differs from the stored document's.
func (w *write) resolveCollection() {
	if w.err != nil {
		return
	}
	w.collectionKey = append(appendFolded(w.collectionKey, w.input.collectionName()), 0)
	switch {
	case w.exists && bytes.Equal(w.collectionKey, w.oldCollectionKey):
	case string(w.collectionKey) == EmptyCollection+"\x00":
		w.collection = append(w.collection[:0], EmptyCollection...)
	default:
		w.collection, w.err = appendCollectionName(w.collection[:0], w.tx, w.collectionKey, w.input.collection)
	}
}

// InvalidRevisionVector returns the error for a revision whose change vector is malformed.
func InvalidRevisionVector(id, changeVector string) error {
	return fault.Errorf(fault.Invalid, "revision of \"%s\": \"%s\" is not a valid change vector", id, changeVector)
}
