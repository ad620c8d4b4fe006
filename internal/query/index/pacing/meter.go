package pacing

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Use is one of the purposes for which a batch needs memory.
type Use uint8

// The uses of memory.
const (
	Item    Use = iota // the item that is being mapped, what its maps load, and their output
	Reads              // the copies of the pages with documents, if their file is encrypted or not mapped
	Shape              // a spatial value while it is parsed
	Entries            // the buffered rows of the inverted index
	Groups             // the buffered input of a reduce
	Links              // the references to loaded documents
	Changes            // the differences between the stored rows and the buffered ones
	Copies             // the rows of an inverted.Transition, as far as they exceed Entries; a chunk of Groups
	Pages              // the pages that the transaction changes
	Output             // what a dry run or an index in memory retains
	useCount
)

// copies returns the number of copies of the data that exist at the same time.
func (u Use) copies() int64 {
	switch u {
	case Entries, Output: // two more while the data is encoded, committed or sent
		return 3
	case Copies, Pages: // one more in the journal record
		return 2
	default:
		return 1
	}
}

// A Meter reserves the memory of an index's batches from an account. Buffers are reused, so it
// covers the peak of each Use. A batch holds snapshots, and so never waits for memory: after a
// refusal, it starts again, with the memory that Wait has obtained.
//
// Two goroutines may call Cover and Forget, for different uses. A nil Meter has no limit in Cover and Err.
type Meter struct {
	account      *memory.Account
	coveredBytes [useCount]int64 // above uncountedBytes

	mu          sync.Mutex // guards the following fields during Cover
	usedBytes   int64
	heldBytes   int64 // taken from account
	neededBytes int64 // usedBytes plus what was refused
	err         error
}

// NewMeter returns a Meter for an account, which may be nil. The caller must call Release at the end.
func NewMeter(account *memory.Account) *Meter { return &Meter{account: account} }

// Cover makes sure that the reservation covers n bytes of data for a use. It is cheap enough to call
// for each term. The error is a *memory.BusyError, or of kind fault.TooLarge.
func (m *Meter) Cover(use Use, n int64) error {
	if m == nil || n <= m.coveredBytes[use]+uncountedBytes {
		return nil
	}
	return m.grow(use, n)
}

func (m *Meter) grow(use Use, n int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limit := m.account.BytesMax() / entriesDivisor; use == Entries && n > limit && m.err == nil {
		m.err = fault.Errorf(fault.TooLarge, "its index entries exceed %d MiB, the limit on this node: "+
			"index less of it, or give the node more memory (Memory.LimitInMb)", limit>>20)
	}
	if m.err != nil {
		return m.err
	}
	m.neededBytes = m.usedBytes + use.copies()*(n-m.coveredBytes[use])
	if m.err = m.account.TryGrow(m.neededBytes - m.heldBytes); m.err != nil {
		return m.err
	}
	memory.CollectBefore(min(m.neededBytes, m.heldBytes) - m.usedBytes) // This part was used before.
	m.coveredBytes[use] = n
	m.usedBytes = m.neededBytes
	m.heldBytes = max(m.heldBytes, m.usedBytes)
	return nil
}

// ReservePages lets m serve as the storage.Reserver of the snapshot of the documents.
func (m *Meter) ReservePages(totalBytes int64) error { return m.Cover(Reads, totalBytes) }

// ReserveValue does nothing, because Item covers the decompressed documents.
func (m *Meter) ReserveValue(int64) error { return nil }

// Err returns the first error of Cover since the last reset.
func (m *Meter) Err() error {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.err
}

// Bytes returns about the peak of a use since its last reset.
func (m *Meter) Bytes(use Use) int64 { return m.coveredBytes[use] }

// NeededBytes returns the memory of all uses, including what Cover has been refused.
func (m *Meter) NeededBytes() int64 { return m.neededBytes }

// Forget makes the memory of a use, which must be garbage, available to all uses.
func (m *Meter) Forget(use Use) {
	if m.coveredBytes[use] == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.usedBytes -= use.copies() * m.coveredBytes[use]
	m.coveredBytes[use] = 0
}

// Reset calls Forget for the given uses, and clears the error.
func (m *Meter) Reset(uses ...Use) {
	for _, use := range uses {
		m.Forget(use)
	}
	m.neededBytes = m.usedBytes
	m.err = nil
}

// Wait prepares m for a batch that needs about n bytes. It reports false if ctx has ended, or the
// account was refused. The batch may run nevertheless, and then reserves its memory step by step.
func (m *Meter) Wait(ctx context.Context, n int64) bool {
	m.Reset(Item, Reads, Shape, Entries, Groups, Links, Changes, Copies, Pages)
	n = min(n, m.account.BytesMax())
	if n <= m.heldBytes {
		m.account.Shrink(m.heldBytes - n)
		m.heldBytes = n
		return true
	}
	m.Release() // An empty account waits instead of being refused because of others.
	if m.account.Grow(ctx, n) != nil {
		return false
	}
	m.heldBytes = n
	return true
}

// Release returns all memory to the account.
func (m *Meter) Release() {
	m.Wait(context.Background(), 0)
}
