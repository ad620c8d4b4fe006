package web

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// RequestBudget limits the memory that request bodies use together. A node has two such budgets:
// see NewReceiveBudget and NewParseBudget. A request that finds too little memory waits until other
// requests end. Smaller requests may overtake larger requests.
type RequestBudget struct {
	capacity int64

	mu       sync.Mutex // guards the fields below
	used     int64
	waiting  int
	released chan struct{} // closed and replaced whenever memory is released
}

// NewParseBudget returns the budget for large bodies, which take many times their length in memory
// while they are parsed and written to the database. The budget counts the lengths of the bodies,
// not that memory; see LargeBodyBytes. A request acquires its share only after its body has
// arrived, so a slow client delays no other request.
func NewParseBudget(memoryBytes int64) *RequestBudget {
	return &RequestBudget{capacity: max(memoryBytes/parseMemoryShare, LargeBodyBytes), released: make(chan struct{})}
}

// Acquire waits until n bytes are free, and returns the number of bytes acquired. If n exceeds the
// budget, it acquires the whole budget.
func (b *RequestBudget) Acquire(ctx context.Context, n int64) (int64, error) {
	n = min(n, b.capacity)
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.used+n > b.capacity {
		if err := b.waitLocked(ctx); err != nil {
			return 0, err
		}
	}
	b.used += n
	return n, nil
}

// waitLocked waits until some memory is released. It unlocks b.mu while it waits.
func (b *RequestBudget) waitLocked(ctx context.Context) error {
	released := b.released
	b.waiting++
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		b.waiting--
	}()
	select {
	case <-released:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Waiting returns the number of requests that are waiting in Acquire.
func (b *RequestBudget) Waiting() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiting
}

// Release returns n bytes to the budget.
func (b *RequestBudget) Release(n int64) {
	if n == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
	close(b.released)
	b.released = make(chan struct{})
}

// ReserveParseMemory waits until a body of n bytes may be parsed. Bodies smaller than
// LargeBodyBytes need no reservation, and a request reserves at most once. The memory is released
// when the request ends.
func (r *Request) ReserveParseMemory(n int) (err error) {
	if n < LargeBodyBytes || r.ParseBudget == nil || r.ParseBytes > 0 {
		return nil
	}
	r.ParseBytes, err = r.ParseBudget.Acquire(r.HTTP.Context(), int64(n))
	return err
}

// BodyBytesMax returns the size of the largest body that this node accepts: the constant
// BodyBytesMax, or less on a node with little memory (see NewReceiveBudget).
func (r *Request) BodyBytesMax() int64 {
	if r.ReceiveBudget == nil {
		return BodyBytesMax
	}
	return r.ReceiveBudget.capacity / concurrentLargestBodies
}

// NewReceiveBudget returns the budget for bodies that are being received. A memoryBytes of 0 means
// a machine with ample memory.
//
// A request body occupies memory before it is parsed. The bodies of all requests share the receive
// budget, a fraction of the server's memory. A body that needs more than is free waits for other
// requests to finish. The wait has a timeout, after which the request is rejected, because several
// growing bodies may be waiting for each other.
func NewReceiveBudget(memoryBytes int64) *RequestBudget {
	bodyMax := int64(BodyBytesMax)
	if memoryBytes > 0 {
		bodyMax = min(bodyMax, max(memoryBytes/bodyMemoryShare, 2*LargeBodyBytes))
	}
	return &RequestBudget{capacity: bodyMax * concurrentLargestBodies, released: make(chan struct{})}
}

// reserveReceiveMemory acquires memory from the receive budget for a body that has grown to n
// bytes. The memory is released when the request ends.
func (r *Request) reserveReceiveMemory(n int64) error {
	if r.ReceiveBudget == nil || n <= r.ReceiveBytes {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(r.HTTP.Context(), receiveWaitMax, &BodyMemoryError{capacity: r.ReceiveBudget.capacity})
	defer cancel()
	acquired, err := r.ReceiveBudget.Acquire(ctx, n-r.ReceiveBytes)
	r.ReceiveBytes += acquired
	return err
}

// receiveWaitMax limits how long a body waits for the receive budget. The client is stalled in the
// meantime.
const receiveWaitMax = 10 * time.Second

// BodyMemoryError reports that the bodies of other requests left no memory for the body of this
// request.
type BodyMemoryError struct{ capacity int64 }

func (e *BodyMemoryError) Kind() fault.Kind { return fault.Unavailable }

func (e *BodyMemoryError) Error() string {
	return fmt.Sprintf("the request bodies that are being received take %d bytes of memory, which is the limit: try again later, or send less at a time",
		e.capacity)
}
