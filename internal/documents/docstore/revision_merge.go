package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Replicas may each create a revision of the same version: one when the version is written, another
// when it loses against a later one. The bodies are identical. The flags and extension lists are
// merged, so that all replicas end up with the same single revision.

// mergeRevision merges the stored revision into incoming. It unites the flags, and takes each
// extension list from the side where it sorts higher, so that all replicas agree. same is true if
// incoming adds nothing. Otherwise the caller must replace the stored row, at replacedKey.
func mergeRevision(incoming *RestoredRevision, stored *table.Row) (replacedKey []byte, same bool) {
	field := stored.Field(fieldFlags)
	_, lists, _ := docrow.DecodeFlags(field)
	const ignored = docrow.HasExtensions | docrow.BeginsCommand
	flags := docrow.AllFlags(field) &^ ignored
	merged := incoming.Flags&^ignored | flags
	same = merged&^docrow.Late == flags&^docrow.Late
	for _, list := range [...]struct{ given, stored *[]byte }{
		{&incoming.Extensions.Attachments, &lists.Attachments},
		{&incoming.Extensions.Counters, &lists.Counters},
		{&incoming.Extensions.TimeSeries, &lists.TimeSeries},
	} {
		if bytes.Compare(*list.given, *list.stored) > 0 {
			same = false
		} else {
			*list.given = bytes.Clone(*list.stored)
		}
	}
	// The flag docrow.Late makes replication send the merged revision even to replicas that already
	// know the writes in its change vector.
	incoming.Flags = merged | docrow.Late
	return append(bytes.Clone(stored.Field(fieldKey)), stored.Field(fieldEtag)...), same
}

// removeReplacedRevision removes the revision with the given key, unless the key is nil.
func (w *write) removeReplacedRevision(replacedKey []byte) {
	if w.err != nil || replacedKey == nil {
		return
	}
	row, ok, err := w.store.revisions.Get(w.tx, replacedKey)
	if w.err = err; err == nil && ok {
		w.removeRevision(&row)
	}
}

// purgeAfterMerge enforces the collection's revision policy, or else the policy for conflict
// revisions, after a version has lost a merge or was saved on request.
func (w *write) purgeAfterMerge() {
	policy := w.collectionPolicy()
	if policy == nil {
		policy = w.store.conflictPolicy.Load()
	}
	w.purgeRevisions(policy)
}

// collectionPolicy returns the revision policy of the collection that the document is in, or was
// deleted from.
func (w *write) collectionPolicy() *docpolicy.Revisions {
	if len(w.collectionKey) == 0 {
		return w.store.revisionPolicy(w.oldCollectionKey)
	}
	return w.store.revisionPolicy(w.collectionKey)
}

// MarkHasRevisions sets the HasRevisions flag of an existing document after a revision has arrived
// from another replica. Like RewriteExtensions, it keeps the document's change vector.
func (s *Store) MarkHasRevisions(tx *storage.WriteTx, id string) error {
	row, ok, err := s.documents.Get(tx, appendFolded(nil, id))
	if err != nil || !ok || docrow.HasAnyFlag(row.Field(fieldFlags), HasRevisions) {
		return err
	}
	_, err = s.rewrite(tx, id, func(w *write) { w.newFlags |= HasRevisions })
	return err
}
