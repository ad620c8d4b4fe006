// Package ringbuffer retains the most recent events for readers that poll them.
//
// A producer calls [Log.Add], which never waits for readers. Each reader calls [Log.Since] with the
// sequence number that it has read up to, and learns how many events it has missed. There are no
// queues for individual readers, so a slow reader delays no one else.
package ringbuffer

import "sync"

// A Log holds the most recently added elements, which have consecutive sequence numbers starting at 1.
// It is safe for concurrent use.
type Log[T any] struct {
	mu       sync.Mutex // guards the fields below
	ring     []T        // grows up to capacity; the element with sequence number n is at (n-1) % capacity
	capacity int
	last     uint64 // sequence number of the newest element
}

// New returns a log that holds at most capacity elements. The capacity must be at least 1.
func New[T any](capacity int) *Log[T] { return &Log[T]{capacity: capacity} }

// Add appends v, evicting the oldest element if the log is full.
func (l *Log[T]) Add(v T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.ring) < l.capacity {
		l.ring = append(l.ring, v)
	} else {
		l.ring[l.last%uint64(l.capacity)] = v
	}
	l.last++
}

// Last returns the sequence number of the newest element, or 0 if none has been added.
func (l *Log[T]) Last() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// Since appends to dst up to limit elements whose sequence numbers are greater than lastRead,
// oldest first. lost is the number of such elements that have already been evicted. For its next
// call, a reader advances lastRead by lost plus the number of elements appended.
func (l *Log[T]) Since(lastRead uint64, limit int, dst []T) (list []T, lost uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lastEvicted := l.last - uint64(len(l.ring)); lastRead < lastEvicted {
		lastRead, lost = lastEvicted, lastEvicted-lastRead
	}
	for i := lastRead; i < l.last && i-lastRead < uint64(limit); i++ {
		dst = append(dst, l.ring[i%uint64(l.capacity)])
	}
	return dst, lost
}
