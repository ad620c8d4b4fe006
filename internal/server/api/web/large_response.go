package web

import (
	"fmt"
	"sync/atomic"
	"weak"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// A large document is sent to the client in pieces, because keeping a copy for each slow client
// would exhaust memory. Memory that was allocated for a response counts against the ResponseBudget
// until the data has been sent.

// ResponseBudget counts the memory of large responses that clients have not read yet.
type ResponseBudget struct {
	capacity int64
	used     atomic.Int64
}

// NewResponseBudget returns the budget for a node with memoryBytes of memory; 0 means ample memory.
func NewResponseBudget(memoryBytes int64) *ResponseBudget {
	if memoryBytes == 0 {
		return &ResponseBudget{capacity: BodyBytesMax}
	}
	return &ResponseBudget{capacity: memoryBytes / responseMemoryShare}
}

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
	return len(d.Data) >= FlushBytes && r.Writer != nil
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
	return r.StreamLarge(text, id, extraMetadata, reread)
}

// StreamLarge sends the buffer and then text, in pieces. id and extraMetadata are the arguments for
// reread.
//
// Most large documents are stored compressed, so text is usually a decompressed copy on the heap.
// StreamLarge holds it only through a weak pointer. The garbage collector may therefore free it
// while a slow client reads a piece, and StreamLarge then calls reread to get it again.
// That requires a copy of each piece, so a text that is cheap to retain is sent directly instead.
func (r *Response) StreamLarge(text *LargeText, id string, extraMetadata []byte, reread RereadFunc) error {
	if r.canRetain(text) {
		return r.sendDirectly(text)
	}
	total, weakText := text.Len(), weak.Make(text)
	text = nil
	for off := 0; off < total; off += FlushBytes {
		var err error
		if r.Buf, err = appendPiece(r.Buf, &weakText, off, total, func() (*LargeText, error) { return reread(id, extraMetadata) }); err != nil {
			return err
		}
		r.BeginStream(-1)
		if err := r.flushBuffer(); err != nil {
			return err
		}
	}
	if sent := weakText.Value(); sent != nil {
		bufpool.Put(sent.buffer)
	}
	return nil
}

// canRetain reports whether text may stay in memory for as long as the client takes to read it.
// Such texts get only half of the budget, so that they alone do not cause slow clients to be
// disconnected.
func (r *Response) canRetain(text *LargeText) bool {
	size := int64(text.heapBytes)
	return 0 < size && size <= retainedBytesMax && r.Budget != nil && r.Budget.used.Load()+size <= r.Budget.capacity/2
}

// sendDirectly sends the buffer and then text, without copying text, and releases text.buffer.
func (r *Response) sendDirectly(text *LargeText) error {
	defer bufpool.Put(text.buffer)
	defer r.trackMemory(max(text.heapBytes, trackedBytesMin))()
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

// appendPiece appends the piece of the text that starts at off, rereading the text if it was
// collected. It is a separate function so that no strong reference to the text remains after it
// returns.
func appendPiece(dst []byte, weakText *weak.Pointer[LargeText], off, total int, reread func() (*LargeText, error)) ([]byte, error) {
	text := weakText.Value()
	if text == nil {
		var err error
		if text, err = reread(); err != nil {
			return dst, err
		}
		if text.Len() != total {
			return dst, fmt.Errorf("document reread from the same snapshot is %d bytes, expected %d", text.Len(), total)
		}
		*weakText = weak.Make(text)
	}
	return text.appendFrom(dst, off, FlushBytes), nil
}

// BeginStream sends the status and headers, unless they have been sent. After that, an error can
// only abort the connection. A length of -1 means unknown.
func (r *Response) BeginStream(length int) {
	if !r.HeadersSent {
		r.SendHeaders(length)
		r.HeadersSent = true
	}
}

// trackMemory counts n bytes of this response against the budget until release is called. Small
// amounts are not counted.
func (r *Response) trackMemory(n int) (release func()) {
	if n < trackedBytesMin || r.Budget == nil {
		return func() {}
	}
	r.trackedBytes += int64(n)
	r.Budget.used.Add(int64(n))
	return func() {
		r.trackedBytes -= int64(n)
		r.Budget.used.Add(-int64(n))
	}
}

// underMemoryPressure reports whether other requests need the resources that this response retains:
// its snapshot or its buffer memory.
func (r *Response) underMemoryPressure() bool {
	return r.Source != nil && r.Source.UnderMemoryPressure() || r.trackedBytes > 0 && r.Budget.used.Load() > r.Budget.capacity
}
