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

// Revert brings a document to the state that a revision of it keeps: body, attachments and counters, in one write. Time series stay, as a revision only knows how many entries they
// had. A revision of a delete deletes the document. What the document was until now has a revision then, also where revisions are off. False: the document is as it was then already,
// and nothing was written.
func (s *Store) Revert(tx *storage.WriteTx, to docstore.Document) (bool, error) {
	if to.Flags&docstore.DeleteRevision != 0 {
		return s.deleteSaved(tx, to.ID)
	}
	to.Data = bytes.Clone(to.Data) // pages move with the first change
	to.Extensions = docstore.Extensions{Attachments: bytes.Clone(to.Extensions.Attachments), Counters: bytes.Clone(to.Extensions.Counters)}
	doc, exists, err := s.Get(tx, to.ID)
	if err != nil {
		return false, err
	}
	if exists {
		if same, err := s.equals(tx, &doc, &to); err != nil || same {
			return false, err
		}
		if err := s.SaveState(tx, to.ID, true); err != nil {
			return false, err
		}
		if !sameFolded(doc.Collection, to.Collection) { // a document never changes its collection
			if _, _, err := s.Delete(tx, to.ID, docstore.Any()); err != nil {
				return false, err
			}
		}
	}
	return true, s.restore(tx, &to)
}

// equals tells whether doc has all that the revision keeps.
func (s *Store) equals(tx storage.Tx, doc, revision *docstore.Document) (bool, error) {
	if !bytes.Equal(doc.Data.Text(), revision.Data.Text()) || !bytes.Equal(doc.Extensions.Attachments, revision.Extensions.Attachments) {
		return false, nil
	}
	counters, err := s.counterValues(tx, foldID(doc.ID))
	return bytes.Equal(counters, revision.Extensions.Counters), err
}

// restore writes what belongs to the document, and then the document, which tells of it.
func (s *Store) restore(tx *storage.WriteTx, to *docstore.Document) error {
	key := foldID(to.ID)
	if err := s.restoreAttachments(tx, key, to.Extensions.Attachments); err != nil {
		return err
	}
	if err := s.CompleteDelete(tx, to.ID); err != nil {
		return err
	}
	outcomes, err := s.restoreCounters(tx, key, to.Extensions.Counters)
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
	doc, err := s.PutBack(tx, to.ID, to.Data, func(e *docstore.Extensions) { e.Attachments, e.Counters = attachments, counters })
	if err == nil {
		s.noteCounters(&doc, outcomes)
	}
	return err
}

// restoreAttachments gives the document the attachments of a revision's list, whose contents are there because the revision holds them, and no others.
func (s *Store) restoreAttachments(tx *storage.WriteTx, key, list []byte) error {
	want, err := attachment.ParseList(list)
	if err != nil {
		return err
	}
	missing := make(map[string]attachment.Attachment, len(want))
	for _, a := range want {
		missing[string(foldID(a.Name))] = a
	}
	var gone []string
	for a, err := range s.attachments.Of(tx, key) {
		if err != nil {
			return err
		}
		name := string(foldID(a.Name))
		if w, ok := missing[name]; !ok {
			gone = append(gone, a.Name)
		} else if w.Name == a.Name && w.Hash == a.Hash && w.ContentType == a.ContentType {
			delete(missing, name)
		}
	}
	s.released = s.released || len(gone)+len(missing) > 0
	for _, name := range gone {
		if _, err := s.attachments.Delete(tx, key, name); err != nil {
			return err
		}
	}
	for _, a := range want {
		if _, ok := missing[string(foldID(a.Name))]; !ok {
			continue
		}
		if _, err := s.blobs.Reference(tx, a.Hash); err != nil {
			return err
		}
		etag, vector, err := s.TakeEtag(tx)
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

// restoreCounters gives the document the counters of a revision's snapshot, and no others.
func (s *Store) restoreCounters(tx *storage.WriteTx, key, snapshot []byte) ([]counter.Outcome, error) {
	want := map[string]bool{}
	var ops []counter.Op
	if len(snapshot) > 0 {
		values, err := jsondoc.Parse(snapshot)
		if err != nil {
			return nil, err
		}
		for name, value := range values.Root().Fields() {
			n, _ := value.Int64()
			want[string(appendKey(nil, name))] = true
			ops = append(ops, counter.Op{Act: counter.Put, Name: name, Value: n})
		}
	}
	for c, err := range s.counters.All(tx, key) {
		if err != nil {
			return nil, err
		}
		if !want[string(appendKey(nil, c.Name))] {
			ops = append(ops, counter.Op{Act: counter.Delete, Name: c.Name})
		}
	}
	outcomes := make([]counter.Outcome, len(ops))
	for i, op := range ops {
		var err error
		if outcomes[i], err = s.counters.Do(tx, key, op, func() (int64, []byte, error) { return s.TakeEtag(tx) }); err != nil {
			return nil, err
		}
	}
	return outcomes, nil
}

// RevertTo brings a document that has revisions to its state at a time; one that was created later is deleted. False: it has not changed since then, or nothing is known of it.
func (s *Store) RevertTo(tx *storage.WriteTx, id string, at time.Time) (bool, error) {
	doc, exists, err := s.Get(tx, id)
	if err != nil || exists && !doc.LastModified.After(at) {
		return false, err
	}
	state, known, err := s.StateAt(tx, id, at)
	if err != nil {
		return false, err
	}
	if known {
		return s.Revert(tx, state)
	}
	if n, err := s.RevisionCount(tx, id); err != nil || n == 0 {
		return false, err
	}
	return s.deleteSaved(tx, id)
}

// deleteSaved deletes a document that can be had back.
func (s *Store) deleteSaved(tx *storage.WriteTx, id string) (existed bool, err error) {
	if err := s.SaveState(tx, id, true); err != nil {
		return false, err
	}
	_, existed, err = s.Delete(tx, id, docstore.Any())
	return existed, err
}
