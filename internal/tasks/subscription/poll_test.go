package subscription_test

import (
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

func TestPoll_AwaitsBatchThatIsBeingFilled(t *testing.T) {
	const (
		wait       = 100 * time.Millisecond
		scriptTime = 3 * wait
		query      = `declare function f(o) { cmpxchg("k"); return o.Customer == "wanted" } from Orders as o where f(o)`
	)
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
				scripts := script.New(script.Options{RuntimesMax: 2})
				t.Cleanup(scripts.Close)
				n := newNode(t, scripts, subscription.Options{Values: slowValues(scriptTime)})
				n.put(c.orders...)
				n.create("orders", query, options{}).start()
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
