package docstore

import (
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// ScanSince is like Since without a limit, for scans of any size. It releases pins, which must
// belong to tx and may be nil, whenever they are full. A document, and anything else that the
// caller reads from tx during the scan, is therefore valid only until the next one is requested.
func (s *Store) ScanSince(tx storage.Tx, etag int64, pins *storage.ScanPins) iter.Seq2[Document, error] {
	return s.scanByEtag(tx, etag, pins, func(after int64) iter.Seq2[table.Row, error] {
		return s.documents.Ascend(tx, etagIndex, etagKey(nil, after+1))
	})
}

// ScanCollection is like InCollection for a whole collection, and releases pins as ScanSince does.
func (s *Store) ScanCollection(tx storage.Tx, collection string, pins *storage.ScanPins) iter.Seq2[Document, error] {
	return s.scanByEtag(tx, 0, pins, func(after int64) iter.Seq2[table.Row, error] {
		return collectionRows(s.documents, tx, collection, after)
	})
}

// scanByEtag yields the documents of open(etag). Whenever pins are full, it ends that sequence,
// releases them, and opens another one after the last document.
func (s *Store) scanByEtag(
	tx storage.Tx, etag int64, pins *storage.ScanPins, open func(after int64) iter.Seq2[table.Row, error],
) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		var body BodyBuffer
		for after := etag; after < math.MaxInt64; pins.Release() {
			full := false
			for row, err := range open(after) {
				var d Document
				if err == nil {
					d, err = s.decodeWithoutBody(&row, "")
				}
				if err == nil {
					d.Data, err = body.read(s, tx, row.Field(fieldData))
				}
				after = d.Etag
				if !yield(d, err) || err != nil {
					return
				}
				if full = pins.Full(); full {
					break
				}
			}
			if !full {
				return
			}
		}
	}
}
