// Package requestbody builds HTTP request bodies that are streamed from the caller's readers, and
// so may be larger than memory. [Form] joins several readers, and [Borrow] ends the transport's
// access to a reader when the request is over.
package requestbody

import (
	"errors"
	"io"
	"sync"
)

// A BorrowedReader lends the caller's reader to the HTTP transport for one attempt. The transport
// may keep reading the request body after the response has arrived; Release prevents that.
type BorrowedReader struct {
	abort  func()
	mu     sync.Mutex // guards the fields below, and is held during reads
	source io.Reader  // the caller's reader; nil after Release
	err    error      // error that source returned, other than io.EOF
}

// Borrow returns a BorrowedReader through which the transport can read source. abort unblocks a
// pending read of source, and may be nil if reads return on their own.
func Borrow(source io.Reader, abort func()) *BorrowedReader {
	return &BorrowedReader{source: source, abort: abort}
}

var errReaderReleased = errors.New("the request has ended")

// Read reads from the borrowed reader, or fails after Release.
func (b *BorrowedReader) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.source == nil {
		return 0, errReaderReleased
	}
	n, err := b.source.Read(p)
	if err != nil && err != io.EOF { // a wrapped io.EOF counts as a failure
		b.err = err
	}
	return n, err
}

// Close does nothing. The underlying reader belongs to the caller and stays open.
func (b *BorrowedReader) Close() error { return nil }

// Release waits for any read in progress, and makes later reads fail. It returns the error of the
// caller's reader, if any.
func (b *BorrowedReader) Release() error {
	if b.abort != nil {
		b.abort()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.source = nil
	return b.err
}
