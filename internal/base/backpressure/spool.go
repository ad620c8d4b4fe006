package backpressure

import (
	"bytes"
	"io"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// A Spool holds bytes that wait for a connection: in memory while its account has room, and otherwise
// in a temporary file. Without space on the disk it exceeds the budget, because exports and
// replication are how data leaves a full disk. All writes must precede the first read.
type Spool struct {
	account    *memory.Account
	file       *spill.File // the first bytes; may be nil
	chunks     [][]byte    // the bytes after those in file
	chunkBytes int64
	fileErr    error
}

// NewSpool returns an empty Spool, which the caller must reset after use. The account may be nil.
func NewSpool(account *memory.Account) *Spool { return &Spool{account: account} }

// Size returns the number of bytes written.
func (s *Spool) Size() int64 {
	if s.file == nil {
		return s.chunkBytes
	}
	return s.file.Size() + s.chunkBytes
}

// Write appends a copy of p. It never fails.
func (s *Spool) Write(p []byte) (int, error) {
	s.keep(bytes.Clone(s.spillUnlessReserved(p)))
	return len(p), nil
}

// Adopt appends p, which the caller must not change until Reset.
func (s *Spool) Adopt(p []byte) { s.keep(s.spillUnlessReserved(p)) }

func (s *Spool) keep(p []byte) {
	if len(p) > 0 {
		s.chunks = append(s.chunks, p)
		s.chunkBytes += int64(len(p))
	}
}

// spillUnlessReserved returns the end of p that remains in memory, and reserves it.
func (s *Spool) spillUnlessReserved(p []byte) []byte {
	if s.file == nil && s.account.TryGrow(int64(len(p))) == nil {
		return p
	}
	if s.file == nil && s.fileErr == nil {
		s.file, s.fileErr = s.account.CreateSpillFile()
	}
	earlier := s.chunks
	s.releaseChunks()
	for _, chunk := range earlier {
		s.keep(s.spill(chunk))
	}
	return s.spill(p)
}

// spill writes p to the file. It returns what it could not write, and reserves that.
func (s *Spool) spill(p []byte) []byte {
	n := 0
	if s.fileErr == nil {
		n, s.fileErr = s.file.Write(p)
	}
	s.account.ForceGrow(int64(len(p) - n))
	return p[n:]
}

func (s *Spool) releaseChunks() {
	s.account.Shrink(s.chunkBytes)
	s.chunks, s.chunkBytes = nil, 0
}

// Reader returns a reader of all bytes, which is valid until Reset.
func (s *Spool) Reader() io.Reader {
	var parts []io.Reader
	if s.file != nil {
		parts = append(parts, io.NewSectionReader(s.file, 0, s.file.Size()))
	}
	for _, chunk := range s.chunks {
		parts = append(parts, bytes.NewReader(chunk))
	}
	return io.MultiReader(parts...)
}

// Reset empties the Spool, and releases its memory and its file.
func (s *Spool) Reset() {
	s.releaseChunks()
	_ = s.file.Close() // The next start removes a file that remains.
	s.file, s.fileErr = nil, nil
}
