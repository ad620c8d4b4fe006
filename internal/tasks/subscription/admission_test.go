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

func (ft *fakeTask) connectAsync(ctx context.Context, s subscription.Strategy) *pendingConnect {
	a := &pendingConnect{done: make(chan struct{})}
	go func() {
		defer close(a.done)
		w, err := ft.hub.Connect(ctx, ft.def.Name, workerOptions{Strategy: s})
		a.worker, a.err = &worker{Worker: w, t: ft.t}, err
	}()
	synctest.Wait()
	return a
}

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

func wantConnects(t *testing.T, want string, arrivals ...*pendingConnect) {
	t.Helper()
	for _, a := range arrivals {
		if got := a.String(); got != want {
			t.Fatalf("outcome of Connect = %q, want %q", got, want)
		}
	}
}

// Each case gives the strategy of a new worker, and the outcome when the connected worker has
// OpenIfFree, WaitForFree, TakeOver and Concurrent, in that order.
func TestConnect_FollowsTheStrategies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		k := n.orders(options{})
		strategies := []subscription.Strategy{subscription.OpenIfFree, subscription.WaitForFree, subscription.TakeOver, subscription.Concurrent}
		f := func(newcomer subscription.Strategy, want ...string) {
			t.Helper()
			for i, present := range strategies {
				old := k.connect(workerOptions{Strategy: present})
				got := k.connectAsync(t.Context(), newcomer).String()
				if _, replaced := errors.AsType[*subscription.InUseError](old.Err()); replaced {
					got += " instead"
				}
				if got != want[i] {
					t.Errorf("%s connects while %s is connected: got %q, want %q", newcomer, present, got, want[i])
				}
				n.hub.Drop("orders", "")
			}
		}
		f(subscription.OpenIfFree, "in use", "in use", "in use", "in use")
		f(subscription.WaitForFree, "waits", "waits", "waits", "waits")
		f(subscription.TakeOver, "accepted instead", "accepted instead", "in use", "in use")
		f(subscription.Concurrent, "in use", "in use", "in use", "accepted")
		_, err := n.hub.Connect(t.Context(), "orders", workerOptions{Strategy: "Force"})
		_ = wantError[*subscription.InvalidError](t, err, "unknown strategy")
	})
}

func TestConnect_StandbysAreFirstComeFirstServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a")
		k := n.orders(options{})
		w := k.connect(workerOptions{}).want("a")
		impatient, giveUp := context.WithCancel(t.Context())
		gone, first, second := k.connectAsync(impatient, subscription.WaitForFree), k.connectAsync(t.Context(), subscription.WaitForFree), k.connectAsync(t.Context(), subscription.WaitForFree)
		giveUp()
		wantConnects(t, context.Canceled.Error(), gone)
		if s := n.hub.Status("orders"); len(s.Workers) != 3 || s.Workers[0].Waiting || !s.Workers[1].Waiting || s.InFlight != 1 {
			t.Errorf("unexpected Status() = %+v", s)
		}
		w.Close()
		wantConnects(t, "accepted", first)
		wantConnects(t, "waits", second)
		if dropped := n.hub.Drop("orders", first.worker.want("a").ID()); dropped != 1 ||
			wantError[*subscription.ClosedError](t, first.worker.Err(), "dropped").CanReconnect {
			t.Errorf("Drop() = %d, and the worker ended with %+v; want 1 and CanReconnect false", dropped, first.worker.Err())
		}
		wantConnects(t, "accepted", second)
		second.worker.want("a")
	})
}

func TestConnect_TakeOverWaitsForTheBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a", "b")
		k := n.orders(options{})
		old := k.connect(workerOptions{MaxDocs: 1}).want("a")
		next := k.connectAsync(t.Context(), subscription.TakeOver)
		wantConnects(t, "waits", next)
		wantConnects(t, "in use", k.connectAsync(t.Context(), subscription.TakeOver))
		old.ack()
		wantConnects(t, "accepted", next)
		_ = wantError[*subscription.InUseError](t, old.Err(), "taken it over")
		next.worker.Close()

		k.connect(workerOptions{}).want("b") // this worker never acknowledges its batch
		next = k.connectAsync(t.Context(), subscription.TakeOver)
		advanceTime(2 * time.Second)
		wantConnects(t, "accepted", next)
		next.worker.want("b")
	})
}

func TestConnect_RefusesWorkersBeyondTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, nil, subscription.Options{ConnectionsMax: 2})
		one, other := n.orders(options{}), n.create("other", "from Orders", options{}).start()
		w := one.concurrent(0)
		other.concurrent(0)
		_, err := n.hub.Connect(t.Context(), "other", workerOptions{Strategy: subscription.Concurrent})
		_ = wantError[*subscription.ClosedError](t, err, "MaxNumberOfConcurrentConnections")
		w.Close()
		w.Close()
		other.concurrent(0)
	})
}

