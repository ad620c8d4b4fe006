package docstore

import (
	"bytes"
	"iter"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// compactName returns the name of the compact dictionaries of a collection, or "" if it would be too long.
func (s *Store) compactName(collection []byte) string {
	if len(zdict.CompactPrefix)+len(collection) > zdict.NameBytesMax {
		return ""
	}
	var buf [64]byte
	return s.names.intern(append(append(buf[:0], zdict.CompactPrefix...), collection...))
}

// AppendCompact appends Put.Compressed for a small document to dst, or nothing if the writer has to decide
// on its form. Any goroutine may call it.
func (s *Store) AppendCompact(dst []byte, data jsondoc.Doc) []byte {
	if s.compression == nil || !zdict.FitsCompact(len(data)) {
		return dst
	}
	input, err := version.ParseInput("", data)
	if err != nil || input.NeedsStrip {
		return dst
	}
	return s.compression.Precompress(dst, s.compactName(input.CollectionName()), data, nil)
}

// CompactUpdate is like AppendCompact for a changed copy of d.Data. It returns nil unless d is compact. The
// transaction must not have ended or written since Borrow.
func (s *Store) CompactUpdate(d *BorrowedDocument, data jsondoc.Doc) []byte {
	if !zdict.IsCompact(d.stored) || !zdict.FitsCompact(len(data)) {
		return nil
	}
	const spareBytes = 32
	dst := make([]byte, 0, len(d.stored)+spareBytes)
	return s.compression.Precompress(dst, s.compactName([]byte(d.Collection)), data, d.stored)
}

// adoptCompact returns the stored form of the new document, for which the caller has used AppendCompact.
func (w *write) adoptCompact() (stored storedBody, err error) {
	c, isAdopted := &w.change, false
	if name := w.store.compactName(c.Collection); name != "" {
		if isAdopted, err = w.compressionSession().Adopt(name, c.Body, c.Compressed); err != nil {
			return stored, err
		}
	}
	if !isAdopted {
		return w.compress(c.Body, c.Collection, false)
	}
	stored.bytes = c.Compressed
	stored.dictionary, stored.savedBytes, err = inspectBody(c.Compressed)
	return stored, err
}

// newBodyReader returns a store that can only read documents.
func newBodyReader(service *compression.Service) *Store {
	return &Store{compression: service, documents: newDocumentsTable()}
}

// SampleBodies is the compression.Sampler of a store. It yields the newest bodies of a collection.
func SampleBodies(service *compression.Service, tx storage.Tx, name string, documentsMin int) iter.Seq2[[]byte, error] {
	s, collection := newBodyReader(service), strings.TrimPrefix(name, zdict.CompactPrefix)
	return func(yield func([]byte, error) bool) {
		documents, lastEtag, err := s.CollectionState(tx, collection)
		if err != nil {
			yield(nil, err)
		}
		if err != nil || documents < int64(documentsMin) {
			return
		}
		key := collectionKey(collection)
		rows, rowBytes := 0, 0
		for row, err := range s.documents.DescendPrefixFrom(tx, collectionIndex, key, etagKey(bytes.Clone(key), lastEtag), 0) {
			if err != nil {
				yield(nil, err)
				return
			}
			if field := row.Field(fieldData); isConvertible(field) && !yield(s.plainBody(nil, tx, field)) {
				return
			}
			rows++
			if rowBytes += row.FieldBytes(); rows == sampledRowsMax || rowBytes > sampledRowBytesMax {
				return
			}
		}
	}
}

// isConvertible reports whether a stored body fits the compact format, and does not use zstd.
func isConvertible(field []byte) bool {
	if !zdict.IsCompressed(field) {
		return zdict.FitsCompact(len(field))
	}
	h, _, err := zdict.DecodeHeader(field)
	return err == nil && (h.Fast || h.Compact) && zdict.FitsCompact(h.RawBytes)
}
