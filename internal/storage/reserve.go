package storage

import (
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Reserver reserves memory for what a transaction reads. If it returns an error, the read fails.
type Reserver interface {
	// ReserveValue precedes the decompression of a large value. A reader that keeps several such
	// values at once must reserve for the others itself.
	ReserveValue(bytes int64) error
	// ReservePages precedes the growth of a read transaction's own copies of pages to the given total.
	ReservePages(totalBytes int64) error
}

// SetReserver makes r reserve memory for the reads of tx, until tx ends. r may be nil.
func (tx *ReadTx) SetReserver(r Reserver) { tx.frames.reserver = r }

// SetReserver makes r reserve memory for the large values that tx reads. r may be nil.
func (tx *WriteTx) SetReserver(r Reserver) { tx.valueReserver = r }

func (tx *ReadTx) reserver() Reserver  { return tx.frames.reserver }
func (tx *WriteTx) reserver() Reserver { return tx.valueReserver }

// ReserveValue calls the Reserver of tx, if it has one and the value is large.
func ReserveValue(tx Tx, bytes int) error {
	if bytes < reservedBytesMin || tx.reserver() == nil {
		return nil
	}
	if err := tx.reserver().ReserveValue(int64(bytes)); err != nil {
		return err
	}
	memory.CollectBefore(int64(bytes)) // The reservation may hold the garbage of an earlier value.
	return nil
}

// bufferAccount reports the buffers that an environment keeps between transactions to the node's
// budget. Each environment has limits of its own, but many of them can be busy at once.
type bufferAccount struct {
	account *memory.Account
	// recordBytesMax is the largest journal record since the buffers for encoding were released.
	recordBytesMax atomic.Int64

	mu        sync.Mutex
	heldBytes int64
}

// countBuffers updates the account, and returns its size.
func (e *Env) countBuffers() int64 {
	b := &e.bufferAccount
	if b.account == nil {
		return 0
	}
	const encodingBuffers = 3 // two change sets and the journal
	bytes := e.BufferBytes() + encodingBuffers*b.recordBytesMax.Load()
	bytes -= bytes % reservedBytesMin
	b.mu.Lock()
	defer b.mu.Unlock()
	b.account.ForceGrow(bytes - b.heldBytes)
	b.account.Shrink(b.heldBytes - bytes)
	b.heldBytes = bytes
	return bytes
}

// ReleaseBuffersIfScarce flushes and releases the environment's buffers if all environments together
// have too many. A writer calls it after its commit, which delays the writes that cause the shortage.
// It ignores a failed flush, which the flusher repeats and reports.
func (e *Env) ReleaseBuffersIfScarce() {
	isScarce := e.countBuffers() > 0 && e.bufferAccount.account.IsContended()
	if isScarce && e.Failed() == nil && e.writable.Load() {
		e.chain.reap()
		e.releaseBuffers() // The flush makes copies of its own.
		_ = e.Flush()
		e.releaseBuffers()
	}
}
