package web

import (
	"context"
	"io"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// A spool collects data of unknown length: a body that is arriving, or the response to an inner
// request. It uses the transfer pool while that has room, and otherwise a temporary file, so that it
// holds nothing that others wait for. Only without a usable disk does it take work memory.
type spool struct {
	ctx      context.Context
	work     *memory.Account
	transfer *memory.Account

	chunks    []spoolChunk
	sizeBytes int64
	file      *spill.File
	fileErr   error
}

// A spoolChunk is the data of one call of spool.write.
type spoolChunk struct {
	bytes   int
	data    []byte          // nil if the chunk is in the file
	account *memory.Account // holds the memory of data
}

func (r *Request) newSpool() *spool {
	m := r.openMemory()
	return &spool{ctx: r.HTTP.Context(), work: m.work, transfer: m.transferAccount()}
}

// write appends a copy of p, which should have about FlushBytes.
func (s *spool) write(p []byte) error {
	n := int64(len(p))
	if s.sizeBytes+n > spoolBytesMax {
		return fault.Errorf(fault.TooLarge, "a response inside multi_get has a limit of %d bytes: send the request on its own", spoolBytesMax)
	}
	chunk := spoolChunk{bytes: len(p)}
	switch {
	case s.transfer.TryGrow(n) == nil:
		chunk.data, chunk.account = bufpool.Concat(p), s.transfer
	case s.writeFile(p) != nil:
		if err := s.work.Grow(s.ctx, n); err != nil {
			return err
		}
		chunk.data, chunk.account = bufpool.Concat(p), s.work
	}
	s.chunks = append(s.chunks, chunk)
	s.sizeBytes += n
	return nil
}

func (s *spool) writeFile(p []byte) error {
	if s.file == nil && s.fileErr == nil {
		s.file, s.fileErr = s.work.CreateSpillFile()
	}
	if s.fileErr == nil {
		_, s.fileErr = s.file.Write(p)
	}
	return s.fileErr
}

// writeTo copies the data to w.
func (s *spool) writeTo(w io.Writer) error {
	var fileOffset int64
	var buf []byte
	for _, chunk := range s.chunks {
		data := chunk.data
		if data == nil {
			if cap(buf) < chunk.bytes {
				buf = bufpool.Get(chunk.bytes)
			}
			data = buf[:chunk.bytes]
			if n, err := s.file.ReadAt(data, fileOffset); n < len(data) {
				return err
			}
			fileOffset += int64(len(data))
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
	}
	return nil
}

// reset discards the data.
func (s *spool) reset() {
	for _, chunk := range s.chunks {
		bufpool.Put(chunk.data)
		chunk.account.Shrink(int64(chunk.bytes))
	}
	_ = s.file.Close() // The next start removes a file that remains.
	*s = spool{ctx: s.ctx, work: s.work, transfer: s.transfer}
}

// SpoolResponse makes an inner request flush its response to a spool instead of growing its buffer.
// An error can then still replace the response. The caller must call CloseMemory.
func (r *Request) SpoolResponse() { r.spool = r.newSpool() }

func (r *Response) discardSpool() {
	if r.spool != nil {
		r.spool.reset()
	}
}

// IsEmpty reports whether the response to an inner request has no body.
func (r *Response) IsEmpty() bool {
	return len(r.Buf) == 0 && (r.spool == nil || r.spool.sizeBytes == 0)
}

// AppendInner appends the body of the response to an inner request.
func (r *Response) AppendInner(inner *Response) error {
	r.releaseDocuments()
	if inner.spool != nil {
		if err := inner.spool.writeTo(BodyWriter{r}); err != nil {
			return err
		}
	}
	return r.RawLarge(inner.Buf)
}
