package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Copies of a database may each have made a revision of the same state: one when it was written, another when it lost against a later one. Their bodies are the same, and
// what they tell besides is joined, so that all copies end with one revision.

// joinRevision adds to in what the revision tells that is there. When in has nothing new, same is true; else the revision, called by its key, is to be replaced.
func joinRevision(in *RestoredRevision, there *table.Row) (replaced []byte, same bool) {
	field := there.Field(fieldFlags)
	_, lists, _ := docrow.DecodeFlags(field)
	const others = docrow.HasExtensions | docrow.Begins
	flags := docrow.AllFlags(field) &^ others
	joined := in.Flags&^others | flags
	same = joined&^docrow.Late == flags&^docrow.Late
	for _, list := range [...]struct{ given, there *[]byte }{
		{&in.Extensions.Attachments, &lists.Attachments}, {&in.Extensions.Counters, &lists.Counters}, {&in.Extensions.TimeSeries, &lists.TimeSeries},
	} {
		if bytes.Compare(*list.given, *list.there) > 0 {
			same = false
		} else {
			*list.given = bytes.Clone(*list.there)
		}
	}
	in.Flags = joined | docrow.Late // copies that have the writes in its change vector still lack this
	return append(bytes.Clone(there.Field(fieldKey)), there.Field(fieldEtag)...), same
}

// dropRevision removes a revision that another one has replaced, called by its key; nil: there was none.
func (w *write) dropRevision(replaced []byte) {
	if w.err != nil || replaced == nil {
		return
	}
	row, ok, err := w.store.revisions.Get(w.tx, replaced)
	if w.err = err; err == nil && ok {
		w.removeRevision(&row)
	}
}

// purgeJoined removes the revisions beyond what is kept of the document, now that one has come from another copy, or lost against one from there.
func (w *write) purgeJoined() {
	policy := w.collectionPolicy()
	if policy == nil {
		policy = w.store.conflictPolicy.Load()
	}
	w.purge(policy)
}

// collectionPolicy returns the policy of the collection that the document is in, or was deleted from.
func (w *write) collectionPolicy() *RevisionPolicy {
	if len(w.collectionKey) == 0 {
		return w.store.revisionPolicy(w.oldCollectionKey)
	}
	return w.store.revisionPolicy(w.collectionKey)
}

// SayHasRevisions has a document that is there say that it has revisions, after one has come from another copy. Like SetLists it is no write of its own.
func (s *Store) SayHasRevisions(tx *storage.WriteTx, id string) error {
	row, ok, err := s.documents.Get(tx, appendFolded(nil, id))
	if err != nil || !ok || docrow.Is(row.Field(fieldFlags), HasRevisions) {
		return err
	}
	_, err = s.rewrite(tx, id, func(w *write) { w.newFlags |= HasRevisions })
	return err
}
