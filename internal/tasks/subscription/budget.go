package subscription

import (
	"sync"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// Budget limits the memory of all batches of a node. It never blocks: as it runs out, batches
// shrink, down to batchBytesMin or a single document.
type Budget struct {
	*memory.BatchBudget
	buffers sync.Pool // holds *[]byte
}

// NewBudget returns a Budget of the given size.
func NewBudget(bytes int64) *Budget { return &Budget{BatchBudget: memory.NewBatchBudget(bytes)} }

// grantBatch reserves the memory for one batch, and returns its size in bytes.
func (b *Budget) grantBatch() int { return b.Reserve(batchBytesMin, batchBytesMax) }

// getBuffer returns an empty buffer from the pool, or nil if the pool has none.
func (b *Budget) getBuffer() []byte {
	if p, ok := b.buffers.Get().(*[]byte); ok {
		return (*p)[:0]
	}
	return nil
}

// recycle returns a buffer to the pool, unless it has grown to more than twice batchBytesMax. The
// buffer must no longer be in use.
func (b *Budget) recycle(buffer []byte) {
	if cap(buffer) > 0 && cap(buffer) <= 2*batchBytesMax {
		b.buffers.Put(&buffer)
	}
}
