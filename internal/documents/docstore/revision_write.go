package docstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// This file contains the steps of a write that concern revisions. Planning runs before the document
// is written. A revision is stored after it, so the revision has the next etag.

// markIndexOutput flags a document that an index has written. Such a document gets no revisions,
// because the index can produce it again from its sources.
func (w *write) markIndexOutput(isOutput bool) {
	if isOutput {
		w.newFlags |= Artificial | FromIndex
		w.importOptions.SkipRevision = true
	}
}

// planRevision decides whether the new version and the replaced version get revisions, and sets the
// document's flags Resolved and HasRevisions.
func (w *write) planRevision() {
	if w.conflicted {
		w.newFlags |= Resolved
		if !w.store.conflictPolicy.Load().Disabled {
			w.newFlags |= HasRevisions
		}
	}
	if w.err != nil || w.importOptions.SkipRevision || w.store.restoring && w.verb == verbUpdateExtensions {
		return
	}
	policy := w.store.revisionPolicy(w.collectionKey)
	w.savesPrevious = policy.KeepsAny()
	if !w.importOptions.HasRevisions {
		w.policy = policy
	}
	if w.importOptions.HasRevisions || policy != nil || w.inheritsRevisionsFlag() {
		w.newFlags |= HasRevisions
	}
}

// inheritsRevisionsFlag reports whether a recreated document gets the HasRevisions flag for revisions
// from before its delete. With peers it does, because replicating one of those revisions would set
// the flag later. Without peers it does not.
func (w *write) inheritsRevisionsFlag() bool {
	if w.exists || w.err != nil || !w.store.hasPeers() {
		return false
	}
	n, err := w.store.RevisionCount(w.tx, w.id)
	w.err = err
	return n > 0
}

// putRevision saves the new version as a revision if the policy requires it, and then enforces the
// policy's limits.
func (w *write) putRevision() {
	if w.err == nil && w.policy != nil {
		flags := w.newFlags
		if !w.exists && !w.conflicted {
			flags |= docrow.FirstRevision
		}
		if w.verb == verbSave {
			flags |= docrow.Forced
		}
		w.addOwnRevision(revision{flags: flags, extensions: w.extensions, body: w.input.data, stored: w.stored})
		w.purgeRevisions(w.policy)
	}
}

// planDeleteRevision decides whether the delete gets a revision.
func (w *write) planDeleteRevision() {
	if w.err == nil {
		if !docrow.HasAnyFlag(w.oldFlagsField, Artificial) {
			w.policy = w.store.revisionPolicy(w.oldCollectionKey)
		}
		w.savesPrevious = w.policy.KeepsAny() && !w.policy.PurgeOnDelete && !w.importOptions.SkipRevision
		w.hadRevisions = w.newFlags&HasRevisions != 0 || w.conflicted && !w.store.conflictPolicy.Load().Disabled
	}
}

// putDeleteRevision saves a delete revision, or removes all revisions if PurgeOnDelete is set.
func (w *write) putDeleteRevision() {
	switch {
	case w.err != nil || w.policy == nil && !w.hadRevisions:
	case w.policy != nil && w.policy.PurgeOnDelete:
		if w.origin.Tentative {
			return // completeDelete removes the revisions, once the delete is final
		}
		w.recordsRemovals = true
		w.removeAllRevisions()
	case w.importOptions.SkipRevision:
		// The imported history already records this delete; see RestoreDelete.
	default:
		w.text = append(w.text[:0], `{}`...)
		if string(w.collection) != EmptyCollection {
			w.text = append(w.text[:0], `{"@metadata":{"@collection":`...)
			w.text = append(jsondoc.AppendString(w.text, string(w.collection)), `}}`...)
		}
		if w.data, w.err = w.parser.Append(w.data[:0], w.text); w.err != nil {
			return
		}
		w.addOwnRevision(revision{flags: DeleteRevision, body: w.data})
		if w.policy != nil {
			w.purgeRevisions(w.policy)
		}
	}
}

// addOwnRevision stores r as the revision of the version that the write creates.
func (w *write) addOwnRevision(r revision) {
	// Every replica applies a cluster-wide write, so replication may already have delivered its
	// revision, or the removal of that revision.
	mayHaveArrived := w.clusterTx.Index != 0 && w.store.hasOtherReplicas.Load()
	if mayHaveArrived && w.isSavedOrRemoved(w.vector, currentVersionTicks, revisionTypeOf(r.flags)) {
		return
	}
	r.vector, r.ticks, r.begins = w.vector, w.ticksBytes, w.inheritedBeginsFlag()
	w.addRevision(r)
}

