package docstore

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
)

// Put is a document to be stored.
type Put struct {
	// ID is the id, or asks for one: empty for a GUID, ending with the separator for one made of the write's etag.
	ID       string
	Expected Expected
	// Data is the document; its collection is read from @metadata.@collection. It must not lie in a page of the transaction.
	Data jsondoc.Doc
	// SaveBefore makes a revision of the document as it is before the write, whatever the policy says. *UnsavedError when there is none, unless the cluster has decided.
	SaveBefore bool
	// SkipUnchanged makes the write do nothing when the document that is there has the same text: no etag, no change vector, no revision.
	SkipUnchanged bool
	// Made says that an index has made the document. It gets flags that tell so, and no revision.
	Made bool
	// Automatic says that the server derived Data from the stored document, or from its conflicting
	// versions. Such a write loses to a user's concurrent change of the body.
	Automatic bool
	// Separator between the parts of ids, '/' when zero.
	Separator byte
	// Decision says that the cluster has decided the write; zero for others.
	Decision Decision
	Restored Restored
}

// Put stores in unless the document has moved on since in.Expected. This is the whole story of a write.
//
// A document keeps the casing of the id that it was created with. The document returned has what was stored; its Data is
// in.Data, or, where keys had to be taken out, valid until the next write of the store.
//
// Errors that refuse the document come before anything is written: *InvalidIDError, *IdentityIDError,
// *InvalidDocumentError, *ConflictError, *UnsavedError, *CollectionMismatchError, *table.TooLargeError. After any other, drop tx.
func (s *Store) Put(tx *storage.WriteTx, in Put) (Document, error) {
	w := s.startWrite(tx, "Put", in.Expected)
	w.decision, w.automatic = in.Decision, in.Automatic
	w.readGiven(in)
	w.chooseID(in)
	w.keepsBody = in.SaveBefore || in.SkipUnchanged
	w.load()
	w.checkExpected()
	if in.SaveBefore && w.decision.Index == 0 {
		w.needSaved()
	}
	w.checkCollection()
	w.stripGiven()
	if in.SkipUnchanged && w.isUnchanged() {
		return w.asItIs()
	}
	w.endTentativeDelete()
	w.findParts()
	w.takeRestored(in.Restored)
	w.markMade(in.Made)
	w.planRevision()
	w.saveBefore(in.SaveBefore)
	w.stamp()
	w.saveOverruled()
	w.settleConflict()
	w.putRow()
	w.moveDates()
	w.clearTombstone()
	w.count()
	w.putRevision()
	w.putState()
	return w.document()
}

// Delete removes a document and leaves a tombstone. The bool tells whether there was a document: deleting a missing one
// is no error, uses no etag, and changes nothing. *ConflictError when it is not what e expects; then nothing was written.
func (s *Store) Delete(tx *storage.WriteTx, id string, e Expected) (Tombstone, bool, error) {
	return s.startDelete(tx, id, e).delete()
}

// verbDelete identifies the write of a delete.
const verbDelete = "Delete"

func (s *Store) startDelete(tx *storage.WriteTx, id string, e Expected) *write {
	w := s.startWrite(tx, verbDelete, e)
	w.lookFor(id)
	w.load()
	w.checkExpected()
	return w
}

func (w *write) delete() (Tombstone, bool, error) {
	if w.err != nil || !w.exists && !w.conflicted {
		return Tombstone{}, false, w.done()
	}
	w.planDeleteRevision()
	w.saveBefore(false)
	w.stamp()
	w.saveOverruled()
	w.settleConflict()
	if !w.origin.Tentative {
		w.dropParts()
	}
	w.deleteRow()
	w.moveDates()
	w.putTombstone()
	w.count()
	w.putDeleteRevision()
	w.putState()
	return w.tombstone()
}

// verbSave tells a write of SaveRevision.
const verbSave = "SaveRevision"

// SaveRevision makes a revision of the document as it is now, whatever the policy says; saved is false when the newest revision is
// that already. A document that had none gets the flag HasRevisions, and with it a new etag, change vector and time.
//
// *UnsavedError when there is no such document; nothing was written then. After any other error, drop tx.
func (s *Store) SaveRevision(tx *storage.WriteTx, id string) (d Document, saved bool, err error) {
	w := s.startWrite(tx, verbSave, Any())
	w.lookFor(id)
	w.keepsBody = true
	w.load()
	w.needSaved()
	w.needDocument("")
	removed := false
	if w.err == nil {
		removed, w.err = s.isRemoved(tx, w.key, w.previous, present)
	}
	if w.err == nil && (w.newFlags&HasRevisions == 0 || removed) {
		w.policy = &RevisionPolicy{}
		w.newFlags |= HasRevisions
		w.extend(func(*Extensions) {})
		w.stamp()
		w.putRow()
		w.count()
		w.putRevision()
		w.putState()
		d, err = w.document()
		return d, err == nil, err
	}
	before := w.state.etag
	w.saveBefore(true)
	if saved = w.state.etag > before; saved {
		if w.store.isShared() { // other copies purge when the revision reaches them
			w.at = s.now()
			w.purgeJoined()
		}
		w.putState()
	}
	if err = w.done(); err == nil {
		d, _, err = s.Get(tx, id)
	}
	return d, saved, err
}
