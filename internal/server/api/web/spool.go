package web

import (
	"context"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// A spool collects data of unknown length: a body that is arriving, or the response to an inner
// request. It uses the transfer pool while that has room, and otherwise a temporary file, so that it
// holds nothing that others wait for. Only without a usable disk does it take work memory.
type spool struct {
	*backpressure.Spool
	ctx      context.Context //nolint:containedctx // A response is written without a context.
	transfer *memory.Account
	overflow memory.Reservation
}

func (r *Request) newSpool() *spool {
	m := r.openMemory()
	transfer := m.transferAccount()
	return &spool{Spool: backpressure.NewSpool(transfer), ctx: r.HTTP.Context(), transfer: transfer, overflow: m.work.NewReservation()}
}

// write appends a copy of p.
func (s *spool) write(p []byte) error {
	if s.Size()+int64(len(p)) > spoolBytesMax {
		return fault.Errorf(fault.TooLarge, "a response inside multi_get has a limit of %d bytes: send the request on its own", spoolBytesMax)
	}
	before := s.transfer.HeldBytes()
	_, _ = s.Write(p) // never fails
	if growth := s.transfer.HeldBytes() - before; growth > 0 && s.transfer.IsContended() {
		return s.overflow.Grow(s.ctx, growth)
	}
	return nil
}

// reset discards the data.
func (s *spool) reset() {
	s.Reset()
	s.overflow.Release()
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
	return len(r.Buf) == 0 && (r.spool == nil || r.spool.Size() == 0)
}

// AppendInner appends the body of the response to an inner request.
func (r *Response) AppendInner(inner *Response) error {
	r.releaseDocuments()
	if inner.spool != nil && inner.spool.Size() > 0 {
		if _, err := io.Copy(BodyWriter{r}, inner.spool.Reader()); err != nil {
			return err
		}
	}
	return r.RawLarge(inner.Buf)
}
