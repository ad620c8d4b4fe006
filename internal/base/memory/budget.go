package memory

import "sync/atomic"

// Budget is memory that the batches of many tasks share. Nobody waits for it, as a batch may be with somebody who never answers: batches get smaller as it runs out.
type Budget struct {
	limit int64
	used  atomic.Int64
}

// NewBudget returns a budget of so many bytes.
func NewBudget(bytes int64) *Budget { return &Budget{limit: bytes} }

// UsedBytes tells how much is taken right now.
func (b *Budget) UsedBytes() int64 { return b.used.Load() }

// Grant takes the bytes for one batch, between two bounds. It leaves most of what is free to others.
func (b *Budget) Grant(least, most int) int {
	for {
		used := b.used.Load()
		n := min(max((b.limit-used)/4, int64(least)), int64(most))
		if b.used.CompareAndSwap(used, used+n) {
			return int(n)
		}
	}
}

// Add corrects what is taken, by a negative number for what is given back.
func (b *Budget) Add(bytes int) { b.used.Add(int64(bytes)) }
