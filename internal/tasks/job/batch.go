package job

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// batch puts what the tasks of a database have to say into one entry of the log, while the entry before is on its way. It has no goroutine: callers take turns.
type batch[T any] struct {
	cluster Cluster
	timeout time.Duration
	command func([]T) state.Command // whose result has an outcome for each
	turn    chan struct{}           // holds an element while somebody proposes

	mu      sync.Mutex // guards waiting
	waiting []*request[T]
}

// request is one item of a batch. Its answer is written before answered is closed.
type request[T any] struct {
	item     T
	answered chan struct{}
	index    uint64 // of the entry; 0: the item was refused
	err      error
}

func newBatch[T any](o Options, command func([]T) state.Command) *batch[T] {
	return &batch[T]{cluster: o.Cluster, timeout: proposeTimeouts * o.ElectionTimeout, command: command, turn: make(chan struct{}, 1)}
}

// propose has the cluster decide about item. The index is that of its entry, or 0 if it was refused. After an error it may still take effect.
func (b *batch[T]) propose(ctx context.Context, item T) (index uint64, err error) {
	r := &request[T]{item: item, answered: make(chan struct{})}
	b.mu.Lock()
	b.waiting = append(b.waiting, r)
	b.mu.Unlock()
	select {
	case b.turn <- struct{}{}:
		b.send(ctx)
		<-b.turn
		<-r.answered
	case <-r.answered:
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	return r.index, r.err
}

// send proposes all that waits.
func (b *batch[T]) send(ctx context.Context) {
	b.mu.Lock()
	all := b.waiting
	b.waiting = nil
	b.mu.Unlock()
	if len(all) == 0 {
		return
	}
	items := make([]T, len(all))
	for i, r := range all {
		items[i] = r.item
	}
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()
	result, err := b.cluster.Propose(ctx, cluster.Proposal{Command: b.command(items)})
	for i, r := range all {
		if r.err = err; err == nil && result.Outcomes[i].Done {
			r.index = result.Index
		}
		close(r.answered)
	}
}
