package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Attachment is a named reference to a blob.
type Attachment = attachment.Attachment

// PutAttachment describes the content to attach to a document.
type PutAttachment struct {
	DocumentID  string
	Name        string
	ContentType string
	Expected    docstore.Expected // applies to the attachment, not the document
	Content     Content
}

// AttachResult is the result of a write that stored an attachment.
type AttachResult struct {
	DocumentID string // in its stored casing
	Attachment
	DocumentVector string // the new change vector of the document
}

// PutAttachment attaches in.Content to a document, replacing any attachment with the same name. The
// attachment gets the next etag, and the document gets the one after it.
//
// These errors are returned before anything is written: the errors of attachment.CheckNames, a
// *docstore.MissingDocumentError, an error of kind fault.Conflict if the attachment does not match
// in.Expected, and a *blob.UploadError. After any other error, the caller must roll back tx.
func (s *Store) PutAttachment(tx *storage.WriteTx, in PutAttachment) (AttachResult, error) {
	if err := attachment.CheckNames(in.Name, in.ContentType); err != nil {
		return AttachResult{}, err
	}
	doc, err := s.requireDocument(tx, in.DocumentID)
	if err != nil {
		return AttachResult{}, err
	}
	if _, _, err := s.getExpected(tx, doc.ID, in.Name, in.Expected); err != nil {
		return AttachResult{}, err
	}
	if err := s.storeContent(tx, in.Content); err != nil {
		return AttachResult{}, err
	}
	a := Attachment{Name: in.Name, ContentType: in.ContentType, Hash: in.Content.Hash, Length: in.Content.Length}
	return s.attach(tx, doc.ID, a)
}

// DeleteAttachment removes an attachment and returns the document's new change vector. If the
// attachment or the document does not exist, it changes nothing and returns an empty vector. If the
// attachment does not match expected, it returns an error of kind fault.Conflict and writes
// nothing.
func (s *Store) DeleteAttachment(tx *storage.WriteTx, documentID, name string, expected docstore.Expected) (documentVector string, err error) {
	a, exists, err := s.getExpected(tx, documentID, name, expected)
	if err != nil || !exists {
		return "", err
	}
	if s.removedAttachments != nil {
		*s.removedAttachments = append(*s.removedAttachments, a)
	}
	if err := s.EnsureRevision(tx, documentID, false); err != nil {
		return "", err
	}
	s.mayHaveGarbage = true
	if _, err := s.attachments.Delete(tx, foldID(documentID), name); err != nil {
		return "", err
	}
	return s.updateAttachmentList(tx, documentID, listEdit{name: a.Name, existed: true})
}

// RecordRemovedAttachmentsTo makes deletions of attachments and documents append the attachments that
// they remove to list. A nil list ends that. Only the writer may call it.
func (s *Store) RecordRemovedAttachmentsTo(list *[]Attachment) { s.removedAttachments = list }

// recordRemovedAttachments records all attachments of a document that is about to be deleted.
func (s *Store) recordRemovedAttachments(tx storage.Tx, key []byte) error {
	if s.removedAttachments == nil {
		return nil
	}
	for a, err := range s.attachments.All(tx, key) {
		if err != nil {
			return err
		}
		*s.removedAttachments = append(*s.removedAttachments, a)
	}
	return nil
}

// AttachmentTransfer describes the source and the destination of a copy or move.
type AttachmentTransfer struct {
	DocumentID, Name string
	Expected         docstore.Expected // applies to the source attachment
	ToID, ToName     string            // the destination, which must not have an attachment of that name
}

// CopyAttachment copies an attachment to another document, or to another name in the same document.
//
// These errors are returned before anything is written: the errors of attachment.CheckNames, a
// *docstore.MissingDocumentError, an *attachment.MissingError, and an error of kind fault.Conflict
// if the source does not match in.Expected or the destination exists. After any other error, the
// caller must roll back tx.
func (s *Store) CopyAttachment(tx *storage.WriteTx, in AttachmentTransfer) (AttachResult, error) {
	a, toID, err := s.prepareTransfer(tx, in)
	if err == nil {
		err = s.requireNoAttachment(tx, toID, in.ToName)
	}
	if err != nil {
		return AttachResult{}, err
	}
	if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
		return AttachResult{}, err
	}
	return s.attach(tx, toID, a)
}

// MoveAttachment is like CopyAttachment, but removes the source attachment. Within one document it
// renames the attachment, even if the new name differs only in casing. The source document is
// written first.
func (s *Store) MoveAttachment(tx *storage.WriteTx, in AttachmentTransfer) (AttachResult, error) {
	a, toID, err := s.prepareTransfer(tx, in)
	if err != nil {
		return AttachResult{}, err
	}
	sameDocument := equalFolded(in.DocumentID, toID)
	if !sameDocument || !equalFolded(in.Name, in.ToName) || in.Name == in.ToName {
		if err := s.requireNoAttachment(tx, toID, in.ToName); err != nil {
			return AttachResult{}, err
		}
	}
	if err := s.EnsureRevision(tx, in.DocumentID, false); err != nil {
		return AttachResult{}, err
	}
	if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
		return AttachResult{}, err
	}
	if _, err := s.attachments.Delete(tx, foldID(in.DocumentID), in.Name); err != nil {
		return AttachResult{}, err
	}
	removal := listEdit{name: in.Name, existed: true}
	if sameDocument {
		return s.attach(tx, toID, a, removal)
	}
	if _, err := s.updateAttachmentList(tx, in.DocumentID, removal); err != nil {
		return AttachResult{}, err
	}
	return s.attach(tx, toID, a)
}

