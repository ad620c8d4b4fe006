package subscription

import (
	"sync"
	"sync/atomic"
)

// Budget is the memory that all batches of a node share. Nobody waits for it: batches get smaller as it runs out, down to batchBytesMin or one document.
type Budget struct {
	limit   int64
	used    atomic.Int64
	buffers sync.Pool // of *[]byte
}

// NewBudget returns a budget of so many bytes.
func NewBudget(bytes int64) *Budget { return &Budget{limit: bytes} }

// UsedBytes tells how much is in batches right now.
func (b *Budget) UsedBytes() int64 { return b.used.Load() }

// grant takes the bytes for one batch. It leaves most of what is free to others, as this batch may go to a worker that never answers.
func (b *Budget) grant() int {
	for {
		used := b.used.Load()
		n := min(max((b.limit-used)/4, batchBytesMin), batchBytesMax)
		if b.used.CompareAndSwap(used, used+n) {
			return int(n)
		}
	}
}

// add corrects what is taken, by a negative number for what is given back.
func (b *Budget) add(bytes int) { b.used.Add(int64(bytes)) }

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
