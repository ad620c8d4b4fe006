package docstore

import (
	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// BorrowedDocument is a document whose Data may be in a pooled buffer.
type BorrowedDocument struct {
	Document
	// Buffer holds Data if the body is stored compressed, and is nil otherwise. The caller may pass
	// it to bufpool.Put after the last use of Data.
	Buffer []byte

	stored []byte // the stored body if it has the fast format; points into a page
}

// Borrow is like Get, but decompresses the body into a pooled buffer.
func (s *Store) Borrow(tx storage.Tx, id string) (d BorrowedDocument, exists bool, err error) {
	row, exists, err := s.findRow(tx, id)
	if !exists {
		return d, false, err
	}
	if body := row.Field(fieldData); zdict.IsCompressed(body) {
		h, _, _ := zdict.DecodeHeader(body) // decodeDocumentInto reports a corrupt header
		d.Buffer = bufpool.Get(h.DecodeBufferBytes())[:h.RawBytes]
		if h.Fast {
			d.stored = body
		}
	}
	d.Document, err = s.decodeDocumentInto(d.Buffer[:0], tx, &row, id)
	return d, err == nil, err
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
