package job

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// batch puts what the tasks of a database have to say into one entry of the log, while the entry before is on its way. It has a goroutine while something waits, so
// that a caller who gives up takes nothing from the others.
type batch[T any] struct {
	cluster   Cluster
	timeout   time.Duration
	command   func([]T) state.Command // whose result has an outcome for each
	confirmed *confirmation
	sending   sync.WaitGroup

	mu      sync.Mutex // guards what follows
	waiting []*request[T]
	stop    context.CancelFunc // of the goroutine; nil while there is none
	closed  bool
}

// request is one item of a batch. Its answer is written before answered is closed.
type request[T any] struct {
	item     T
	bytes    int
	answered chan struct{}
	index    uint64 // of the entry; 0: the item was refused
	err      error
}

func newBatch[T any](o Options, confirmed *confirmation, command func([]T) state.Command) *batch[T] {
	return &batch[T]{cluster: o.Cluster, timeout: proposeTimeouts * o.ElectionTimeout, command: command, confirmed: confirmed}
}

// add has the cluster decide about an item of some size. It does not wait.
func (b *batch[T]) add(item T, bytes int) *request[T] {
	r := &request[T]{item: item, bytes: bytes, answered: make(chan struct{})}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		r.err = context.Canceled
		close(r.answered)
		return r
	}
	b.waiting = append(b.waiting, r)
	if b.stop == nil {
		ctx, stop := context.WithCancel(context.Background())
		b.stop = stop
		b.sending.Go(func() {
			defer stop()
			for next := b.take(); len(next) > 0; next = b.take() {
				b.send(ctx, next)
			}
		})
	}
	return r
}

// await returns the index of the request's entry, or 0 if it was refused. After an error it may still take effect.
func (r *request[T]) await(ctx context.Context) (index uint64, err error) {
	select {
	case <-r.answered:
		return r.index, r.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// hasFailed tells whether the request is answered, and was not done.
func (r *request[T]) hasFailed() bool {
	select {
	case <-r.answered:
		return r.index == 0
	default:
		return false
	}
}

// take returns the requests for the next entry. When there are none, the goroutine must end.
func (b *batch[T]) take() []*request[T] {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 0
	for bytes := 0; n < len(b.waiting) && bytes < entryBytesMax; n++ {
		bytes += b.waiting[n].bytes
	}
	next := b.waiting[:n:n]
	if b.waiting = b.waiting[n:]; n == 0 {
		b.waiting, b.stop = nil, nil
	}
	return next
}

func (b *batch[T]) send(ctx context.Context, all []*request[T]) {
	items := make([]T, len(all))
	for i, r := range all {
		items[i] = r.item
	}
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()
	asked := time.Now()
	result, err := b.cluster.Propose(ctx, cluster.Proposal{Command: b.command(items)})
	if err == nil {
		b.confirmed.note(asked)
	}
	for i, r := range all {
		if r.err = err; err == nil && result.Outcomes[i].Done {
			r.index = result.Index
		}
		close(r.answered)
	}
}

// close gives up what is on its way, and waits for the goroutine.
func (b *batch[T]) close() {
	b.mu.Lock()
	b.closed = true
	stop := b.stop
	b.mu.Unlock()
	if stop != nil {
		stop()
	}
	b.sending.Wait()
}

// confirmation is the last moment of which this node knows that it has all that was decided until then. The tasks of a database share it, so that many ask the leader no more than one.
type confirmation struct {
	mu sync.Mutex // guards at
	at time.Time  // by the monotonic clock
}

func (c *confirmation) note(asked time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if asked.After(c.at) {
		c.at = asked
	}
}

func (c *confirmation) age() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.at)
}
