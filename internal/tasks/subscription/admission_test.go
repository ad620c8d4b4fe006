package subscription_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// pendingConnect is a call of Connect that may block.
type pendingConnect struct {
	worker *worker
	err    error
	done   chan struct{}
}

// connectAsync calls Connect in a new goroutine, and returns once that call has finished or
// blocked.
func (ft *fakeTask) connectAsync(ctx context.Context, s subscription.Strategy) *pendingConnect {
	pending := &pendingConnect{done: make(chan struct{})}
	go func() {
		defer close(pending.done)
		w, err := ft.hub.Connect(ctx, ft.def.Name, workerOptions{Strategy: s})
		pending.worker, pending.err = &worker{Worker: w, t: ft.t}, err
	}()
	synctest.Wait()
	return pending
}

// String returns the outcome of the call so far: "waits", "accepted", "in use", or the text of
// another error.
func (c *pendingConnect) String() string {
	synctest.Wait()
	select {
	case <-c.done:
	default:
		return "waits"
	}
	if _, ok := errors.AsType[*subscription.InUseError](c.err); ok {
		return "in use"
	}
	if c.err != nil {
		return c.err.Error()
	}
	return "accepted"
}

// wantConnects checks that each call has the expected outcome; see pendingConnect.String.
func wantConnects(t *testing.T, want string, connects ...*pendingConnect) {
	t.Helper()
	for _, pending := range connects {
		if got := pending.String(); got != want {
			t.Fatalf("outcome of Connect = %q, want %q", got, want)
		}
	}
}

// Each case gives the strategy of a new worker, and the outcome when the connected worker has
// OpenIfFree, WaitForFree, TakeOver and Concurrent, in that order. "accepted instead" means that
// the new worker replaces the connected one.
func TestConnect_AdmitsWorkersByStrategy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		task := n.startOrders(options{})
		strategies := []subscription.Strategy{subscription.OpenIfFree, subscription.WaitForFree, subscription.TakeOver, subscription.Concurrent}
		check := func(newcomer subscription.Strategy, want ...string) {
			t.Helper()
			for i, incumbent := range strategies {
				old := task.connect(workerOptions{Strategy: incumbent})
				got := task.connectAsync(t.Context(), newcomer).String()
				if _, replaced := errors.AsType[*subscription.InUseError](old.Err()); replaced {
					got += " instead"
				}
				if got != want[i] {
					t.Errorf("%s connects while %s is connected: got %q, want %q", newcomer, incumbent, got, want[i])
				}
				n.hub.Drop("orders", "")
			}
		}
		check(subscription.OpenIfFree, "in use", "in use", "in use", "in use")
		check(subscription.WaitForFree, "waits", "waits", "waits", "waits")
		check(subscription.TakeOver, "accepted instead", "accepted instead", "in use", "in use")
		check(subscription.Concurrent, "in use", "in use", "in use", "accepted")
		_, err := n.hub.Connect(t.Context(), "orders", workerOptions{Strategy: "Force"})
		_ = wantError[*subscription.InvalidError](t, err, "unknown strategy")
	})
}

func TestConnect_StandbysAreFirstComeFirstServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a")
		task := n.startOrders(options{})
		w := task.connect(workerOptions{}).wantBatch("a")
		cancelableCtx, cancel := context.WithCancel(t.Context())
		canceled, first, second := task.connectAsync(cancelableCtx, subscription.WaitForFree), task.connectAsync(t.Context(), subscription.WaitForFree), task.connectAsync(t.Context(), subscription.WaitForFree)
		cancel()
		wantConnects(t, context.Canceled.Error(), canceled)
		if s := n.hub.Status("orders"); len(s.Workers) != 3 || s.Workers[0].Waiting || !s.Workers[1].Waiting || s.InFlight != 1 {
			t.Errorf("Status() = %+v, want 3 workers, the first accepted and the second waiting, and 1 document in flight", s)
		}
		w.Close()
		wantConnects(t, "accepted", first)
		wantConnects(t, "waits", second)
		if dropped := n.hub.Drop("orders", first.worker.wantBatch("a").ID()); dropped != 1 ||
			wantError[*subscription.ClosedError](t, first.worker.Err(), "dropped").CanReconnect {
			t.Errorf("Drop() = %d, and the worker ended with %+v; want 1 and CanReconnect false", dropped, first.worker.Err())
		}
		wantConnects(t, "accepted", second)
		second.worker.wantBatch("a")
	})
}

// A TakeOver worker is accepted as soon as the current worker acknowledges its batch, or after
// takeOverWait (2 seconds) if it does not.
func TestConnect_TakeOverWaitsForBatchInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		task := n.startOrders(options{})
		old := task.connect(workerOptions{MaxDocs: 1}).wantBatch("a")
		next := task.connectAsync(t.Context(), subscription.TakeOver)
		wantConnects(t, "waits", next)
		wantConnects(t, "in use", task.connectAsync(t.Context(), subscription.TakeOver))
		old.ack()
		wantConnects(t, "accepted", next)
		_ = wantError[*subscription.InUseError](t, old.Err(), "taken it over")
		next.worker.Close()

		task.connect(workerOptions{}).wantBatch("b") // this worker never acknowledges its batch
		next = task.connectAsync(t.Context(), subscription.TakeOver)
		advanceTime(2 * time.Second)
		wantConnects(t, "accepted", next)
		next.worker.wantBatch("b")
	})
}

