package subscription_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// slowValues has no compare-exchange values, and takes the given time for each read.
type slowValues time.Duration

func (v slowValues) CompareExchange(string) (jsondoc.Doc, bool, error) {
	<-time.After(time.Duration(v))
	return nil, false, nil
}

func (slowValues) State() (uint64, error) { return 0, nil }

const scriptTime = 300 * time.Millisecond

// startSlowSubscription starts the subscription "orders", whose query takes delay for each order.
func startSlowSubscription(t *testing.T, delay time.Duration, orders ...string) *node {
	t.Helper()
	const query = `declare function f(o) { cmpxchg("k"); return o.Customer == "wanted" } from Orders as o where f(o)`
	scripts := script.New(script.Options{RuntimesMax: 2})
	t.Cleanup(scripts.Close)
	n := newNode(t, scripts, subscription.Options{Values: slowValues(delay)})
	n.put(orders...)
	n.create("orders", query, options{}).start()
	return n
}

func TestPoll_AwaitsBatchThatIsBeingFilled(t *testing.T) {
	const wait = scriptTime / 3
	for _, c := range []struct {
		name     string
		orders   []string
		wantIDs  string
		wantTime time.Duration
	}{
		{name: "no documents", wantTime: wait},
		{name: "a slow match", orders: []string{"a:wanted"}, wantIDs: "a", wantTime: scriptTime},
		{name: "a long backlog without a match", orders: []string{"a", "b", "c", "d"}, wantTime: scriptTime},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := startSlowSubscription(t, scriptTime, c.orders...)
				start := time.Now()
				batch, err := n.hub.Poll(t.Context(), "orders", workerOptions{}, wait)
				got := ""
				if batch != nil {
					got = batchIDs(batch)
				}
				if took := time.Since(start); err != nil || got != c.wantIDs || took != c.wantTime {
					t.Errorf("Poll() = %q, %v after %v; want %q after %v", got, err, took, c.wantIDs, c.wantTime)
				}
			})
		})
	}
}

func TestPoll_TakesBatchOfPollerThatGaveUp(t *testing.T) {
	const clientTimeout = scriptTime * 2 / 5
	synctest.Test(t, func(t *testing.T) {
		n := startSlowSubscription(t, scriptTime, "a:wanted")
		start := time.Now()
		var batch *subscription.Batch
		for batch == nil && time.Since(start) < 10*scriptTime {
			ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
			var err error
			batch, err = n.hub.Poll(ctx, "orders", workerOptions{}, time.Minute)
			cancel()
			if err != nil {
				t.Fatal(err)
			}
		}
		if batch == nil {
			t.Fatal("no poll got a batch")
		}
		if got, took := batchIDs(batch), time.Since(start); got != "a" || took != scriptTime {
			t.Errorf("got %q after %v, want %q after %v", got, took, "a", scriptTime)
		}
		if err := n.hub.Ack(t.Context(), "orders", batch.ID, nil); err != nil {
			t.Fatal(err)
		}
		if batch, err := n.hub.Poll(t.Context(), "orders", workerOptions{}, 0); batch != nil || err != nil {
			t.Errorf("after the acknowledgment, Poll() = %v, %v; want nothing", batch, err)
		}
	})
}

func TestPoll_SubstituteGetsAtMostMaxDocs(t *testing.T) {
	const delay = 10 * time.Millisecond // short enough that one batch has both orders
	synctest.Test(t, func(t *testing.T) {
		n := startSlowSubscription(t, delay, "a:wanted", "b:wanted")
		ctx, cancel := context.WithTimeout(t.Context(), delay/2)
		defer cancel()
		if batch, err := n.hub.Poll(ctx, "orders", workerOptions{MaxDocs: 2}, time.Minute); batch != nil || err != nil {
			t.Fatalf("Poll() = %v, %v before the batch was filled; want nothing", batch, err)
		}
		batch, err := n.hub.Poll(t.Context(), "orders", workerOptions{MaxDocs: 1}, time.Minute)
		if err != nil || batch == nil {
			t.Fatalf("Poll() = %v, %v; want a batch", batch, err)
		}
		if got := batchIDs(batch); got != "a" {
			t.Errorf("got %q, want %q", got, "a")
		}
	})
}
