package admission

import (
	"math"
	"sync/atomic"
)

// fileBudget compares the open file descriptors of the process with its limit, less a reserve for
// storage and for connections to other nodes.
//
// Counting descriptors can take time in proportion to their number, so the budget keeps an
// estimate: the last count plus the connections accepted since. It counts again only if that is too
// high.
type fileBudget struct {
	limit, reserve int64
	count          func() int64 // returns the number of open descriptors
	accepted       atomic.Int64
	countOffset    atomic.Int64 // the last count, less the value of accepted before that count
	expireCalls    atomic.Int64
}

func newFileBudget(limit int64, count func() int64) *fileBudget {
	b := &fileBudget{limit: limit, reserve: max(reservedFilesMin, limit/reservedFilesShare), count: count}
	b.invalidate()
	return b
}

// addConn records that a connection has been accepted.
func (b *fileBudget) addConn() { b.accepted.Add(1) }

// invalidate makes the next call of excess count the descriptors.
func (b *fileBudget) invalidate() { b.countOffset.Store(math.MaxInt32) }

// expireCount is like invalidate, for a periodic caller. While the estimate is below half of the
// limit, only one in lowUsageCountPeriod calls has an effect.
func (b *fileBudget) expireCount() {
	if b.expireCalls.Add(1)%lowUsageCountPeriod == 0 || b.countOffset.Load()+b.accepted.Load() >= b.limit/2 {
		b.invalidate()
	}
}

// excess returns how many descriptors of the reserve are in use.
func (b *fileBudget) excess() int64 {
	allowed := b.limit - b.reserve
	accepted := b.accepted.Load()
	if b.countOffset.Load()+accepted <= allowed {
		return 0
	}
	open := min(b.count(), b.limit)
	b.countOffset.Store(open - accepted)
	return max(0, open-allowed)
}

// isReserveLow reports whether more than half of the reserve is in use.
func (b *fileBudget) isReserveLow() bool { return b.excess() > b.reserve/2 }
