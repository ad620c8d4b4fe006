package changes

import (
	"github.com/rookerydb/rookery/internal/base/memory"
)

// sharedMemory tracks what a subscription takes from the memory that all watchers share. Without an
// account, it allows everything.
type sharedMemory struct {
	account     *memory.Account
	queuedBytes int
	takenBytes  int // for the result of the last Take, which may still be in use
	heldBytes   int // the size of account
}

// neededBytes rounds down, so that an idle subscription with few watches needs no reservation.
func (m *sharedMemory) neededBytes(watchBytes int) int {
	return (watchBytes + m.queuedBytes + m.takenBytes) / reservationStepBytes * reservationStepBytes
}

// reserve reports whether there is room to queue c.
func (m *sharedMemory) reserve(c Change, isShared bool, watchBytes int) bool {
	if m.queuedBytes += queueSlotBytes; !isShared {
		m.queuedBytes += c.sizeBytes()
	}
	growth := max(m.neededBytes(watchBytes)-m.heldBytes, 0)
	if m.account.TryGrow(int64(growth)) != nil {
		return false
	}
	m.heldBytes += growth
	return true
}

// releaseSent releases the result of the last Take, whose place the queue takes.
func (m *sharedMemory) releaseSent(watchBytes int) {
	m.takenBytes, m.queuedBytes = m.queuedBytes, 0
	needed := m.neededBytes(watchBytes)
	m.account.Shrink(int64(m.heldBytes - needed))
	m.heldBytes = needed
}
