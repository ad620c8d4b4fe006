package docstore

import (
	"bytes"
	"encoding/binary"
	"unsafe"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Block is a run of documents of one collection, in etag order.
type Block struct {
	Collection string
	AfterEtag  int64
	Documents  int               // at most
	Pins       *storage.ScanPins // as for ScanSince
}

// NthEtag returns the etag of the nth document of a collection after an etag, counting from 1. It returns
// false if there are fewer. It does not read the documents in between.
func (s *Store) NthEtag(tx storage.Tx, collection string, afterEtag int64, n int) (_ int64, ok bool, _ error) {
	key := collectionKey(collection)
	row, ok, err := s.documents.RowAfter(tx, collectionIndex, key, etagKey(bytes.Clone(key), afterEtag+1), n-1)
	if !ok {
		return 0, false, err
	}
	d, err := s.decodeWithoutBody(&row, "")
	return d.Etag, err == nil, err
}

// VisitBlock stores each document of a block in d and calls fn, until that returns an error. It does not
// allocate for each document: even the strings of d point into pages, and are valid only during the call.
func (s *Store) VisitBlock(tx storage.Tx, b Block, d *Document, fn func() error) error {
	defer func() { *d = Document{} }()
	var buf []byte
	for isFull := true; isFull && b.Documents > 0; b.Pins.ReleaseIfFull() {
		isFull = false
		for row, err := range collectionRows(s.documents, tx, b.Collection, b.AfterEtag) {
			if err == nil {
				buf, err = s.borrowDocument(buf, tx, &row, d)
			}
			if err == nil {
				err = fn()
			}
			if err != nil {
				return err
			}
			b.AfterEtag = d.Etag
			b.Documents--
			if isFull = b.Pins.Full(); isFull || b.Documents == 0 {
				break
			}
		}
	}
	return nil
}

// borrowDocument is like decodeDocumentInto, but copies no strings. It returns the buffer for the next call.
func (s *Store) borrowDocument(buf []byte, tx storage.Tx, row *table.Row, d *Document) (_ []byte, err error) {
	if err := docrow.CheckLengths(documentsTable, row); err != nil {
		return buf, err
	}
	d.ID = borrowString(row.Field(fieldID))
	d.Etag = docrow.Etag(row)
	d.ChangeVector = borrowString(row.Field(fieldVector))
	d.LastModified = ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime))))
	if flags := row.Field(fieldFlags); d.Flags != 0 || binary.BigEndian.Uint32(flags) != 0 { // Most documents have none.
		d.Flags, d.Extensions, _ = docrow.DecodeFlags(flags)
	}
	d.Collection = borrowString(row.Field(fieldCollection))
	body := row.Field(fieldData)
	if d.Data, err = s.plainBody(buf, tx, body); zdict.IsCompressed(body) {
		buf = d.Data
	}
	return buf, err
}

func borrowString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
