package job

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// batcher groups the claims or saves of a database's tasks into Raft entries: items that arrive
// while one entry is in flight share the next one. It proposes from its own goroutine, which runs
// while items are queued, so that a caller that gives up does not cancel the other items.
type batcher[T any] struct {
	cluster Cluster
	// timeout limits each proposal.
	timeout time.Duration
	command func([]T) state.Command // builds a command whose result has one outcome per item
	// confirmation records the start of each proposal that succeeds.
	confirmation *confirmation
	wg           sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	queue  []*request[T]
	stop   context.CancelFunc // cancels the goroutine; nil if it is not running
	closed bool
}

// request is one queued item. index and err are set before done is closed.
type request[T any] struct {
	item  T
	bytes int
	done  chan struct{}
	index uint64 // Raft index of the entry; 0 if the item was rejected
	err   error
}

func newBatcher[T any](o Options, confirmed *confirmation, command func([]T) state.Command) *batcher[T] {
	return &batcher[T]{cluster: o.Cluster, timeout: proposeTimeouts * o.ElectionTimeout, command: command, confirmation: confirmed}
}

// add queues an item of the given size for proposal. It does not block.
func (b *batcher[T]) add(item T, bytes int) *request[T] {
	r := &request[T]{item: item, bytes: bytes, done: make(chan struct{})}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		r.err = context.Canceled
		close(r.done)
		return r
	}
	b.queue = append(b.queue, r)
	if b.stop == nil {
		ctx, stop := context.WithCancel(context.Background())
		b.stop = stop
		b.wg.Go(func() {
			defer stop()
			for next := b.dequeue(); len(next) > 0; next = b.dequeue() {
				b.send(ctx, next)
			}
		})
	}
	return r
}

// await returns the Raft index of the request's entry, or 0 if the item was rejected. After an
// error, the item may still take effect.
func (r *request[T]) await(ctx context.Context) (index uint64, err error) {
	select {
	case <-r.done:
		return r.index, r.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// hasFailed reports whether the request has completed without success.
func (r *request[T]) hasFailed() bool {
	select {
	case <-r.done:
		return r.index == 0
	default:
		return false
	}
}

// dequeue returns the requests for the next entry. If it returns none, the goroutine must exit.
func (b *batcher[T]) dequeue() []*request[T] {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 0
	for bytes := 0; n < len(b.queue) && bytes < entryBytesMax; n++ {
		bytes += b.queue[n].bytes
	}
	next := b.queue[:n:n]
	if b.queue = b.queue[n:]; n == 0 {
		b.queue, b.stop = nil, nil
	}
	return next
}

// send proposes the requests as one Raft entry, and completes each with the outcome of its item.
func (b *batcher[T]) send(ctx context.Context, requests []*request[T]) {
	items := make([]T, len(requests))
	for i, r := range requests {
		items[i] = r.item
	}
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()
	start := time.Now()
	result, err := b.cluster.Propose(ctx, cluster.Proposal{Command: b.command(items)})
	if err == nil {
		b.confirmation.record(start)
	}
	for i, r := range requests {
		if r.err = err; err == nil && result.Outcomes[i].Done {
			r.index = result.Index
		}
		close(r.done)
	}
}

// close cancels the proposals in flight and waits for the goroutine.
func (b *batcher[T]) close() {
	b.mu.Lock()
	b.closed = true
	stop := b.stop
	b.mu.Unlock()
	if stop != nil {
		stop()
	}
	b.wg.Wait()
}

// confirmation records the latest time at which this node is known to have applied all committed
// entries. The tasks of a database share one confirmation, so that many tasks cause no more round
// trips to the leader than a single task.
type confirmation struct {
	mu sync.Mutex // guards at
	at time.Time  // has a monotonic clock reading
}

// record notes that a proposal or barrier that began at start has succeeded, so this node has
// applied every entry that was committed before start.
func (c *confirmation) record(start time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if start.After(c.at) {
		c.at = start
	}
}

// age returns the time since the latest confirmation, which is very long if there has been none.
func (c *confirmation) age() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.at)
}
