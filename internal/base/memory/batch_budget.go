package memory

import "sync/atomic"

// A BatchBudget is an amount of memory that the batches of many subscriptions or ETL tasks share. A
// caller never waits for memory to be released, because a batch may be held indefinitely by a
// consumer that does not respond, which would then block all the others. Instead, batches get
// smaller as the budget runs out.
type BatchBudget struct {
	limit int64
	used  atomic.Int64
}

// NewBatchBudget returns a budget of the given size in bytes.
func NewBatchBudget(bytes int64) *BatchBudget { return &BatchBudget{limit: bytes} }

// UsedBytes returns the number of bytes currently reserved.
func (b *BatchBudget) UsedBytes() int64 { return b.used.Load() }

// Reserve reserves memory for one batch, and returns the number of bytes reserved. It takes a
// quarter of the free budget, to leave most of it for others, but at least minBytes and at most
// maxBytes. Because of that minimum, the reserved total may exceed the budget. The caller releases
// the memory by passing a negative number to Add.
func (b *BatchBudget) Reserve(minBytes, maxBytes int) int {
	for {
		used := b.used.Load()
		n := min(max((b.limit-used)/4, int64(minBytes)), int64(maxBytes))
		if b.used.CompareAndSwap(used, used+n) {
			return int(n)
		}
	}
}

// Add adjusts the number of reserved bytes. A negative value releases memory.
func (b *BatchBudget) Add(bytes int) { b.used.Add(int64(bytes)) }