// The limit applies to all subscriptions of the database together. A worker that closes frees its
// place, and may be closed twice.
func TestConnect_RefusesWorkersBeyondTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, nil, subscription.Options{ConnectionsMax: 2})
		orders, other := n.startOrders(options{}), n.create("other", "from Orders", options{}).start()
		w := orders.connectConcurrent(0)
		other.connectConcurrent(0)
		_, err := n.hub.Connect(t.Context(), "other", workerOptions{Strategy: subscription.Concurrent})
		_ = wantError[*subscription.ClosedError](t, err, "MaxNumberOfConcurrentConnections")
		w.Close()
		w.Close()
		other.connectConcurrent(0)
	})
}

func TestConnect_WaitsUntilTaskIsClaimed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		task := n.create("orders", "from Orders", options{})
		_, err := n.hub.Connect(t.Context(), "orders", workerOptions{})
		_ = wantError[*subscription.NotOwnerError](t, err, "not been able to start")
		pending := task.connectAsync(t.Context(), subscription.OpenIfFree)
		wantConnects(t, "waits", pending)
		task.start()
		wantConnects(t, "accepted", pending)
	})
}

// Each subscription is named after the reason why its workers end. Assignment.Mentor is the
// preferred node of a task, so setting it to B moves the task away.
func TestRun_EndsWorkersWithReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		// endErrorAfter returns the error that ends a worker after change, and checks that a
		// standby worker gets the same error.
		endErrorAfter := func(name string, change func(def state.Subscription)) error {
			t.Helper()
			task := n.create(name, "from Orders", options{}).start()
			w, standby := task.connect(workerOptions{}), task.connectAsync(t.Context(), subscription.WaitForFree)
			change(task.def)
			if err := task.stop(); err != nil {
				t.Fatal(err)
			}
			wantConnects(t, w.Err().Error(), standby)
			return w.Err()
		}
		connectError := func(name string) error {
			_, err := n.hub.Connect(t.Context(), name, workerOptions{})
			return err
		}
		wantClosed := func(err error, text string, canReconnect bool) {
			t.Helper()
			if wantError[*subscription.ClosedError](t, err, text).CanReconnect != canReconnect {
				t.Errorf("%v: CanReconnect is not %t", err, canReconnect)
			}
		}

		err := endErrorAfter("deleted", func(def state.Subscription) {
			n.apply(state.DeleteSubscription{Name: "db1", DatabaseID: databaseID, ID: def.ID})
		})
		_ = wantError[*subscription.NotFoundError](t, err, "deleted")
		_ = wantError[*subscription.NotFoundError](t, connectError("deleted"), "deleted")

		wantClosed(endErrorAfter("off", func(def state.Subscription) {
			n.apply(state.ChangeTask{Name: "db1", DatabaseID: databaseID, Task: def.Task(), Paused: new(true)})
		}), "disabled", false)
		wantClosed(connectError("off"), "disabled", false)

		wantClosed(endErrorAfter("edited", func(def state.Subscription) {
			def.Query = "from Users"
			n.apply(state.UpdateSubscription{Name: "db1", DatabaseID: databaseID, Subscription: def})
		}), "has changed", true)

		err = endErrorAfter("moved", func(def state.Subscription) {
			n.apply(state.ChangeTask{Name: "db1", DatabaseID: databaseID, Task: def.Task(), Assign: &state.Assignment{Mentor: "B"}})
		})
		_ = wantError[*subscription.NotOwnerError](t, err, "node B")
		// "7-1" is an arbitrary batch ID.
		_ = wantError[*subscription.NotOwnerError](t, n.hub.Ack(t.Context(), "moved", "7-1", nil), "node B")

		_, err = n.create("broken", "from Orders order by Name", options{}).start().hub.Poll(t.Context(), "broken", workerOptions{}, time.Minute)
		_ = wantError[*subscription.InvalidError](t, err, "order by")

		wantClosed(endErrorAfter("closing", func(state.Subscription) { n.hub.Close() }), "closing", true)
		wantClosed(connectError("closing"), "closing", true)
	})
}

// A subscription with a webhook refuses other workers. Neither Hub.Drop nor Hub.Ack affects the
// webhook, and its batches have no visibility timeout. An error from the webhook ends the run.
func TestWebhook_IsTheOnlyWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		workers, webhookErr := make(chan *subscription.Worker), make(chan error)
		n := newNode(t, nil, subscription.Options{Webhook: func(ctx context.Context, _ state.Subscription, w *subscription.Worker) error {
			workers <- w
			select {
			case err := <-webhookErr:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		}})
		n.put("a", "b")
		task := n.startOrders(options{Retries: 1, VisibilityTimeout: time.Second, Webhook: &state.Webhook{URL: "https://example.com", MaxDocs: 2}})
		w := &worker{Worker: <-workers, t: t}
		wantConnects(t, "in use", task.connectAsync(t.Context(), subscription.TakeOver))

		// An unreachable receiver is not a failed delivery, so no document becomes a dead letter.
		for range 3 {
			w.wantBatch("a b").Report(errors.New("target is down"))
			advanceTime(time.Minute)
			w.Release(w.batch.ID)
		}
		if s := n.hub.Status("orders"); s.Trouble != "target is down" || len(s.Errors) != 1 || n.hub.Drop("orders", "") != 0 {
			t.Errorf(`Status() = %+v, want Trouble "target is down", 1 error and no worker for Drop to end`, s)
		}
		_ = wantError[*subscription.BatchExpiredError](t, n.hub.Ack(t.Context(), "orders", w.wantBatch("a b").batch.ID, nil), "not in flight")
		w.ack("b")
		task.wantRecords("b Dead 1")

		webhookErr <- errors.New("410")
		<-w.Done()
		if err := task.stop(); err == nil || err.Error() != "410" {
			t.Errorf("Run() = %v, want the webhook's error 410", err)
		}
	})
}
