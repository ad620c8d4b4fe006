package bundle

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Revert restores a document's body, attachments and counters from the given revision, in one
// write. Time series are not reverted, because a revision stores only a summary of them. Reverting
// to a revision that records a delete (docstore.DeleteRevision) deletes the document.
//
// The version that is replaced is saved as a revision, even if revisions are disabled. Revert
// returns false and writes nothing if the document already matches the revision.
func (s *Store) Revert(tx *storage.WriteTx, revision docstore.Document) (bool, error) {
	if revision.Flags&docstore.DeleteRevision != 0 {
		return s.deleteWithRevision(tx, revision.ID)
	}
	revision.Data = bytes.Clone(revision.Data) // Data points into a page, which the first write invalidates
	revision.Extensions = docstore.Extensions{Attachments: bytes.Clone(revision.Extensions.Attachments), Counters: bytes.Clone(revision.Extensions.Counters)}
	doc, exists, err := s.Get(tx, revision.ID)
	if err != nil {
		return false, err
	}
	if exists {
		if same, err := s.matchesRevision(tx, &doc, &revision); err != nil || same {
			return false, err
		}
		if err := s.EnsureRevision(tx, revision.ID, true); err != nil {
			return false, err
		}
		// a put cannot change the collection, so delete the document first
		if !equalFolded(doc.Collection, revision.Collection) {
			if _, _, err := s.Delete(tx, revision.ID, docstore.Any()); err != nil {
				return false, err
			}
		}
	}
	return true, s.writeReverted(tx, &revision)
}

// matchesRevision reports whether doc has the same body, attachments and counters as the revision.
func (s *Store) matchesRevision(tx storage.Tx, doc, revision *docstore.Document) (bool, error) {
	if !bytes.Equal(doc.Data.Text(), revision.Data.Text()) || !bytes.Equal(doc.Extensions.Attachments, revision.Extensions.Attachments) {
		return false, nil
	}
	counters, err := s.counterValues(tx, foldID(doc.ID))
	return bytes.Equal(counters, revision.Extensions.Counters), err
}

// writeReverted writes the extensions of a revision, and then the document with the matching lists.
// If the document was deleted tentatively, it completes that delete before it reverts the counters,
// so that the old counters and time series are removed first.
func (s *Store) writeReverted(tx *storage.WriteTx, revision *docstore.Document) error {
	key := foldID(revision.ID)
	if err := s.revertAttachments(tx, key, revision.Extensions.Attachments); err != nil {
		return err
	}
	if err := s.CompleteDelete(tx, revision.ID); err != nil {
		return err
	}
	outcomes, err := s.revertCounters(tx, key, revision.Extensions.Counters)
	if err != nil {
		return err
	}
	attachments, err := s.attachments.List(tx, key)
	if err != nil {
		return err
	}
	counters, err := s.counterNames(tx, key)
	if err != nil {
		return err
	}
	doc, err := s.PutReverted(tx, revision.ID, revision.Data, attachments, counters)
	if err == nil {
		s.recordCounterChanges(&doc, outcomes)
	}
	return err
}

// revertAttachments makes the document's attachments match a revision's list. The contents exist,
// because the revision holds references to them.
func (s *Store) revertAttachments(tx *storage.WriteTx, key, list []byte) error {
	want, err := attachment.ParseList(list)
	if err != nil {
		return err
	}
	toWrite := make(map[string]attachment.Attachment, len(want))
	for _, a := range want {
		toWrite[string(foldID(a.Name))] = a
	}
	var obsolete []string
	for a, err := range s.attachments.All(tx, key) {
		if err != nil {
			return err
		}
		name := string(foldID(a.Name))
		if w, ok := toWrite[name]; !ok {
			obsolete = append(obsolete, a.Name)
		} else if w.Name == a.Name && w.Hash == a.Hash && w.ContentType == a.ContentType {
			delete(toWrite, name)
		}
	}
	s.mayHaveGarbage = s.mayHaveGarbage || len(obsolete)+len(toWrite) > 0
	for _, name := range obsolete {
		if _, err := s.attachments.Delete(tx, key, name); err != nil {
			return err
		}
	}
	for _, a := range want {
		if _, ok := toWrite[string(foldID(a.Name))]; !ok {
			continue
		}
		if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
			return err
		}
		etag, vector, err := s.AllocateEtag(tx)
		if err != nil {
			return err
		}
		a.Etag, a.ChangeVector = etag, string(vector)
		if err := s.attachments.Put(tx, key, a); err != nil {
			return err
		}
	}
	return nil
}

// revertCounters makes the document's counters match snapshot, the JSON object of names and totals
// that a revision stores.
func (s *Store) revertCounters(tx *storage.WriteTx, key, snapshot []byte) ([]counter.Outcome, error) {
	want := map[string]bool{}
	var ops []counter.Op
	if len(snapshot) > 0 {
		values, err := jsondoc.Parse(snapshot)
		if err != nil {
			return nil, err
		}
		for name, value := range values.Root().Fields() {
			n, _ := value.Int64()
			want[string(foldID(name))] = true
			ops = append(ops, counter.Op{Kind: counter.Put, Name: name, Value: n})
		}
	}
	for c, err := range s.counters.All(tx, key) {
		if err != nil {
			return nil, err
		}
		if !want[string(foldID(c.Name))] {
			ops = append(ops, counter.Op{Kind: counter.Delete, Name: c.Name})
		}
	}
	outcomes := make([]counter.Outcome, len(ops))
	for i, op := range ops {
		var err error
		if outcomes[i], err = s.counters.Do(tx, key, op, func() (int64, []byte, error) { return s.AllocateEtag(tx) }); err != nil {
			return nil, err
		}
	}
	return outcomes, nil
}

// RevertTo reverts a document that has revisions to its state at the given time. If the document
// was created after that time, RevertTo deletes it. It returns false if the document has not
// changed since then, or if it has no revisions.
func (s *Store) RevertTo(tx *storage.WriteTx, id string, at time.Time) (bool, error) {
	doc, exists, err := s.Get(tx, id)
	if err != nil || exists && !doc.LastModified.After(at) {
		return false, err
	}
	state, found, err := s.Revisions().AsOf(tx, id, at)
	if err != nil {
		return false, err
	}
	if found {
		return s.Revert(tx, state)
	}
	if n, err := s.Revisions().Count(tx, id); err != nil || n == 0 {
		return false, err
	}
	return s.deleteWithRevision(tx, id)
}

// deleteWithRevision saves a document as a revision, so that it can be restored, and then deletes
// it.
func (s *Store) deleteWithRevision(tx *storage.WriteTx, id string) (existed bool, err error) {
	if err := s.EnsureRevision(tx, id, true); err != nil {
		return false, err
	}
	_, existed, err = s.Delete(tx, id, docstore.Any())
	return existed, err
}
