package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	goclient "github.com/rookerydb/rookery/client"
)

// subscriptionFixture is the setup on which the subscription workloads run: a server with one
// database, and a Go client store for the workers. It implements Feed.
type subscriptionFixture struct {
	config            *Config
	results           *results
	db                *localHTTPDatabase
	store             *goclient.Store
	subscriptionCount int // number of subscriptions so far
}

// rawOrder is a batch item whose JSON is not decoded.
type rawOrder = *goclient.Item[json.RawMessage]

// rawOrderNo returns the field No, which is the first field of every order.
func rawOrderNo(o rawOrder) string {
	if len(o.JSON) < numberOffset+numberBytes {
		return ""
	}
	return string(o.JSON[numberOffset : numberOffset+numberBytes])
}

func startSubscriptionFixture(c *Config, server Server, dir string, collected *results) (*subscriptionFixture, error) {
	db, err := startHTTPDatabase(server, dir, newDocumentGenerator(orderBytes).appendTo)
	if err != nil {
		return nil, err
	}
	store, err := goclient.Open(context.Background(), goclient.Config{URLs: []string{db.process.url}, Database: db.name})
	if err != nil {
		db.process.kill()
		return nil, err
	}
	return &subscriptionFixture{config: c, results: collected, db: db, store: store}, nil
}

func (s *subscriptionFixture) Close() error {
	err := s.store.Close(context.Background())
	s.db.process.kill()
	return errors.Join(err, os.RemoveAll(s.db.dir))
}

func (s *subscriptionFixture) withConn(fn func(Conn) error) error {
	c, err := s.db.Connect()
	if err != nil {
		return err
	}
	defer c.Close()
	return fn(c)
}

func (s *subscriptionFixture) Load(count uint64) error {
	return s.withConn(func(c Conn) error { return c.Load(1, count) })
}

// subscribe creates a subscription that delivers the orders from the beginning, and returns its
// name. whereClause is appended to the query "from Orders"; it is empty or starts with a space.
func (s *subscriptionFixture) subscribe(whereClause string) (string, error) {
	ctx, cancel := newTimeoutContext()
	defer cancel()
	s.subscriptionCount++
	return s.store.Subscriptions().Create(ctx, goclient.Subscription{
		Name: "orders-" + strconv.Itoa(s.subscriptionCount), Query: "from Orders" + whereClause,
	})
}

// Read creates a subscription, and consumes it until no orders are left. It therefore does not need
// the number of orders.
func (s *subscriptionFixture) Read(_ uint64, decode bool, each func(no string)) error {
	name, err := s.subscribe("")
	if err != nil {
		return err
	}
	if decode {
		return readAll(s.store, name, func(o *goclient.Item[Order]) { each(o.Doc.No) })
	}
	return readAll(s.store, name, func(o rawOrder) { each(rawOrderNo(o)) })
}

func readAll[T any](store *goclient.Store, name string, each func(*goclient.Item[T])) error {
	ctx, cancel := newTimeoutContext()
	defer cancel()
	return goclient.Consume(ctx, store, name, goclient.WorkerOptions{MaxDocs: FeedBatch, CloseWhenNoDocsLeft: true},
		func(_ context.Context, b *goclient.Batch[T]) error {
			for _, item := range b.Items {
				if item.Err != nil {
					return item.Err
				}
				each(item)
			}
			return nil
		})
}

// workers is a set of subscription workers that run until finish is called.
type workers struct {
	running sync.WaitGroup
	stop    context.CancelCauseFunc
	done    <-chan struct{} // closed when a worker has failed, or by finish
	cause   func() error
}

// startWorkers starts one worker for each subscription name, and waits until all are connected. The
// names must be either all different or all the same; in the latter case, the workers share the
// subscription with the concurrent strategy.
func (s *subscriptionFixture) startWorkers(names []string, handle func([]rawOrder)) (*workers, error) {
	ctx, stop := context.WithCancelCause(context.Background())
	w := &workers{stop: stop, done: ctx.Done(), cause: func() error { return context.Cause(ctx) }}
	var connected atomic.Uint64
	o := goclient.WorkerOptions{
		MaxDocs:   FeedBatch,
		OnConnect: func(string) { connected.Add(1) },
		OnRetry:   stop, // a reconnect would distort the result, so it fails the run
	}
	if len(names) > 1 && names[0] == names[1] {
		o.Strategy = goclient.Concurrent
	}
	for _, name := range names {
		w.running.Go(func() {
			stop(goclient.Consume(ctx, s.store, name, o, func(_ context.Context, b *goclient.Batch[json.RawMessage]) error {
				handle(b.Items)
				return nil
			}))
		})
	}
	if err := w.await(&connected, uint64(len(names))); err != nil {
		return nil, w.finish(err, nil, 0)
	}
	return w, nil
}

// await waits until count has reached want. It returns an error if a worker fails, or after
// requestTimeout.
func (w *workers) await(count *atomic.Uint64, want uint64) error {
	tick, timeout := time.NewTicker(pollInterval), time.After(requestTimeout)
	defer tick.Stop()
	for count.Load() < want {
		select {
		case <-tick.C:
		case <-w.done:
			return fmt.Errorf("a worker failed: %w", w.cause())
		case <-timeout:
			return fmt.Errorf("timed out waiting for the workers, at %d of %d", count.Load(), want)
		}
	}
	return nil
}

// finish stops the workers. err is the caller's error so far; if it is not nil, finish stops them
// at once and returns it. Otherwise finish first waits until they have received want orders, and
// returns an error if they received more.
func (w *workers) finish(err error, received *atomic.Uint64, want uint64) error {
	if err == nil {
		err = w.await(received, want)
	}
	w.stop(nil)
	w.running.Wait()
	if err == nil && received.Load() != want {
		return fmt.Errorf("the workers got %d orders, want %d", received.Load(), want)
	}
	return err
}
