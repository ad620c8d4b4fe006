package bundle

import (
	"errors"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ContentLookup finds the content of an imported or replicated attachment. It returns it as an
// upload: chunks that have been written to the blob store, but are not yet a blob that can be
// looked up by its hash. A small content may instead be entirely in Content.Rest. It returns false
// if that content was not received.
type ContentLookup func(h blob.Hash) (Content, bool)

// RestoredDocument is a document from another database or a dump, with its attachments.
type RestoredDocument struct {
	Put             docstore.Put
	Attachments     []Attachment // the complete set of attachments that the document has afterwards
	SkipAttachments bool         // ignore Attachments, and keep the stored ones
	// MayOmitAttachments indicates that the source may have exported the document without its
	// attachments. If Attachments is empty, the stored ones are then kept.
	MayOmitAttachments bool
	// Contents finds the attachment contents that are not stored yet. It may be nil.
	Contents ContentLookup
}

// Restore stores a document from another database or a dump, replacing any existing one. It writes
// nothing if the stored document is already identical. Attachments whose content is unavailable are
// omitted and returned in missing. If the ID is empty, the document is not validated in advance,
// because Put generates the ID.
//
// It returns the errors of docstore.Store.Put and attachment.CheckNames. After any error, the
// caller must roll back tx.
func (s *Store) Restore(tx *storage.WriteTx, in RestoredDocument) (missing []Attachment, err error) {
	if err := docstore.CheckPut(in.Put.ID, in.Put.Data); err != nil && in.Put.ID != "" {
		return nil, err
	}
	key := foldID(in.Put.ID)
	if in.MayOmitAttachments && len(in.Attachments) == 0 {
		hasNone, err := s.hasSameAttachments(tx, key, nil)
		if err != nil {
			return nil, err
		}
		if !hasNone {
			in.SkipAttachments = true
			in.Put.SkipUnchanged = true
		}
	}
	if !in.SkipAttachments {
		if in.Attachments, missing, err = s.addAvailableContentRefs(tx, in.Attachments, in.Contents); err != nil {
			return nil, err
		}
		same, err := s.hasSameAttachments(tx, key, in.Attachments)
		if err == nil && same {
			same, err = s.IsStored(tx, in.Put)
		}
		if err != nil || same {
			return missing, errors.Join(err, s.releaseContentRefs(tx, in.Attachments))
		}
		if !in.Put.Restore.SkipRevision {
			err = s.EnsureRevision(tx, in.Put.ID, false)
		}
		if err == nil {
			in.Put.Restore.Attachments, err = s.replaceAttachments(tx, key, in.Attachments)
		}
		if err != nil {
			return nil, err
		}
		in.Put.Restore.SetAttachments, in.Put.SkipUnchanged = true, false
	}
	_, err = s.Put(tx, in.Put)
	if _, collectionChanged := errors.AsType[*docstore.CollectionMismatchError](err); collectionChanged {
		err = s.restoreToOtherCollection(tx, in)
	}
	return missing, err
}

// restoreToOtherCollection replaces a document that is in another collection. It deletes the old
// document with its extensions first.
func (s *Store) restoreToOtherCollection(tx *storage.WriteTx, in RestoredDocument) error {
	for _, a := range in.Attachments {
		// The delete below releases the reference that Restore took, so take another one.
		if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
			return err
		}
	}
	in.Put.Expected = docstore.Any() // the first attempt has checked it
	_, _, err := s.Delete(tx, in.Put.ID, docstore.Any())
	if err == nil && !in.SkipAttachments {
		in.Put.Restore.Attachments, err = s.replaceAttachments(tx, foldID(in.Put.ID), in.Attachments)
	}
	if err == nil {
		_, err = s.Put(tx, in.Put)
	}
	return err
}

// addAvailableContentRefs takes a reference to the content of each attachment, and returns these
// attachments in found. Attachments whose content is neither stored nor found by the ContentLookup
// are returned in missing.
func (s *Store) addAvailableContentRefs(tx *storage.WriteTx, list []Attachment, contents ContentLookup) (found, missing []Attachment, err error) {
	for _, a := range list {
		if err := attachment.CheckNames(a.Name, a.ContentType); err != nil {
			return nil, nil, err
		}
		b, ok, err := s.addContentRef(tx, a.Hash, contents)
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			missing = append(missing, a)
			continue
		}
		a.Length = b.Length
		found = append(found, a)
	}
	return found, missing, nil
}

// addContentRef takes a reference to the content with the hash h. If that content is not stored
// yet, it calls the ContentLookup, which may be nil, and turns the resulting upload into a blob. It
// returns false if there is no such upload either.
func (s *Store) addContentRef(tx *storage.WriteTx, h blob.Hash, contents ContentLookup) (blob.Blob, bool, error) {
	if _, exists, err := s.blobs.Get(tx, h); err != nil || exists {
		if err != nil {
			return blob.Blob{}, false, err
		}
		b, err := s.blobs.Retain(tx, h)
		return b, err == nil, err
	}
	if contents == nil {
		return blob.Blob{}, false, nil
	}
	c, ok := contents(h)
	if !ok {
		return blob.Blob{}, false, nil
	}
	if c.Number == 0 && len(c.Rest) > 0 {
		var err error
		if c, err = s.WriteChunks(tx, c, c.Rest); err != nil {
			return blob.Blob{}, false, err
		}
	}
	b, err := s.finishUpload(tx, c.Number, h, c.Length)
	// The upload has already been finished, but its blob is gone: it was attached earlier, and its
	// last reference has been released since.
	if _, ended := errors.AsType[*blob.UploadError](err); ended {
		return blob.Blob{}, false, nil
	}
	return b, err == nil, err
}

