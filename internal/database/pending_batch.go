package database

import (
	"context"
	"errors"
	"runtime/debug"

	"github.com/rookerydb/rookery/internal/storage"
)

// A caller that writes a stream of Batch commands and waits for each leaves the CPU idle while a
// Batch is written, and the disk idle while the next one runs. Begin lets the two overlap.
//
// Each Batch is submitted by its own goroutine, so it may reach the queue before its predecessor,
// or run after the predecessor has failed. Batch.Run detects both cases (isOutOfOrder), and fails
// with errOutOfOrder without changing anything. The goroutine then waits for the predecessor, and
// submits the Batch again if the predecessor has succeeded.

// PendingBatch is a Batch that Begin has submitted.
type PendingBatch struct {
	batch *Batch
	done  chan struct{}
	err   error
}

// errOutOfOrder rejects a Batch that would be applied without its predecessor. It never reaches a
// caller.
var errOutOfOrder = errors.New("the batch before this one is not applied yet")

// Begin is an asynchronous Do for a Batch. The Batch is applied only after previous, which may be
// nil. If previous fails, the Batch is not applied and fails with the same error. Begin returns at
// once, and the caller must call PendingBatch.Wait.
func (db *DB) Begin(ctx context.Context, batch *Batch, previous *PendingBatch) *PendingBatch {
	pendingBatch := &PendingBatch{batch: batch, done: make(chan struct{})}
	if previous != nil {
		batch.predecessor = previous.batch
	}
	go func() {
		defer close(pendingBatch.done)
		defer func() {
			if v := recover(); v != nil { // no caller on this goroutine could recover from the panic
				pendingBatch.err = &PanicError{Value: v, Stack: debug.Stack()}
			}
		}()
		pendingBatch.err = db.Do(ctx, batch)
		batch.predecessor = nil // otherwise each Batch of a stream would keep all earlier ones in memory
		if !errors.Is(pendingBatch.err, errOutOfOrder) {
			return
		}
		if pendingBatch.err = previous.Wait(); pendingBatch.err == nil {
			pendingBatch.err = db.Do(ctx, batch)
		}
	}()
	return pendingBatch
}

// Done returns a channel that is closed when Wait would no longer block.
func (b *PendingBatch) Done() <-chan struct{} { return b.done }

// Wait waits for the Batch and returns the error that Do would have returned.
func (b *PendingBatch) Wait() error {
	<-b.done
	return b.err
}

// isOutOfOrder reports whether tx could become durable without the Batch that b must follow. It
// also stores the result in b.outOfOrder.
func (b *Batch) isOutOfOrder(tx *storage.WriteTx) bool {
	b.outOfOrder = b.predecessor != nil && !tx.Includes(b.predecessor.lastRunTx)
	return b.outOfOrder
}
