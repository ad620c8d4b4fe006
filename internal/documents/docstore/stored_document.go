package docstore

import (
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A StoredDocument is a document whose Data is nil until Store.ReadBody sets it, so that the caller
// can first reserve the memory. It is valid until its transaction ends or writes.
type StoredDocument struct {
	Document
	body []byte // points into a page
}

// ReadBytes returns the memory that Store.ReadBody allocates for d.
func (d *StoredDocument) ReadBytes() int {
	if !zdict.IsCompressed(d.body) {
		return 0
	}
	h, _, _ := zdict.DecodeHeader(d.body) // ReadBody reports a corrupt header
	return h.DecodeBufferBytes()
}

// ReadBody sets d.Data.
func (s *Store) ReadBody(tx storage.Tx, d *StoredDocument) (err error) {
	d.Data, err = s.plainBody(nil, tx, d.body)
	return err
}

// ReadBodyInto is like ReadBody, but d.Data is valid only until the next use of b.
func (s *Store) ReadBodyInto(b *BodyBuffer, tx storage.Tx, d *StoredDocument) (err error) {
	d.Data, err = b.read(s, tx, d.body)
	return err
}

// GetStored is like Get, but does not read the body.
func (s *Store) GetStored(tx storage.Tx, id string) (StoredDocument, bool, error) {
	row, ok, err := s.findRow(tx, id)
	if !ok {
		return StoredDocument{}, false, err
	}
	d, err := s.decodeWithoutBody(&row, id)
	if err != nil {
		return StoredDocument{}, false, err
	}
	return StoredDocument{Document: d, body: row.Field(fieldData)}, true, nil
}

// StoredSince is like InCollection, but does not read the bodies. An empty name means all documents.
func (s *Store) StoredSince(tx storage.Tx, collection string, afterEtag int64) iter.Seq2[StoredDocument, error] {
	return func(yield func(StoredDocument, error) bool) {
		rows := collectionRows(s.documents, tx, collection, afterEtag)
		if collection == "" && afterEtag < math.MaxInt64 {
			rows = s.documents.Ascend(tx, etagIndex, etagKey(nil, afterEtag+1))
		}
		for row, err := range rows {
			var d StoredDocument
			if err == nil {
				d.Document, err = s.decodeWithoutBody(&row, "")
			}
			if err == nil {
				d.body = row.Field(fieldData)
			}
			if !yield(d, err) || err != nil {
				return
			}
		}
	}
}
