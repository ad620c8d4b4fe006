package docstore

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A body is stored either plain or compressed; its first byte distinguishes the two. Readers always
// get the plain body.
//
// Bodies that the policy selects are compressed with zstd and dictionaries, which package compression
// trains and stores. Other bodies get the compact format once their collection has a dictionary for it
// (compact.go). Failing that, long ones are compressed with a fast method that needs no dictionary.

// TakeCompressionSession returns the compression session that tx used, or nil if it used none. The
// caller calls it after tx has ended, and must end the session, which lets dictionary training
// learn from the documents.
func (s *Store) TakeCompressionSession(tx *storage.WriteTx) *compression.Session {
	if s.session == nil || s.sessionTx != tx {
		return nil
	}
	session := s.session
	s.session, s.sessionTx = nil, nil
	return session
}

// compressionSession returns the compression session of w.tx, starting one if necessary.
func (w *write) compressionSession() *compression.Session {
	s := w.store
	if s.session == nil || s.sessionTx != w.tx {
		if s.session != nil {
			s.session.Discard() // TakeCompressionSession never took this session, so its transaction was rolled back
		}
		s.session, s.sessionTx = s.compression.Begin(w.tx), w.tx
	}
	return s.session
}

// storedBody is a body in its stored form.
type storedBody struct {
	bytes         []byte // the plain body, or the contents of the buffer write.compressed
	useDictionary bool   // the policy asks for zstd with a dictionary
	dictionary    uint32 // the dictionary ID; 0 for none
	savedBytes    int64
}

// compress returns the stored form of a body in the given collection.
func (w *write) compress(body, collection []byte, useDictionary bool) (stored storedBody, err error) {
	useDictionary = useDictionary && w.store.compression != nil
	stored = storedBody{bytes: body, useDictionary: useDictionary}
	var name string // of the dictionary
	if useDictionary {
		name = w.store.names.intern(collection)
	} else if w.cfg.StoresCompactBodies && w.store.compression != nil && zdict.FitsCompact(len(body)) {
		name = w.store.compactName(collection)
	}
	if len(body) < zdict.CompressBytesMin || name == "" && len(body) < zdict.FastBytesMin {
		return stored, nil
	}
	if len(body) > zdict.RawBytesMax { // The encoders would only copy it.
		return stored, nil
	}
	memory.CollectBefore(int64(len(body) - cap(w.compressed)))
	if name != "" {
		w.compressed, err = w.compressionSession().Compress(w.compressed[:0], name, body)
	} else {
		w.compressed = zdict.EncodeFast(w.compressed[:0], body)
	}
	if err == nil && zdict.IsCompressed(w.compressed) {
		stored.bytes = w.compressed
		stored.dictionary, stored.savedBytes, err = inspectBody(w.compressed)
	}
	return stored, err
}

// compressChange returns the stored form of the new document.
func (w *write) compressChange() (stored storedBody, err error) {
	c := &w.change
	useDictionary := c.Flags&Archived != 0 || w.cfg.CompressesDocuments(c.CollectionKey)
	if useDictionary && c.Body == nil {
		if c.Body, err = w.store.appendBody(nil, w.tx, c.Compressed); err != nil {
			return stored, err
		}
	}
	if useDictionary || len(c.Compressed) == 0 {
		return w.compress(c.Body, c.Collection, useDictionary)
	}
	if zdict.IsCompact(c.Compressed) {
		return w.adoptCompact()
	}
	if !zdict.IsCompressed(c.Compressed) { // The caller has found that compression does not pay.
		return storedBody{bytes: c.Body}, nil
	}
	if invariant.Enabled {
		plain, err := zdict.DecodeFast(nil, c.Compressed)
		if err == nil {
			_, err = jsondoc.Check(plain)
		}
		invariant.Assert(err == nil, "the compressed input is not a document")
		invariant.Assert(c.Body == nil || string(plain) == string(c.Body), "Put.Compressed differs from Put.Data")
	}
	stored.bytes = c.Compressed
	_, stored.savedBytes, err = inspectBody(c.Compressed)
	return stored, err
}

// compressRevision returns the stored form of a revision's body. The only revision that a write adds
// after its document has the same body, so it reuses that form if it was made in the same way, or
// is compact: zstd would take ten times as long to save another fifth.
func (w *write) compressRevision(r *revision.Revision) (storedBody, error) {
	useDictionary := w.cfg.CompressesRevisions() && w.store.compression != nil
	if w.stored.bytes == nil || w.stored.useDictionary != useDictionary && !zdict.IsCompact(w.stored.bytes) {
		return w.compress(r.Body, r.Collection, useDictionary)
	}
	if w.stored.dictionary != 0 {
		return w.stored, w.compressionSession().AddReference(w.stored.dictionary)
	}
	return w.stored, nil
}

// releaseDictionary records that a row whose body used the dictionary has been removed.
func (w *write) releaseDictionary(dictionary uint32) error {
	switch {
	case dictionary == 0:
		return nil
	case w.store.compression == nil:
		return &zdict.UnknownDictionaryError{ID: dictionary}
	}
	return w.compressionSession().Release(dictionary)
}

// inspectBody returns the dictionary that a stored body needs, and the bytes saved by compression.
func inspectBody(field []byte) (dictionary uint32, savedBytes int64, err error) {
	if !zdict.IsCompressed(field) {
		return 0, 0, nil
	}
	h, _, err := zdict.DecodeHeader(field)
	return h.Dictionary, int64(h.RawBytes - len(field)), err
}

// plainBody returns the uncompressed body for a stored field: the field itself, or a copy if it is
// compressed. The copy uses buf if that is large enough.
func (s *Store) plainBody(buf []byte, tx storage.Tx, field []byte) ([]byte, error) {
	if zdict.IsCompact(field) && s.compression != nil { // It is too short to need a reservation.
		body, err := s.compression.Decompress(tx, buf[:0], field)
		return body, wrapDecompressError(err)
	}
	if metered, ok := tx.(*MeteredTx); ok {
		if err := metered.reserveBody(field); err != nil {
			return nil, err
		}
	}
	if !zdict.IsCompressed(field) {
		return field, storage.ReserveValue(tx, len(field))
	}
	return s.appendBody(buf[:0], tx, field)
}

// appendBody appends the plain body for a stored field to dst.
func (s *Store) appendBody(dst []byte, tx storage.Tx, field []byte) (_ []byte, err error) {
	_, savedBytes, _ := inspectBody(field) // Decompressing reports a corrupt header.
	if err := storage.ReserveValue(tx, len(field)+int(savedBytes)); err != nil {
		return dst, err
	}
	switch {
	case !zdict.IsCompressed(field):
		return append(dst, field...), nil
	case s.compression == nil:
		dst, err = zdict.DecodeFast(dst, field)
	default:
		dst, err = s.compression.Decompress(tx, dst, field)
	}
	return dst, wrapDecompressError(err)
}