// releaseContentRefs releases one reference to the content of each attachment.
func (s *Store) releaseContentRefs(tx *storage.WriteTx, list []Attachment) error {
	s.mayHaveGarbage = s.mayHaveGarbage || len(list) > 0
	for _, a := range list {
		if err := s.blobs.Release(tx, a.Hash); err != nil {
			return err
		}
	}
	return nil
}

// hasSameAttachments reports whether a document has exactly the attachments in list.
func (s *Store) hasSameAttachments(tx storage.Tx, key []byte, list []Attachment) (bool, error) {
	n := 0
	for _, err := range s.attachments.All(tx, key) {
		if n++; err != nil {
			return false, err
		}
	}
	if n != len(list) {
		return false, nil
	}
	for _, a := range list {
		stored, ok, err := s.attachments.Get(tx, key, a.Name)
		if err != nil || !ok || stored.Hash != a.Hash || stored.ContentType != a.ContentType {
			return false, err
		}
	}
	return true, nil
}

// replaceAttachments replaces all attachments of a document with list, and returns the new
// attachment list for its metadata. The caller must have taken a reference to each blob.
func (s *Store) replaceAttachments(tx *storage.WriteTx, key []byte, list []Attachment) ([]byte, error) {
	return s.putAttachments(tx, key, list, false)
}

// putAttachments is like replaceAttachments. Each attachment gets a new etag. If keepVectors is
// true, it keeps the change vector that it has in list, as replication requires; otherwise it gets
// the vector of a new local write.
func (s *Store) putAttachments(tx *storage.WriteTx, key []byte, list []Attachment, keepVectors bool) ([]byte, error) {
	s.mayHaveGarbage = true
	if err := s.attachments.DeleteAll(tx, key); err != nil {
		return nil, err
	}
	if err := s.addAttachments(tx, key, list, keepVectors); err != nil {
		return nil, err
	}
	return s.attachments.List(tx, key)
}

// addAttachments is like putAttachments, but keeps the attachments with other names.
func (s *Store) addAttachments(tx *storage.WriteTx, key []byte, list []Attachment, keepVectors bool) error {
	for _, a := range list {
		etag, vector, err := s.AllocateEtag(tx)
		if err != nil {
			return err
		}
		if a.Etag = etag; !keepVectors {
			a.ChangeVector = string(vector)
		}
		if err := s.attachments.Put(tx, key, a); err != nil {
			return err
		}
	}
	return nil
}

// RestoreRevision stores a revision from another database or a dump; see
// docstore.Store.RestoreRevision. Attachments whose content is unavailable are omitted and returned
// in missing.
func (s *Store) RestoreRevision(
	tx *storage.WriteTx, in docstore.RestoredRevision, contents ContentLookup,
) (stored bool, missing []Attachment, err error) {
	list, err := attachment.ParseList(in.Extensions.Attachments)
	if err != nil {
		return false, nil, &docstore.InvalidDocumentError{ID: in.ID, Reason: "its @attachments property is not a valid attachment list"}
	}
	if list, missing, err = s.addAvailableContentRefs(tx, list, contents); err != nil {
		return false, nil, err
	}
	in.Extensions.Attachments = attachment.AppendList(nil, list)
	stored, err = s.Store.RestoreRevision(tx, in)
	if err != nil {
		return false, nil, err
	}
	return stored, missing, s.releaseContentRefs(tx, list) // the revision has taken references of its own
}

// RestoreSeries writes entries in the form in which another database stores them. They replace
// existing entries with the same timestamp. An incremental series has separate entries for each
// replica, so there they replace only older entries from the same replica.
func (s *Store) RestoreSeries(tx *storage.WriteTx, source version.Source, id, name string, entries []timeseries.Entry) error {
	w, err := s.startSeries(tx, source, id, name)
	if err != nil {
		return err
	}
	if timeseries.KindOf(name) == timeseries.Incremental {
		w.merge(entries)
	} else {
		w.append(entries)
	}
	_, err = w.finish()
	return err
}

// RestoreDeletedRange deletes a time series range that was deleted in another database. It does
// nothing if the document does not exist.
func (s *Store) RestoreDeletedRange(tx *storage.WriteTx, source version.Source, id, name string, r SeriesRange) error {
	w, err := s.startSeries(tx, source, id, name)
	if _, missing := errors.AsType[*docstore.MissingDocumentError](err); missing {
		return nil
	}
	if err != nil {
		return err
	}
	w.delete(r)
	_, err = w.finish()
	return err
}