func TestConnect_WaitsForTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		k := n.create("orders", "from Orders", options{})
		_, err := n.hub.Connect(t.Context(), "orders", workerOptions{})
		_ = wantError[*subscription.ElsewhereError](t, err, "not been able to start")
		a := k.connectAsync(t.Context(), subscription.OpenIfFree)
		wantConnects(t, "waits", a)
		k.start()
		wantConnects(t, "accepted", a)
	})
}

func TestRun_EndsWorkersWithReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		// endErrorAfter returns the error that ends a worker after change, and checks that a
		// standby worker gets the same error.
		f := func(name string, change func(def state.Subscription)) error {
			t.Helper()
			k := n.create(name, "from Orders", options{}).start()
			w, standby := k.connect(workerOptions{}), k.connectAsync(t.Context(), subscription.WaitForFree)
			change(k.def)
			if err := k.stop(); err != nil {
				t.Fatal(err)
			}
			wantConnects(t, w.Err().Error(), standby)
			return w.Err()
		}
		refusal := func(name string) error {
			_, err := n.hub.Connect(t.Context(), name, workerOptions{})
			return err
		}
		wantClosed := func(err error, text string, canReconnect bool) {
			t.Helper()
			if wantError[*subscription.ClosedError](t, err, text).CanReconnect != canReconnect {
				t.Errorf("%v: CanReconnect is not %t", err, canReconnect)
			}
		}

		err := f("deleted", func(def state.Subscription) {
			n.apply(state.DeleteSubscription{Name: "db1", DatabaseID: databaseID, ID: def.ID})
		})
		_ = wantError[*subscription.MissingError](t, err, "deleted")
		_ = wantError[*subscription.MissingError](t, refusal("deleted"), "deleted")

		wantClosed(f("off", func(def state.Subscription) {
			n.apply(state.ChangeTask{Name: "db1", DatabaseID: databaseID, Task: def.Task(), Paused: new(true)})
		}), "disabled", false)
		wantClosed(refusal("off"), "disabled", false)

		wantClosed(f("edited", func(def state.Subscription) {
			def.Query = "from Users"
			n.apply(state.UpdateSubscription{Name: "db1", DatabaseID: databaseID, Subscription: def})
		}), "has changed", true)

		err = f("moved", func(def state.Subscription) {
			n.apply(state.ChangeTask{Name: "db1", DatabaseID: databaseID, Task: def.Task(), Assign: &state.Assignment{Mentor: "B"}})
		})
		_ = wantError[*subscription.ElsewhereError](t, err, "node B")
		_ = wantError[*subscription.ElsewhereError](t, n.hub.Ack(t.Context(), "moved", "7-1", nil), "node B")

		_, err = n.create("broken", "from Orders order by Name", options{}).start().hub.Poll(t.Context(), "broken", workerOptions{})
		_ = wantError[*subscription.InvalidError](t, err, "order by")

		wantClosed(f("closing", func(state.Subscription) { n.hub.Close() }), "closing", true)
		wantClosed(refusal("closing"), "closing", true)
	})
}

func TestWebhook_IsTheOnlyWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		workers, gone := make(chan *subscription.Worker), make(chan error)
		n := newNode(t, nil, subscription.Options{Webhook: func(ctx context.Context, _ state.Subscription, w *subscription.Worker) error {
			workers <- w
			select {
			case err := <-gone:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		}})
		n.put("a", "b")
		k := n.orders(options{Retries: 1, VisibilityTimeout: time.Second, Webhook: &state.Webhook{URL: "https://example.com", MaxDocs: 2}})
		w := &worker{Worker: <-workers, t: t}
		wantConnects(t, "in use", k.connectAsync(t.Context(), subscription.TakeOver))

		// An unreachable target counts against no document.
		for range 3 {
			w.want("a b").Report(errors.New("target is down"))
			advanceTime(time.Minute)
			w.Release(w.batch.ID)
		}
		if s := n.hub.Status("orders"); s.Trouble != "target is down" || len(s.Errors) != 1 || n.hub.Drop("orders", "") != 0 {
			t.Errorf("unexpected Status() = %+v", s)
		}
		_ = wantError[*subscription.BatchExpiredError](t, n.hub.Ack(t.Context(), "orders", w.want("a b").batch.ID, nil), "not in flight")
		w.ack("b")
		k.wantRecords("b Dead 1")

		gone <- errors.New("410")
		<-w.Done()
		if err := k.stop(); err == nil || err.Error() != "410" {
			t.Errorf("Run() = %v, want the webhook's error 410", err)
		}
	})
}
