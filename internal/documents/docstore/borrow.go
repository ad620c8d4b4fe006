package docstore

import (
	"sync"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// BorrowedDocument is a document whose Data may be in a pooled buffer.
type BorrowedDocument struct {
	Document
	// Buffer is nil, or the pooled buffer that holds Data. The caller may pass it to bufpool.Put
	// after the last use of Data, or call Release.
	Buffer []byte
	// Segmented is set instead of Data if BorrowLazily has left the body compressed.
	Segmented *SegmentedBody

	stored  []byte      // the stored body if it has the fast or the compact format; points into a page
	compact *BodyBuffer // holds Data if the stored body is compact
}

var bodyBufferPool = sync.Pool{New: func() any { return new(BodyBuffer) }}

// Borrow is like Get, but decompresses the body into a pooled buffer.
func (s *Store) Borrow(tx storage.Tx, id string) (d BorrowedDocument, exists bool, err error) {
	if d, exists, err = s.BorrowLazily(tx, id); exists {
		err = d.Decompress()
	}
	return d, exists && err == nil, err
}

// BorrowLazily is like Borrow, but does not decompress a body that is stored in segments. The
// caller then reads the parts that it needs from d.Segmented, or calls d.Decompress.
func (s *Store) BorrowLazily(tx storage.Tx, id string) (d BorrowedDocument, exists bool, err error) {
	row, exists, err := s.findRow(tx, id)
	if !exists {
		return d, false, err
	}
	body := row.Field(fieldData)
	if zdict.IsCompact(body) {
		d.stored, d.compact = body, bodyBufferPool.Get().(*BodyBuffer)
		d.Document, err = s.decodeDocumentInto(d.compact.buf, tx, &row, id)
		d.compact.buf = d.Data
		return d, err == nil, err
	}
	if zdict.IsCompressed(body) {
		h, _, _ := zdict.DecodeHeader(body) // decodeDocumentInto reports a corrupt header
		if err := storage.ReserveValue(tx, h.RawBytes); err != nil {
			return d, false, err
		}
		if h.Fast {
			d.stored = body
		}
		if value := zdict.OpenSegmented(body); value != nil {
			d.Segmented = &SegmentedBody{value: value}
			d.Document, err = s.decodeWithoutBody(&row, id)
			return d, err == nil, err
		}
		d.Buffer = bufpool.Get(h.DecodeBufferBytes())[:h.RawBytes]
	}
	d.Document, err = s.decodeDocumentInto(d.Buffer[:0], tx, &row, id)
	return d, err == nil, err
}

// Decompress replaces d.Segmented with d.Data. It does nothing if d.Segmented is nil. The
// transaction must not have ended or written since BorrowLazily.
func (d *BorrowedDocument) Decompress() error {
	if d.Segmented == nil {
		return nil
	}
	d.Segmented.Release()
	data, err := zdict.DecodeFast(bufpool.Get(d.Segmented.Len()), d.stored)
	if err != nil {
		return wrapDecompressError(err)
	}
	d.Data, d.Buffer, d.Segmented = data, data, nil
	return nil
}

// HeapBytes returns the memory that d.Data keeps alive. It is 0 if d.Data points into a page.
func (d *BorrowedDocument) HeapBytes() int {
	if d.Buffer == nil && d.stored == nil {
		return 0
	}
	return cap(d.Data)
}

// Release makes the pooled memory of d available for reuse. Calling it is optional. Afterwards,
// d.Data must not be used.
func (d *BorrowedDocument) Release() {
	bufpool.Put(d.Buffer)
	if d.Segmented != nil {
		d.Segmented.Release()
	}
	if d.compact != nil {
		clear(d.compact.buf) // All databases share the pool.
		bodyBufferPool.Put(d.compact)
	}
	d.Buffer, d.compact = nil, nil
}

// CompressUpdate returns Put.Compressed for data, a changed copy of d.Data. It compresses only the
// changed parts. It returns nil if d is too small for that, or is stored in another format. The
// transaction must not have ended or written since Borrow. The caller owns the result.
func (d *BorrowedDocument) CompressUpdate(data jsondoc.Doc) []byte {
	if d.stored == nil || len(d.Data) < zdict.SegmentedBytesMin {
		return nil
	}
	previous := zdict.Previous{Value: d.Data, Stored: d.stored, Shift: len(data.Text()) - len(d.Data.Text())}
	return zdict.ReencodeFast(bufpool.Get(len(d.stored)+zdict.ReencodeSpareBytes), data, previous)
}

// Precompress returns Put.Compressed for data, so that the writer need not compress it. It returns
// nil unless data is large, and Put would store it unchanged and without a dictionary. Any goroutine
// may call it. The caller owns the result.
func (s *Store) Precompress(data jsondoc.Doc) []byte {
	if len(data) < zdict.SegmentedBytesMin || len(data) > precompressBytesMax {
		return nil
	}
	input, err := version.ParseInput("", data)
	if err != nil || input.NeedsStrip || s.Config().CompressesDocuments(collectionKey(string(input.CollectionName()))) {
		return nil
	}
	return zdict.EncodeFast(bufpool.Get(len(data)/2), data)
}
