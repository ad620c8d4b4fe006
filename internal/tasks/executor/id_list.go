package executor

import (
	"encoding/binary"
	"iter"
	"sync/atomic"
)

// idList is a compact list of document IDs, each with the size of its document in bytes.
type idList struct {
	bytes       []byte // for each document: uvarint size of the document, uvarint length of the ID, and the ID
	count       int64
	sharedBytes *atomic.Int64 // total size of all lists on the node
}

// add appends a document. It returns a *TooManyMatchesError if this list is too large, and a
// *SharedMemoryLimitError if all lists together are. The caller must call release in either case.
func (l *idList) add(id string, size int) error {
	if len(l.bytes) > matchBytesMax {
		return &TooManyMatchesError{Count: l.count}
	}
	before := len(l.bytes)
	l.bytes = binary.AppendUvarint(l.bytes, uint64(size))
	l.bytes = append(binary.AppendUvarint(l.bytes, uint64(len(id))), id...)
	l.count++
	if l.sharedBytes.Add(int64(len(l.bytes)-before)) > sharedMatchBytesMax {
		return &SharedMemoryLimitError{}
	}
	return nil
}

// release subtracts the list's size from the shared total.
func (l *idList) release() { l.sharedBytes.Add(-int64(len(l.bytes))) }

// entries yields each ID with the size of its document.
func (l *idList) entries() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for rest := l.bytes; len(rest) > 0; {
			size, n := binary.Uvarint(rest)
			rest = rest[n:]
			length, n := binary.Uvarint(rest)
			id := rest[n : n+int(length)]
			rest = rest[n+int(length):]
			if !yield(string(id), int(size)) {
				return
			}
		}
	}
}
