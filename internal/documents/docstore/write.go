package docstore

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/storage"
)

// Put describes a document to store.
type Put struct {
	// ID is the document ID. If it is empty, the store generates a GUID. If it ends with the
	// separator, the store completes it with the write's etag.
	ID       string
	Expected Expected
	// Data is the document. Its collection is read from @metadata.@collection. It must not point
	// into a page of the transaction.
	Data jsondoc.Doc
	// Compressed is nil, or the stored form of Data from BorrowedDocument.CompressUpdate or
	// Store.Precompress.
	Compressed []byte
	// Body, if set, is the document in place of Data and Compressed.
	Body *CompressedBody
	// SaveBefore saves the existing document as a revision before the write, regardless of the
	// policy. If the document does not exist, Put returns an *MissingRevisionSourceError, except in
	// a cluster-wide transaction.
	SaveBefore bool
	// SkipUnchanged makes the write a no-op if the stored document has the same body: it gets no
	// new etag, change vector or revision.
	SkipUnchanged bool
	// IndexOutput indicates that an index produced the document. It is flagged accordingly, and
	// gets no revision.
	IndexOutput bool
	// Automatic indicates that the server derived Data from the stored document, or from its
	// conflicting versions. Such a write loses to a user's concurrent change of the body.
	Automatic bool
	// Separator separates the parts of an ID. Zero means '/'.
	Separator byte
	// ClusterTx identifies the cluster-wide transaction that makes the write. It is zero for an
	// ordinary write.
	ClusterTx ClusterTx
	Restore   RestoreOptions
	Archive   ArchiveChange
	// ValidatedBy is the result of Store.Validate for Data. If the collection still has that schema,
	// the writer does not validate the document again.
	ValidatedBy *validation.Schema
	// SkipValidation is for a document from a backup, and for a write that changes only metadata.
	SkipValidation bool
}

// DataBytes returns the length of the encoded document, without compression.
func (in *Put) DataBytes() int {
	if in.Body != nil {
		return in.Body.plainBytes
	}
	return len(in.Data)
}

// Put stores a document if the stored one matches in.Expected. The function body lists all steps of
// a write in order.
//
// A document keeps the casing of the ID that it was created with. The returned document is the
// stored one. Its Data is in.Data or, if metadata had to be stripped, a buffer that is valid until
// the store's next write. With in.Body, its Data may be nil.
//
// These errors reject the document before anything is written: *InvalidIDError, *IdentityIDError,
// *InvalidDocumentError, *ConflictError, *MissingRevisionSourceError, *CollectionMismatchError,
// *validation.Error and the size error of a table. After any other error, the caller must roll back
// tx.
func (s *Store) Put(tx *storage.WriteTx, in Put) (Document, error) {
	w := s.startWrite(tx, "Put", in.Expected)
	w.clusterTx, w.automatic = in.ClusterTx, in.Automatic
	w.parseInput(in)
	w.chooseID(in)
	w.needsOldBody = in.SaveBefore || in.SkipUnchanged
	w.load()
	w.checkExpected()
	if in.SaveBefore && w.clusterTx.Index == 0 {
		w.requireRevisionSource()
	}
	w.checkCollection()
	schema := w.requiredSchema(&in)
	w.decompressInput(in, schema)
	w.validate(schema)
	w.updateArchived(&in)
	w.stripInput()
	if in.SkipUnchanged && w.isUnchanged() {
		return w.finishUnchanged()
	}
	w.endTentativeDelete()
	w.loadExistingExtensions()
	w.applyRestoreOptions(in.Restore)
	w.markIndexOutput(in.IndexOutput)
	w.planRevision()
	w.savePreviousRevision(in.SaveBefore)
	w.stamp()
	w.saveOverwrittenVersion()
	w.resolveConflict()
	w.putRow()
	w.updateSchedules()
	w.clearTombstone()
	w.updateCounts()
	w.putRevision()
	w.putState()
	return w.finishPut()
}

// Delete replaces a document with a tombstone, and reports whether the document existed. Deleting a
// missing document succeeds, uses no etag and changes nothing. If the document does not match e,
// Delete returns a *ConflictError and writes nothing.
func (s *Store) Delete(tx *storage.WriteTx, id string, e Expected) (Tombstone, bool, error) {
	return s.startDelete(tx, id, e).delete()
}

// verbDelete identifies the write of a delete.
const verbDelete = "Delete"

func (s *Store) startDelete(tx *storage.WriteTx, id string, e Expected) *write {
	w := s.startWrite(tx, verbDelete, e)
	w.setID(id)
	w.load()
	w.checkExpected()
	return w
}

func (w *write) delete() (Tombstone, bool, error) {
	if w.err != nil || !w.exists && !w.conflicted {
		return Tombstone{}, false, w.finish()
	}
	w.planDeleteRevision()
	w.savePreviousRevision(false)
	w.stamp()
	w.saveOverwrittenVersion()
	w.resolveConflict()
	if !w.origin.Tentative {
		w.deleteExtensions()
	}
	w.deleteRow()
	w.updateSchedules()
	w.putTombstone()
	w.updateCounts()
	w.putDeleteRevision()
	w.putState()
	return w.finishDelete()
}

// verbSave identifies a write by SaveRevision.
const verbSave = "SaveRevision"

// SaveRevision saves the current version of a document as a revision, regardless of the policy.
// saved is false if that revision already exists. A document is written again, with a new etag,
// change vector and time, if it lacks the HasRevisions flag, or if its current revision was
// explicitly removed and so cannot come back under the same change vector.
//
// If the document does not exist, it returns an *MissingRevisionSourceError and writes nothing.
// After any other error, the caller must roll back tx.
func (s *Store) SaveRevision(tx *storage.WriteTx, id string) (d Document, saved bool, err error) {
	w := s.startWrite(tx, verbSave, Any())
	w.setID(id)
	w.needsOldBody = true
	w.load()
	w.requireRevisionSource()
	w.requireDocument("")
	revisionWasRemoved := false
	if w.err == nil {
		revisionWasRemoved, w.err = s.isRemoved(tx, w.key, w.oldVector, currentVersionTicks)
	}
	if w.err == nil && (w.newFlags&HasRevisions == 0 || revisionWasRemoved) {
		w.policy = &docpolicy.Revisions{}
		w.newFlags |= HasRevisions
		w.changeListsOnly(func(*Extensions) {})
		w.stamp()
		w.putRow()
		w.updateCounts()
		w.putRevision()
		w.putState()
		d, err = w.finishPut()
		return d, err == nil, err
	}
	etagBefore := w.state.etag
	w.savePreviousRevision(true)
	if saved = w.state.etag > etagBefore; saved {
		if w.store.hasPeers() { // enforce the policy, as other replicas do when they receive the revision
			w.at = s.now()
			w.purgeAfterMerge()
		}
		w.putState()
	}
	if err = w.finish(); err == nil {
		d, _, err = s.Get(tx, id)
	}
	return d, saved, err
}
