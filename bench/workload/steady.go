package workload

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

const (
	steadyConns       = 16
	steadyRequestRate = 1000 // per second
	// steadyPutEvery makes every fifth request a put. The others are reads, unless onlyPuts is set.
	steadyPutEvery = 5
)

// steadyClients reads and overwrites orders at a fixed rate, steadyRequestRate in total over all
// connections. It picks them at random from the orders 1 to orderCount, which must exist.
type steadyClients struct {
	conns      []Conn
	orderCount uint64
	// number of requests so far, over all connections
	requestCount atomic.Uint64

	onlyPuts bool
}

// generateLoad sends requests for the given duration, and adds their latencies to times. A put is
// sent as a Conn.Batch of one order, because Conn.Put is only for new orders.
func (c *steadyClients) generateLoad(duration time.Duration, times *latencies) error {
	measured, err := runOpenLoop(duration, steadyRequestRate, len(c.conns), func(g int) func() error {
		return func() error {
			requestNumber := c.requestCount.Add(1)
			order := mix(requestNumber)%c.orderCount + 1
			if !c.onlyPuts && requestNumber%steadyPutEvery != 0 {
				return c.conns[g].Get(order)
			}
			return c.conns[g].Batch(order, 1)
		}
	})
	times.byGoroutine = slices.Concat(times.byGoroutine, measured.byGoroutine)
	return err
}

// runDuring calls work, and generates load until it returns.
func (c *steadyClients) runDuring(work func() error, times *latencies) (err error) {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for err == nil && len(done) == 0 {
		err = c.generateLoad(100*time.Millisecond, times)
	}
	return errors.Join(err, <-done)
}
