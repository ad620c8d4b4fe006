package web

import (
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
)

// requestMemory is the memory of one request. Small loads and puts never create one.
type requestMemory struct {
	// work is the account in the request's context. transfer has what waits for the client's connection.
	work, transfer *memory.Account
	read           *database.ReadMemory

	// reservation is the part of work that lasts until the handler returns. It can exceed usedBytes,
	// because a request reserves its expected peak in one call, while it can still wait without
	// blocking others.
	reservation memory.Reservation
	usedBytes   int64
}

// Memory returns the account of the request. The first call opens it, and adds it to the context of
// r.HTTP. A request without a Budget is part of another one, and shares its account.
func (r *Request) Memory() *memory.Account { return r.openMemory().work }

func (r *Request) openMemory() *requestMemory {
	if r.memory != nil {
		return r.memory
	}
	account := memory.FromContext(r.HTTP.Context())
	if r.Budget != nil {
		account = r.Budget.Open(memory.Holder{Database: r.OperationScope(), Name: r.Route.Name})
		r.HTTP = r.HTTP.WithContext(memory.NewContext(r.HTTP.Context(), account))
	}
	r.memory = &requestMemory{work: account, reservation: account.NewReservation(), read: database.NewReadMemory(r.HTTP.Context())}
	return r.memory
}

// transferAccount returns nil if m is nil.
func (m *requestMemory) transferAccount() *memory.Account {
	if m == nil {
		return nil
	}
	if m.transfer == nil {
		m.transfer = m.work.OpenSibling(memory.Transfer)
	}
	return m.transfer
}

// Reserve reserves n more bytes until the handler returns. It may wait.
func (r *Request) Reserve(n int64) error { return r.reserve(n, 0) }

// ReserveEstimate is like Reserve for work that takes between minBytes and maxBytes. It reserves
// maxBytes, or enough to run alone. Only minBytes can make the request too large.
func (r *Request) ReserveEstimate(minBytes, maxBytes int64) error {
	return r.reserve(minBytes, maxBytes-minBytes)
}

// CheckHeadroom refuses the request unless the process can allocate n more bytes. It reserves nothing.
func (r *Request) CheckHeadroom(n int64) error {
	return r.openMemory().work.CheckHeadroom(r.HTTP.Context(), n)
}

// TryReserve is like Reserve, but never waits. It reports whether there was room.
func (r *Request) TryReserve(n int64) bool {
	m := r.openMemory()
	if m.reservation.TryGrow(max(m.usedBytes+n-m.reservation.Bytes(), 0)) != nil {
		return false
	}
	m.usedBytes += n
	return true
}

// reserve is like Reserve, but also takes up to expectedBytes for later calls and for the commit. Only
// n can make the request too large.
func (r *Request) reserve(n, expectedBytes int64) error {
	m := r.openMemory()
	used := m.usedBytes + n
	if total := max(used, min(used+expectedBytes, m.work.EstimateMax())); total > m.reservation.Bytes() {
		growth := total - m.reservation.Bytes()
		if err := m.reservation.Resize(r.HTTP.Context(), total); err != nil {
			return err
		}
		if n > growth {
			if err := r.CheckHeadroom(n); err != nil {
				return err
			}
		}
	}
	m.usedBytes = used
	return nil
}

// DiscardBody tells r that the handler has decoded the result of ReadObject, whose text has the given
// size, and no longer refers to it. Later reservations then use its memory first.
func (r *Request) DiscardBody(textBytes int) {
	if m := r.memory; m != nil {
		m.usedBytes = max(m.usedBytes-2*int64(textBytes), 0) // the text, and the parsed document
	}
}

// KeepOnly tells r that the handler still needs only n bytes of what it has reserved so far. Later
// reservations use the rest first.
func (r *Request) KeepOnly(n int64) {
	if m := r.memory; m != nil {
		m.usedBytes = min(m.usedBytes, n)
	}
}

// ReleaseExpected releases what was reserved with the body for a commit. A handler calls it if it does
// not store the body.
func (r *Request) ReleaseExpected() {
	if m := r.memory; m != nil {
		m.reservation.Shrink(m.reservation.Bytes() - m.usedBytes)
	}
}

// ReleaseReserved releases the memory of the body and of Reserve. A long-running handler calls it
// once it no longer needs that memory.
func (r *Request) ReleaseReserved() {
	if m := r.memory; m != nil {
		m.reservation.Release()
		m.usedBytes = 0
	}
}

// CloseMemory releases all memory of the request.
func (r *Request) CloseMemory() {
	r.discardSpool()
	if m := r.memory; m != nil {
		r.ReleaseReserved()
		m.read.Release()
		m.transfer.Close()
		if r.Budget != nil {
			m.work.Close()
		}
	}
}

// readReserver is the storage.Reserver of a request. It opens the account only for a large read.
type readReserver Request

func (r *readReserver) ReserveValue(bytes int64) error {
	return (*Request)(r).openMemory().read.ReserveValue(bytes)
}

func (r *readReserver) ReservePages(totalBytes int64) error {
	return (*Request)(r).openMemory().read.ReservePages(totalBytes)
}

// Hold returns r.SnapshotHold, prepared to charge reads to the request.
func (r *Request) Hold() *database.SnapshotHold {
	r.SnapshotHold.Reserver = (*readReserver)(r)
	return &r.SnapshotHold
}

// releaseDocuments releases the memory for the large documents that the request has read.
func (r *Response) releaseDocuments() {
	if r.memory != nil {
		r.memory.read.ReleaseValues()
	}
}

// trackBuffer counts a buffer of n bytes that waits for the client, until release is called.
func (r *Response) trackBuffer(n int64) (release func()) {
	if n < trackedBytesMin || r.memory == nil {
		return func() {}
	}
	account := r.memory.transferAccount()
	if account.TryGrow(n) != nil {
		account = r.memory.work
		account.ForceGrow(n)
	}
	return func() { account.Shrink(n) }
}

// isClientTooSlow reports whether the client has delayed the response for too long, while other
// requests need what it retains: its snapshot, or much memory.
//
// A snapshot retains more with every write, however fast the client reads, so all waits count. The
// memory does not grow, so only the lag counts. On a busy node, the waits for even a fast client add
// up to seconds, because they include the wait for a processor.
func (r *Response) isClientTooSlow() bool {
	if r.clientWaitTime > slowReaderWaitMax && r.Source != nil && r.Source.UnderMemoryPressure() {
		return true
	}
	if r.clientLag <= slowReaderWaitMax || r.memory == nil {
		return false
	}
	work := r.memory.work
	return work.HeldBytes() > work.BytesMax()/slowReaderShare && work.IsContended()
}
