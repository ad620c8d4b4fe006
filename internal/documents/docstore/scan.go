package docstore

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage"
)

// ScanSince is like Since without a limit, for scans of any size. It releases pins, which must
// belong to tx and may be nil, whenever they are full. A document, and anything else that the
// caller reads from tx during the scan, is therefore valid only until the next one is requested.
func (s *Store) ScanSince(tx storage.Tx, etag int64, pins *storage.ScanPins) iter.Seq2[Document, error] {
	if pins == nil {
		return s.Since(tx, etag, 0)
	}
	return scanByEtag(etag, pins, func(after int64) iter.Seq2[Document, error] { return s.Since(tx, after, 0) })
}

// ScanCollection is like InCollection for a whole collection, and releases pins as ScanSince does.
func (s *Store) ScanCollection(tx storage.Tx, collection string, pins *storage.ScanPins) iter.Seq2[Document, error] {
	if pins == nil {
		return s.InCollection(tx, collection, 0)
	}
	return scanByEtag(0, pins, func(after int64) iter.Seq2[Document, error] { return s.InCollection(tx, collection, after) })
}

// scanByEtag yields the documents of open(etag). Whenever pins are full, it ends that sequence,
// releases them, and opens another one after the last document.
func scanByEtag(etag int64, pins *storage.ScanPins, open func(after int64) iter.Seq2[Document, error]) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		for after := etag; ; pins.Release() {
			full := false
			for d, err := range open(after) {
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
