package docstore

import (
	"bytes"
	"cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Put describes a document to store.
type Put struct {
	// ID is the document ID. If it is empty, the store generates a GUID. If it ends with the
	// separator, the store completes it with the write's etag.
	ID       string
	Expected Expected
	Source   version.Source // selects the rules; the zero value is a user's write
	// Data is the document. Its collection is read from @metadata.@collection. It must not point
	// into a page of the transaction.
	Data jsondoc.Doc
	// Compressed is empty, or the stored form of Data from BorrowedDocument.CompressUpdate,
	// Store.Precompress or Store.AppendCompact.
	Compressed []byte
	// Body, if set, is the document in place of Data and Compressed.
	Body *CompressedBody
	// SaveBefore saves the existing document as a revision before the write, regardless of the
	// policy. If the document does not exist, Put returns a *MissingRevisionSourceError.
	SaveBefore bool
	// SkipUnchanged makes the write a no-op if the stored document has the same body: it gets no
	// new etag, change vector or revision.
	SkipUnchanged bool
	// Separator separates the parts of an ID. Zero means '/'.
	Separator byte
	Restore   RestoreOptions
	Archive   version.ArchiveChange // only for the sources whose rules allow a choice
	// Verdict is nil, or the result of bundle.Store.Validate for Data. If the collection still has the
	// same schema, the writer does not validate the document again.
	Verdict *validation.Verdict
}

// DataBytes returns the length of the encoded document, without compression.
func (in *Put) DataBytes() int {
	if in.Body != nil {
		return in.Body.plainBytes
	}
	return len(in.Data)
}

// Put stores a document if the stored one matches in.Expected.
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
	w, err := s.startPut(tx, &in)
	defer w.release()
	if err != nil {
		return Document{}, err
	}
	if err := w.checkExpected("Put", in.Expected); err != nil {
		return Document{}, err
	}
	if in.SaveBefore && !w.old.Exists() {
		return Document{}, &MissingRevisionSourceError{ID: w.request.ID}
	}
	return w.commitDocument()
}

// startPut starts a write, loads the head, and builds the request for a put.
func (s *Store) startPut(tx *storage.WriteTx, in *Put) (*write, error) {
	w, err := s.startWrite(tx)
	if err != nil {
		return w, err
	}
	if err := w.parseBody(in); err != nil {
		return w, err
	}
	if w.request.ID, err = w.chooseID(in); err != nil {
		return w, err
	}
	if err := w.read(s, tx, w.request.ID, bodyLoading(in.SkipUnchanged)); err != nil {
		return w, err
	}
	return w, w.requestPut(tx, in)
}

// parseBody sets the input of the request. Of a compressed body, it parses only the metadata.
func (d *draft) parseBody(in *Put) (err error) {
	input := &d.request.Input
	if in.Body != nil {
		*input, err = version.ParseInput(in.ID, in.Body.metadata)
		input.Data, input.Compressed = nil, in.Body.stored
	} else {
		*input, err = version.ParseInput(in.ID, in.Data)
		input.Compressed = in.Compressed
	}
	return err
}

// requestPut completes a request whose ID and input are set. The head must be loaded.
func (d *draft) requestPut(tx storage.Tx, in *Put) error {
	req := &d.request
	if err := d.setCollection(tx, req.Input.CollectionName()); err != nil {
		return err
	}
	req.Collection, req.CollectionKey = d.collection, d.collectionKey
	req.Source = in.Source
	req.Archive = in.Archive
	req.Verdict = in.Verdict
	req.SaveBefore = in.SaveBefore
	req.SkipUnchanged = in.SkipUnchanged
	req.At = in.Restore.At
	req.SkipRevision = in.Restore.SkipRevision
	req.ImportsRevisions = in.Restore.HasRevisions
	if err := d.inheritLists(tx); err != nil {
		return err
	}
	if in.Restore.SetAttachments {
		req.Lists.Attachments = in.Restore.Attachments
	}
	if in.Body == nil || !version.NeedsBody(&d.old, req, d.cfg) {
		return nil
	}
	data, err := in.Body.Decompress()
	if err != nil {
		return err
	}
	return d.parseBody(&Put{ID: in.ID, Data: data, Compressed: in.Body.stored})
}

// chooseID validates the ID, or generates one if the put requests that.
func (w *write) chooseID(in *Put) (string, error) {
	plan, err := planID(in.ID, cmp.Or(in.Separator, separatorDefault))
	switch {
	case err != nil || plan == idAsGiven:
		return in.ID, err
	case plan == idFromEtag:
		id, etag, err := w.store.findUnusedID(w.tx, in.ID, w.state.etag+1)
		w.state.etag = etag - 1 // Skipping the etags of used IDs keeps later IDs in order.
		return id, err
	}
	// A GUID repeats only if the random source reuses a seed, but even then no document may be
	// overwritten.
	for {
		id := string(appendGUID(nil, w.store.rand))
		if _, taken, err := w.store.documents.Get(w.tx, []byte(id)); err != nil || !taken {
			return id, err
		}
	}
}

