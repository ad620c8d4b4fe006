package pacing

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// An ItemLimit bounds the number of items in a transaction, so that the pages that it changes fit
// in memory. The size of the entries does not predict these pages: in a large index, each value
// that arrives out of order changes a page of its own. The zero value imposes no limit.
type ItemLimit struct{ items int }

// Max returns the current limit.
func (l *ItemLimit) Max() int {
	if l.items == 0 {
		return math.MaxInt
	}
	return l.items
}

// RecordCommit adapts the limit to a transaction that has used the given share of its memory. A
// small transaction that was not cut short says nothing about the limit.
func (l *ItemLimit) RecordCommit(items int, share float64) {
	if items > 0 && (share > targetMemoryShare || items >= l.Max()) {
		l.items = max(1, int(float64(items)*min(2, targetMemoryShare/share)))
	}
}

// Shrink halves the limit if err means that a transaction of the given number of items was too
// large. It reports whether a smaller transaction should be tried.
func (l *ItemLimit) Shrink(items int, err error) bool {
	items = min(items, l.Max())
	if err == nil || fault.Of(err) != fault.TooLarge || items <= 1 {
		return false
	}
	l.items = items / 2
	return true
}
