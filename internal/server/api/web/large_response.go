package web

import (
	"fmt"
	"time"
	"weak"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// LargeText is the JSON text of a large document, in the three parts that
// docstore.Document.JSONParts returns: the text before the metadata, the metadata, and the text
// after it. Joining the parts would copy the document.
type LargeText struct {
	parts [3][]byte
	// buffer is nil, or the pooled buffer that the parts point into. StreamLarge releases it.
	buffer []byte
	// heapBytes is the memory that the parts keep alive, or 0 if that is unknown.
	heapBytes int
}

// SetSource records that the parts point into d. The text takes over d.Buffer.
func (t *LargeText) SetSource(d *docstore.BorrowedDocument) {
	t.buffer, t.heapBytes = d.Buffer, d.HeapBytes()
}

// NewLargeText returns the text that consists of the three parts. It does not copy them.
func NewLargeText(head, middle, tail []byte) *LargeText {
	return &LargeText{parts: [3][]byte{head, middle, tail}}
}

// Len returns the length of the text in bytes.
func (t *LargeText) Len() (n int) {
	for _, part := range t.parts {
		n += len(part)
	}
	return n
}

// appendFrom appends up to n bytes of the text, starting at offset off.
func (t *LargeText) appendFrom(dst []byte, off, n int) []byte {
	for _, part := range t.parts {
		if off >= len(part) {
			off -= len(part)
			continue
		}
		piece := part[off:min(len(part), off+n)]
		dst, off, n = append(dst, piece...), 0, n-len(piece)
	}
	return dst
}

// RereadFunc reads the document with the given ID again from the response's snapshot, and adds the
// fields in extraMetadata to its metadata.
type RereadFunc func(id string, extraMetadata []byte) (*LargeText, error)

// RereadFrom returns a RereadFunc that reads from store in tx.
func RereadFrom(tx *storage.ReadTx, store *docstore.Store) RereadFunc {
	return func(id string, extraMetadata []byte) (*LargeText, error) {
		d, _, err := store.Borrow(tx, id)
		if err != nil {
			return nil, err
		}
		text := NewLargeText(d.JSONParts(nil, extraMetadata))
		text.SetSource(&d)
		return text, nil
	}
}

// IsLarge reports whether d is streamed to the client rather than buffered.
func (r *Response) IsLarge(d docstore.Document) bool {
	return len(d.Data) >= FlushBytes && r.canFlush()
}

// AppendDocument appends the stored document d, or streams it if it is large. The caller must not
// use d afterwards, because that would keep its text from being garbage collected while it is
// streamed; see StreamLarge.
func (r *Response) AppendDocument(d docstore.Document, reread RereadFunc) error {
	if !r.IsLarge(d) {
		r.Buf = d.AppendJSON(r.Buf)
		return nil
	}
	return r.StreamLarge(NewLargeText(d.JSONParts(nil, nil)), d.ID, nil, reread)
}

// AppendRow appends a query row, or streams it if it is a large document. The caller must not use
// row afterwards: AppendRow may clear it, so that the document's text can be garbage collected
// while it is streamed.
func (r *Response) AppendRow(result *query.Result, row *query.Row, reread RereadFunc) (err error) {
	if !r.IsLarge(row.Document) || !result.IsWholeDocument(row) {
		r.Buf, err = result.AppendRow(r.Buf, row)
		return err
	}
	extraMetadata, id := row.AppendSearchMetadata(nil), row.Document.ID
	text := NewLargeText(row.Document.JSONParts(nil, extraMetadata))
	*row = query.Row{}
	result.ReleaseRow()
	return r.StreamLarge(text, id, extraMetadata, reread)
}

// StreamLarge sends the buffer and then text, in pieces. id and extraMetadata are the arguments for
// reread.
//
// Most large documents are stored compressed, so text is usually a decompressed copy on the heap.
// A slow client must not keep that memory from others; see textStream. That requires a copy of each
// piece, so a text that is cheap to retain is sent directly instead.
func (r *Response) StreamLarge(text *LargeText, id string, extraMetadata []byte, reread RereadFunc) error {
	defer r.releaseDocuments()
	if r.spool != nil {
		return r.sendDirectly(text)
	}
	size, transfer := int64(text.heapBytes), r.memory.transferAccount()
	if 0 < size && size <= retainedBytesMax && transfer.TryGrow(size) == nil {
		defer transfer.Shrink(size)
		r.releaseDocuments()
		return r.sendDirectly(text)
	}
	s := &textStream{response: r, length: text.Len(), text: text, weakText: weak.Make(text)}
	s.reread = func() (*LargeText, error) { return reread(id, extraMetadata) }
	return s.send()
}

// sendDirectly sends the buffer and then text, without copying text, and releases text.buffer.
func (r *Response) sendDirectly(text *LargeText) error {
	defer bufpool.Put(text.buffer)
	r.BeginStream(-1)
	if err := r.flushBuffer(); err != nil {
		return err
	}
	for _, part := range text.parts {
		if err := r.writeChunks(part); err != nil {
			return err
		}
	}
	return nil
}

// A textStream sends a large text in pieces. While a write blocks, it releases the text's memory, and
// keeps only a weak pointer. If the garbage collector frees the text, the stream reads it again.
type textStream struct {
	response *Response
	reread   func() (*LargeText, error)
	length   int
	text     *LargeText // nil while its memory is released
	weakText weak.Pointer[LargeText]
}

func (s *textStream) send() error {
	r := s.response
	r.BeginStream(-1)
	released := make(chan struct{}, 1)
	release := func() {
		s.text = nil
		r.releaseDocuments()
		released <- struct{}{}
	}
	for offset := 0; offset < s.length; offset += FlushBytes {
		if err := s.acquire(); err != nil {
			return err
		}
		r.Buf = s.text.appendFrom(r.Buf, offset, FlushBytes)
		timer := time.AfterFunc(blockedWriteAfter, release)
		err := r.flushBuffer()
		if !timer.Stop() {
			<-released
		}
		if err != nil {
			return err
		}
	}
	if s.text != nil {
		bufpool.Put(s.text.buffer)
	}
	return nil
}

// acquire sets s.text if it has been released.
func (s *textStream) acquire() (err error) {
	if s.text != nil {
		return nil
	}
	if m := s.response.memory; m != nil {
		if err := m.read.ReserveValue(int64(s.length)); err != nil {
			return err
		}
	}
	if s.text = s.weakText.Value(); s.text != nil {
		return nil
	}
	s.response.releaseDocuments() // The read reserves the exact size.
	if s.text, err = s.reread(); err != nil {
		return err
	}
	if s.text.Len() != s.length {
		return fmt.Errorf("document reread from the same snapshot is %d bytes, expected %d", s.text.Len(), s.length)
	}
	s.weakText = weak.Make(s.text)
	return nil
}

// BeginStream sends the status and headers, unless they have been sent. After that, an error can
// only abort the connection. A length of -1 means unknown. It does nothing for an inner request.
func (r *Response) BeginStream(length int) {
	if !r.HeadersSent && r.spool == nil {
		r.SendHeaders(length)
		r.HeadersSent = true
	}
}
