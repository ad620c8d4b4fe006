package docstore

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A body is stored either plain or compressed; its first byte distinguishes the two. Readers always
// get the plain body.
//
// Bodies that the policy selects are compressed with dictionaries, which package compression trains
// and stores. Other bodies are compressed only if they are long, with a fast method that needs no
// dictionary.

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
	useDictionary bool   // compression with a dictionary was requested
	dictionary    uint32 // the dictionary ID; 0 for none
	savedBytes    int64
}

// compress returns the stored form of body.
func (w *write) compress(body []byte, useDictionary bool) storedBody {
	useDictionary = useDictionary && w.store.compression != nil
	stored := storedBody{bytes: body, useDictionary: useDictionary}
	if w.err != nil || len(body) < zdict.CompressBytesMin || !useDictionary && len(body) < autoCompressBytesMin {
		return stored
	}
	if useDictionary {
		w.compressed, w.err = w.compressionSession().Compress(w.compressed[:0], w.store.names.intern(w.collection), body)
	} else {
		w.compressed = zdict.EncodeFast(w.compressed[:0], body)
	}
	if w.err == nil && zdict.IsCompressed(w.compressed) {
		stored.bytes = w.compressed
		stored.dictionary, stored.savedBytes, w.err = inspectBody(w.compressed)
	}
	return stored
}

// compressInput returns the stored form of the input document.
func (w *write) compressInput(useDictionary bool) storedBody {
	in := &w.input
	if useDictionary && in.data == nil && in.compressed != nil {
		in.data, w.err = w.store.appendBody(nil, w.tx, in.compressed)
	}
	if useDictionary || in.compressed == nil {
		return w.compress(in.data, useDictionary)
	}
	if !zdict.IsCompressed(in.compressed) { // The caller has found that compression does not pay.
		return storedBody{bytes: in.data}
	}
	if invariant.Enabled {
		plain, err := zdict.DecodeFast(nil, in.compressed)
		if err == nil {
			_, err = jsondoc.Check(plain)
		}
		invariant.Assert(err == nil, "the compressed input is not a document")
		invariant.Assert(in.data == nil || string(plain) == string(in.data), "Put.Compressed differs from Put.Data")
	}
	stored := storedBody{bytes: in.compressed}
	_, stored.savedBytes, w.err = inspectBody(in.compressed)
	return stored
}

// reuseOrCompress returns the stored form of body for a second row, such as a revision. stored is
// its form in the first row, and is reused if it was made with the same useDictionary.
func (w *write) reuseOrCompress(stored storedBody, body []byte, useDictionary bool) storedBody {
	if w.err != nil || stored.bytes == nil || stored.useDictionary != (useDictionary && w.store.compression != nil) {
		return w.compress(body, useDictionary)
	}
	if stored.dictionary != 0 {
		w.err = w.compressionSession().AddReference(stored.dictionary)
	}
	return stored
}

// releaseDictionary records that a row whose body used the dictionary has been removed.
func (w *write) releaseDictionary(dictionary uint32) {
	switch {
	case w.err != nil || dictionary == 0:
	case w.store.compression == nil:
		w.err = &zdict.UnknownDictionaryError{ID: dictionary}
	default:
		w.err = w.compressionSession().Release(dictionary)
	}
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
	if !zdict.IsCompressed(field) {
		return field, nil
	}
	return s.appendBody(buf[:0], tx, field)
}

// appendBody appends the plain body for a stored field to dst.
func (s *Store) appendBody(dst []byte, tx storage.Tx, field []byte) (_ []byte, err error) {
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
