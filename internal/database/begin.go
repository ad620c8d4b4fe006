package database

import (
	"context"
	"errors"
	"runtime/debug"

	"github.com/rookerydb/rookery/internal/storage"
)

// A caller who has batch after batch, and waits for each, leaves a processor idle while one is written and the disk idle while the next one runs. With Begin both work.

// Begun is a batch on its way.
type Begun struct {
	batch *Batch
	done  chan struct{}
	err   error
}

// errNotYet refuses a batch that would be applied without the one before it. Nobody outside is told.
var errNotYet = errors.New("the batch before this one is not applied yet")

// Begin is Do for a batch that must be applied only if after is, and behind it; after may be nil. It returns at once, and the caller must Wait.
// When after fails, the batch is not applied and has the same error.
func (db *DB) Begin(ctx context.Context, batch *Batch, after *Begun) *Begun {
	b := &Begun{batch: batch, done: make(chan struct{})}
	if after != nil {
		batch.after = after.batch
	}
	go func() {
		defer close(b.done)
		defer func() {
			if v := recover(); v != nil { // no caller is on this stack to survive it
				b.err = &PanicError{Value: v, Stack: debug.Stack()}
			}
		}()
		b.err = db.Do(ctx, batch)
		batch.after = nil // or each batch of a stream would keep all before it
		if !errors.Is(b.err, errNotYet) {
			return
		}
		if b.err = after.Wait(); b.err == nil {
			b.err = db.Do(ctx, batch)
		}
	}()
	return b
}

// Done is closed when Wait would return at once.
func (b *Begun) Done() <-chan struct{} { return b.done }

// Wait returns what Do would.
func (b *Begun) Wait() error {
	<-b.done
	return b.err
}

// isNotYet says that tx could become durable without the batch that this one is to follow.
func (c *Batch) isNotYet(tx *storage.WriteTx) bool {
	c.notYet = c.after != nil && !tx.Includes(c.after.ranIn)
	return c.notYet
}
