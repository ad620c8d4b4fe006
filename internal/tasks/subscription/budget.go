package subscription

import (
	"sync"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// Budget is the memory that all batches of a node share. Nobody waits for it: batches get smaller as it runs out, down to batchBytesMin or one document.
type Budget struct {
	*memory.Budget
	buffers sync.Pool // of *[]byte
}

// NewBudget returns a budget of so many bytes.
func NewBudget(bytes int64) *Budget { return &Budget{Budget: memory.NewBudget(bytes)} }

// grant takes the bytes for one batch.
func (b *Budget) grant() int { return b.Grant(batchBytesMin, batchBytesMax) }

func (b *Budget) buffer() []byte {
	if p, ok := b.buffers.Get().(*[]byte); ok {
		return (*p)[:0]
	}
	return nil
}

// recycle takes a buffer that nobody reads any more.
func (b *Budget) recycle(buffer []byte) {
	if cap(buffer) > 0 && cap(buffer) <= 2*batchBytesMax {
		b.buffers.Put(&buffer)
	}
}