// checkExpected rejects the write if the stored document does not match the caller's precondition.
func (d *draft) checkExpected(operation string, e Expected) error {
	id, actual := d.request.ID, []byte(nil)
	if d.old.Exists() {
		id, actual = d.old.ID, d.old.Vector
	}
	if e.matches(actual) {
		return nil
	}
	return &ConflictError{ID: id, Verb: operation, Expected: e.vector, Actual: string(actual)}
}

// commit decides on the request, and applies the result.
func (w *write) commit() error {
	if err := w.decide(); err != nil {
		return err
	}
	return w.apply()
}

// commitDocument is like commit, and returns the document that is stored afterwards.
func (w *write) commitDocument() (Document, error) {
	if err := w.commit(); err != nil {
		return Document{}, err
	}
	c := &w.change
	if c.Action == version.Skip {
		d, _, err := w.store.Get(w.tx, w.old.ID)
		return d, err
	}
	return Document{
		ID: c.ID, Etag: c.Etag, ChangeVector: string(c.Vector), LastModified: ticksToTime(c.Ticks),
		Flags: c.Flags &^ docrow.InferredRevisions, Extensions: c.Lists,
		Collection: w.store.names.intern(c.Collection), Data: c.Body,
	}, nil
}

// Delete replaces a document with a tombstone, and reports whether the document existed. Deleting a
// missing document succeeds, uses no etag and changes nothing. If the document does not match e,
// Delete returns a *ConflictError and writes nothing.
func (s *Store) Delete(tx *storage.WriteTx, id string, e Expected) (Tombstone, bool, error) {
	return s.DeleteAs(tx, version.User, id, e)
}

// DeleteAs is like Delete, by the rules of the given source.
func (s *Store) DeleteAs(tx *storage.WriteTx, source version.Source, id string, e Expected) (Tombstone, bool, error) {
	w, err := s.startDelete(tx, source, id, e)
	defer w.release()
	if err != nil {
		return Tombstone{}, false, err
	}
	return w.commitDelete()
}

// DeleteIndexOutput deletes a document that an index has written, and reports whether it did. The
// tombstone is not replicated, because each replica's index deletes its own output. A user's
// document is deleted too, but only if it is in outputCollection, to which the index writes.
func (s *Store) DeleteIndexOutput(tx *storage.WriteTx, id, outputCollection string) (Tombstone, bool, error) {
	w, err := s.startDelete(tx, version.IndexOutput, id, Any())
	defer w.release()
	if err != nil || w.old.State != version.Live {
		return Tombstone{}, false, err
	}
	if w.old.Flags&FromIndex == 0 {
		if !bytes.Equal(w.old.CollectionKey, collectionKey(outputCollection)) {
			return Tombstone{}, false, nil
		}
		w.request.Source = version.User
	}
	return w.commitDelete()
}

func (s *Store) startDelete(tx *storage.WriteTx, source version.Source, id string, e Expected) (*write, error) {
	w, err := s.startWriteOf(tx, id, withoutBody)
	if err != nil {
		return w, err
	}
	w.request = version.Request{Source: source, Operation: version.Delete, ID: id}
	return w, w.checkExpected("Delete", e)
}

// commitDelete is like commit, and returns the tombstone if the document existed.
func (w *write) commitDelete() (Tombstone, bool, error) {
	c := &w.change
	if err := w.commit(); err != nil || c.Action == version.Skip {
		return Tombstone{}, false, err
	}
	return Tombstone{
		ID: c.ID, Etag: c.Etag, ChangeVector: string(c.Vector), DeletedAt: ticksToTime(c.Ticks),
		Collection: w.store.names.intern(c.Collection),
	}, true, nil
}

// PutReverted stores an earlier body of a document, with the given lists of attachments and counters.
// The caller has restored those. The document has the Reverted flag until the next put.
func (s *Store) PutReverted(tx *storage.WriteTx, id string, data jsondoc.Doc, attachments, counters []byte) (Document, error) {
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	in := Put{ID: id, Data: data, Source: version.Revert}
	w.request = version.Request{ID: id, KeepsHiddenExtensions: true}
	if err == nil {
		err = w.parseBody(&in)
	}
	if err == nil {
		err = w.requestPut(tx, &in)
	}
	if err != nil {
		return Document{}, err
	}
	w.request.Lists.Attachments, w.request.Lists.Counters = attachments, counters
	return w.commitDocument()
}
