package column

import "sync/atomic"

// A Budget limits the memory of the columns of several indexes. It is safe for concurrent use.
type Budget struct {
	freeBytes atomic.Int64
}

// NewBudget returns a Budget of the given size.
func NewBudget(bytes int64) *Budget {
	b := &Budget{}
	b.freeBytes.Store(bytes)
	return b
}

// TryAcquire takes bytes from the budget, and reports whether they were available.
func (b *Budget) TryAcquire(bytes int64) bool {
	if b.freeBytes.Add(-bytes) < 0 {
		b.Release(bytes)
		return false
	}
	return true
}

// Release returns bytes to the budget.
func (b *Budget) Release(bytes int64) { b.freeBytes.Add(bytes) }