// prepareTransfer validates a copy or move. It returns the source attachment under its new name,
// and the stored ID of the destination document.
func (s *Store) prepareTransfer(tx *storage.WriteTx, in AttachmentTransfer) (a Attachment, toID string, err error) {
	if err := attachment.CheckNames(in.ToName, ""); err != nil {
		return a, "", err
	}
	if _, err = s.requireDocument(tx, in.DocumentID); err != nil {
		return a, "", err
	}
	to, err := s.requireDocument(tx, in.ToID)
	if err != nil {
		return a, "", err
	}
	a, exists, err := s.getExpected(tx, in.DocumentID, in.Name, in.Expected)
	if err == nil && !exists {
		err = &attachment.MissingError{Document: in.DocumentID, Name: in.Name}
	}
	a.Name = in.ToName
	return a, to.ID, err
}

// attach stores a and updates the document's attachment list. The caller must have taken a
// reference to the content. edits are its own changes, which the list lacks so far.
//
// If the current version of the document must be kept as a revision, attach saves it first, while
// the contents of its attachments are still referenced. Etags are then assigned in this order: the
// attachment, its document, the document's new revision, and the attachments of that revision.
func (s *Store) attach(tx *storage.WriteTx, documentID string, a Attachment, edits ...listEdit) (AttachResult, error) {
	if err := s.EnsureRevision(tx, documentID, false); err != nil {
		return AttachResult{}, err
	}
	_, existed, err := s.attachments.Get(tx, foldID(documentID), a.Name)
	if err == nil {
		err = s.putAttachmentRow(tx, documentID, &a)
	}
	if err != nil {
		return AttachResult{}, err
	}
	edits = append(edits, listEdit{name: a.Name, existed: existed, entry: a.AppendEntry(nil)})
	documentVector, err := s.updateAttachmentList(tx, documentID, edits...)
	return AttachResult{DocumentID: documentID, Attachment: a, DocumentVector: documentVector}, err
}

// putAttachmentRow gives a the etag and the change vector of a new local write, and stores it.
func (s *Store) putAttachmentRow(tx *storage.WriteTx, documentID string, a *Attachment) error {
	etag, vector, err := s.AllocateEtag(tx)
	if err != nil {
		return err
	}
	a.Etag, a.ChangeVector = etag, string(vector)
	s.mayHaveGarbage = true
	return s.attachments.Put(tx, foldID(documentID), *a)
}

// updateAttachmentList writes the document with its current attachment list, and returns its new
// change vector.
func (s *Store) updateAttachmentList(tx *storage.WriteTx, documentID string, edits ...listEdit) (string, error) {
	return s.updateList(tx, documentID, docstore.ExtensionUpdate{Source: version.Extension}, attachmentList, edits...)
}

// requireDocument returns a document without its body, or a *docstore.MissingDocumentError.
func (s *Store) requireDocument(tx storage.Tx, id string) (docstore.Document, error) {
	doc, ok, err := s.GetWithoutBody(tx, id)
	if err == nil && !ok {
		err = &docstore.MissingDocumentError{ID: id}
	}
	return doc, err
}

// getExpected returns the named attachment of a document, or an error of kind fault.Conflict if it
// does not match expected.
func (s *Store) getExpected(tx storage.Tx, documentID, name string, expected docstore.Expected) (a Attachment, exists bool, err error) {
	a, exists, err = s.Attachment(tx, documentID, name)
	if err == nil && !expected.Matches(a.ChangeVector) {
		err = attachment.VectorMismatch(documentID, name, expected.Vector(), a.ChangeVector)
	}
	return a, exists, err
}

// requireNoAttachment returns an error of kind fault.Conflict if the document has an attachment
// with the given name.
func (s *Store) requireNoAttachment(tx storage.Tx, documentID, name string) error {
	_, _, err := s.getExpected(tx, documentID, name, docstore.Missing())
	return err
}

// Attachment returns the named attachment of a document. The ID and the name are case-insensitive.
// The attachments of a missing document are hidden.
func (s *Store) Attachment(tx storage.Tx, documentID, name string) (Attachment, bool, error) {
	key := foldID(documentID)
	a, ok, err := s.attachments.Get(tx, key, name)
	if ok {
		ok, err = s.Exists(tx, key)
	}
	if !ok {
		return Attachment{}, false, err
	}
	return a, true, err
}

// RevisionAttachment returns the named attachment of the document's revision with the given
// change vector. The name is case-insensitive. The attachments of a revision have no change vectors
// of their own, so the result has the revision's.
func (s *Store) RevisionAttachment(tx storage.Tx, documentID, name, changeVector string) (Attachment, bool, error) {
	revision, ok, err := s.Revisions().ByVector(tx, changeVector)
	if err != nil || !ok || !equalFolded(revision.ID, documentID) {
		return Attachment{}, false, err
	}
	list, err := attachment.ParseList(revision.Extensions.Attachments)
	if err != nil {
		return Attachment{}, false, err
	}
	for _, a := range list {
		if equalFolded(a.Name, name) {
			a.ChangeVector = revision.ChangeVector
			return a, true, nil
		}
	}
	return Attachment{}, false, nil
}

// AttachmentStats returns the number of attachments and of distinct contents.
func (s *Store) AttachmentStats(tx storage.Tx) (attachment.Stats, error) {
	return s.attachments.Stats(tx)
}

// foldID returns the lower-case ID by which the extension stores identify a document. The package
// also uses it to fold the names of attachments, counters, time series and collections.
func foldID(id string) []byte { return docrow.AppendFolded(nil, id) }

// SameID reports whether two IDs identify the same document.
func (s *Store) SameID(a, b string) bool { return equalFolded(a, b) }

// equalFolded reports whether two IDs or names are equal apart from their casing.
func equalFolded(a, b string) bool { return string(foldID(a)) == string(foldID(b)) }
