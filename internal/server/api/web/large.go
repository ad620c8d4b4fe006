package web

import (
	"fmt"
	"sync/atomic"
	"weak"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// A large document is sent to the client in pieces, because keeping a copy for each slow client
// would exhaust memory. Memory that was allocated for a response counts against the ResponseBudget
// until the data has been sent.

// ResponseBudget counts the memory of large responses that clients have not read yet.
type ResponseBudget struct {
	all   int64
	taken atomic.Int64
}

// NewResponseBudget returns the budget for a node with memoryBytes of memory; 0 means ample memory.
func NewResponseBudget(memoryBytes int64) *ResponseBudget {
	if memoryBytes == 0 {
		return &ResponseBudget{all: BodyBytesMax}
	}
	return &ResponseBudget{all: memoryBytes / answerMemoryShare}
}

// LargeText is the JSON text of a large document, in three parts.
type LargeText struct{ parts [3][]byte }

// NewLargeText returns the text that consists of the three parts. It does not copy them.
func NewLargeText(before, between, after []byte) *LargeText {
	return &LargeText{[3][]byte{before, between, after}}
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

// RereadFunc reads the document id again from the response's snapshot, and adds the fields in
// extraMetadata to its metadata.
type RereadFunc func(id string, more []byte) (*LargeText, error)

// RereadFrom returns a RereadFunc that reads from store in tx.
func RereadFrom(tx *storage.ReadTx, store *docstore.Store) RereadFunc {
	return func(id string, more []byte) (*LargeText, error) {
		d, _, err := store.Get(tx, id)
		if err != nil {
			return nil, err
		}
		return NewLargeText(d.JSONParts(nil, more)), nil
	}
}

// IsLarge reports whether d is streamed to the client rather than buffered.
func (r *Response) IsLarge(d docstore.Document) bool {
	return len(d.Data) >= FlushBytes && r.Writer != nil
}

// AppendDocument appends the stored document d, or streams it if it is large. The caller must not
// use d afterwards.
func (r *Response) AppendDocument(d docstore.Document, again RereadFunc) error {
	if !r.IsLarge(d) {
		r.Buf = d.AppendJSON(r.Buf)
		return nil
	}
	return r.StreamLarge(NewLargeText(d.JSONParts(nil, nil)), d.ID, nil, again)
}

// AppendRow appends a query row, or streams it if it is a large document. The caller must not use
// row afterwards.
func (r *Response) AppendRow(result *query.Result, row *query.Row, again RereadFunc) (err error) {
	if !r.IsLarge(row.Document) || !result.IsWhole(row) {
		r.Buf, err = result.AppendRow(r.Buf, row)
		return err
	}
	more, id := row.AppendSearch(nil), row.Document.ID
	text := NewLargeText(row.Document.JSONParts(nil, more))
	*row = query.Row{}
	return r.StreamLarge(text, id, more, again)
}

// StreamLarge sends the buffer and then text, in pieces. Most large documents are stored
// compressed, so text has its own memory. StreamLarge holds it through a weak pointer: the garbage
// collector may free it while a slow client reads a piece, and reread then restores it.
func (r *Response) StreamLarge(text *LargeText, id string, more []byte, again RereadFunc) error {
	all, kept := text.Len(), weak.Make(text)
	text = nil
	for off := 0; off < all; off += FlushBytes {
		var err error
		if r.Buf, err = appendPiece(r.Buf, &kept, off, all, func() (*LargeText, error) { return again(id, more) }); err != nil {
			return err
		}
		r.BeginStream(-1)
		if err := r.flow(); err != nil {
			return err
		}
	}
	return nil
}

// appendPiece appends the piece of the text that starts at off, rereading the text if it was
// collected. It is a separate function so that no strong reference to the text remains after it
// returns.
func appendPiece(dst []byte, kept *weak.Pointer[LargeText], off, all int, again func() (*LargeText, error)) ([]byte, error) {
	text := kept.Value()
	if text == nil {
		var err error
		if text, err = again(); err != nil {
			return dst, err
		}
		if text.Len() != all {
			return dst, fmt.Errorf("a document has %d bytes in a snapshot where it had %d", text.Len(), all)
		}
		*kept = weak.Make(text)
	}
	return text.appendFrom(dst, off, FlushBytes), nil
}

// BeginStream sends the status and headers, unless they have been sent. After that, an error can
// only abort the connection. A length of -1 means unknown.
func (r *Response) BeginStream(length int) {
	if !r.HeadersSent {
		r.WriteHeader(length)
		r.HeadersSent = true
	}
}

// trackMemory counts n bytes of this response against the budget until release is called. Small
// amounts are not counted.
func (r *Response) hold(n int) (let func()) {
	if n < heldBytesMin || r.Budget == nil {
		return func() {}
	}
	r.held += int64(n)
	r.Budget.taken.Add(int64(n))
	return func() {
		r.held -= int64(n)
		r.Budget.taken.Add(-int64(n))
	}
}

// underMemoryPressure reports whether other requests need what this response retains: its snapshot
// or its buffer memory.
func (r *Response) isInTheWay() bool {
	return r.Source != nil && r.Source.MemoryIsTight() || r.held > 0 && r.Budget.taken.Load() > r.Budget.all
}