// inheritedBeginsFlag returns docrow.BeginsCommand if the newest row is the document or tombstone
// of w and has that flag, and 0 otherwise.
func (w *write) inheritedBeginsFlag() Flags {
	if binary.BigEndian.Uint64(w.etagBytes[:]) != uint64(w.state.etag) {
		return 0
	}
	return docrow.AllFlags(w.flagsField) & docrow.BeginsCommand
}

// revision is a version of the document that is about to be saved as a revision.
type revision struct {
	vector     []byte
	ticks      [8]byte
	flags      Flags
	begins     Flags // see inheritedBeginsFlag
	extensions Extensions
	body       jsondoc.Doc
	stored     storedBody // the body as the document row stores it; zero if unknown
	isSnapshot bool       // the counters and time series in extensions are in the form that revisions store
}

// addRevision stores r under the next etag. If r is not the version that the write creates, it is
// flagged docrow.Late, so that replication does not skip it. RestoreRevision sets that flag itself.
func (w *write) addRevision(r revision) {
	w.state.etag++
	var etag [8]byte
	binary.BigEndian.PutUint64(etag[:], uint64(w.state.etag))
	kept := r.extensions
	if r.isSnapshot {
		kept.Attachments = w.retainExtensions(Extensions{Attachments: kept.Attachments}).Attachments
	} else {
		kept = w.retainExtensions(kept)
	}
	if w.err != nil {
		return
	}
	w.revisionKey = append(append(w.revisionKey[:0], w.key...), 0)
	if w.verb != verbRestoreRevision && !bytes.Equal(r.vector, w.vector) {
		r.flags |= docrow.Late
	}
	w.revisionFlags = docrow.AppendFlags(w.revisionFlags[:0], r.flags&^docrow.BeginsCommand|r.begins|w.store.takeBeginsFlag()|HasRevisions|Revision, kept)
	collectionKey := w.collectionKey
	if len(collectionKey) == 0 { // not set yet in a delete, or in a write that only saves a revision
		collectionKey = w.oldCollectionKey
	}
	body := w.reuseOrCompress(r.stored, r.body, w.store.compressionPolicy.Load().Revisions)
	if w.err != nil {
		return
	}
	fields := [documentFields][]byte{
		fieldKey: w.revisionKey, fieldID: w.idBytes, fieldEtag: etag[:], fieldVector: r.vector, fieldTime: r.ticks[:],
		fieldFlags:         w.revisionFlags,
		fieldCollectionKey: collectionKey, fieldCollection: w.collection, fieldData: body.bytes,
	}
	if w.err = w.store.revisions.Put(w.tx, fields[:]); w.err != nil {
		return
	}
	if r.flags&DeleteRevision != 0 {
		if w.err = w.indexDeleteRevision(etag[:], true); w.err != nil {
			return
		}
	}
	w.store.touched.add(collectionKey) // a revision from another replica may arrive without its document
	w.addRevisionCounts(collectionKey, 1, sumLengths(fields[:]))
}

// indexDeleteRevision adds a delete revision to deleteRevisionsTree, or removes it from there.
func (w *write) indexDeleteRevision(etag []byte, add bool) error {
	tree, err := w.tx.WriteTree(deleteRevisionsTree)
	if err != nil {
		return err
	}
	if add {
		return tree.Put(etag, w.revisionKey)
	}
	_, err = tree.Delete(etag)
	return err
}

// addRevisionCounts adds to the revision counts of the document and of its collection.
func (w *write) addRevisionCounts(collectionKey []byte, n, sizeBytes int64) {
	if w.err == nil {
		w.err = w.addCounts(revisionCountsTree, w.key, n)
	}
	if w.err == nil {
		w.err = w.addCounts(revisionCollectionsTree, bytes.TrimSuffix(collectionKey, []byte{0}), n, sizeBytes)
	}
}

// addCounts adds deltas to the counts stored under key in the named tree. It deletes the key when
// the first count reaches zero.
func (w *write) addCounts(name string, key []byte, deltas ...int64) error {
	tree, err := w.tx.WriteTree(name)
	if err != nil {
		return err
	}
	value, ok, err := tree.Get(key)
	if err != nil {
		return err
	}
	if ok && len(value) != 8*len(deltas) {
		return &CorruptDocumentError{Where: name, Key: string(key), Reason: "invalid record length"}
	}
	w.record = w.record[:0]
	for i, n := range deltas {
		if ok {
			n += int64(binary.BigEndian.Uint64(value[8*i:]))
		}
		if n < 0 {
			return &CorruptDocumentError{Where: name, Key: string(key), Reason: "a count would become negative"}
		}
		w.record = binary.BigEndian.AppendUint64(w.record, uint64(n))
	}
	if binary.BigEndian.Uint64(w.record) == 0 {
		_, err = tree.Delete(key)
		return err
	}
	return tree.Put(key, w.record)
}
