package client_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
)

const oneUserResponse = `{"Results":[{"Name":"Ada","@metadata":{"@id":"users/1","@change-vector":"A:1-x"}}]}`

// delayRequests returns a handler that delays requests whose path ends in suffix by d, and responds
// to other requests immediately.
func delayRequests(suffix string, d time.Duration) func(*http.Request) outcome {
	return func(req *http.Request) outcome {
		if strings.HasSuffix(req.URL.Path, suffix) {
			select {
			case <-time.After(d):
			case <-req.Context().Done():
				return outcome{err: req.Context().Err()}
			}
		}
		return outcome{status: 200, body: oneUserResponse}
	}
}

// takeServingNodes returns the nodes that received loads and saves since the last call, as one
// letter per request.
func (f *fakeCluster) takeServingNodes() (nodes string) {
	for _, line := range f.takeLog() {
		if strings.HasSuffix(line, "docs") {
			nodes += line[:1]
		}
	}
	return nodes
}

func openThreeNodeCluster(t *testing.T, c client.Config) (*fakeCluster, *client.Store) {
	t.Helper()
	f := newFakeCluster("a", "b", "c")
	store := f.open(t, c)
	t.Cleanup(func() { must(t, store.Close(t.Context())) })
	return f, store
}

// While a request is slow, the store sends a cheap request, called a probe, to every node. A node
// is silent if it does not respond to the probe while other nodes do. A request fails over from a
// silent node, but not if only that request is slow, or if all nodes are slow. In the case "slow
// links", node a is not silent because it responds within four times the latency of the other
// nodes.
//
// Each case gives the handler of node a, the handler of the other two nodes (nil if they are
// healthy), Config.FailoverTimeout (0 means 600 ms), the nodes that must receive the Load request,
// in order, and how long Load must take.
func TestSilence_FailsOverOnlyFromSilentNode(t *testing.T) {
	for name, c := range map[string]struct {
		a, others func(*http.Request) outcome
		timeout   time.Duration
		want      string
		elapsed   time.Duration // in virtual time
	}{
		"silent":            {delayRequests("", time.Hour), nil, 0, "ab", 600 * time.Millisecond},
		"longer timeout":    {delayRequests("", time.Hour), nil, time.Minute, "ab", time.Minute},
		"failover disabled": {delayRequests("", time.Hour), nil, -1, "a", time.Hour},
		"slow request":      {delayRequests("/docs", time.Minute), nil, 0, "a", time.Minute},
		"slow links":        {delayRequests("", 2*time.Second), delayRequests("", time.Second), 0, "a", 2 * time.Second},
		"client is cut off": {delayRequests("", time.Minute), delayRequests("", time.Minute), 0, "a", time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, store := openThreeNodeCluster(t, client.Config{FailoverTimeout: c.timeout})
				f.setHandler("a", c.a)
				f.setHandler("b", c.others)
				f.setHandler("c", c.others)
				start := time.Now()
				must(t, loadUser(t.Context(), store))
				if got, elapsed := f.takeServingNodes(), time.Since(start); got != c.want || elapsed != c.elapsed {
					t.Errorf("request went to nodes %q and took %v, want %q and %v", got, elapsed, c.want, c.elapsed)
				}
			})
		})
	}
}

// Requests that started at different times all fail over as soon as the node is found to be silent.
// The 50 requests start over about 550 ms and must all finish within 800 ms, so the later ones have
// no time to wait for their own failover timeout of 600 ms.
func TestSilence_RequestsShareAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := openThreeNodeCluster(t, client.Config{})
		f.setHandler("a", delayRequests("", time.Hour))
		ctx, cancel := context.WithTimeout(t.Context(), 800*time.Millisecond)
		defer cancel()
		errs := make([]error, 50)
		var readers sync.WaitGroup
		for i := range errs {
			readers.Go(func() { errs[i] = loadUser(ctx, store) })
			<-time.After(11 * time.Millisecond)
		}
		readers.Wait()
		must(t, errors.Join(errs...))
		if probes := slices.DeleteFunc(f.takeLog(), func(s string) bool { return s != "a GET /build/version" }); len(probes) != 1 {
			t.Errorf("%d probes, want 1", len(probes))
		}
	})
}

// The fake nodes do not recognize a retried write by its ID (see writeID), so a save cannot fail
// over. The client then waits for a silent node for silenceMax (20 seconds) rather than for
// Config.FailoverTimeout: a save survives a silence of 15 seconds, but not of a minute.
func TestSilence_NonRetryableWriteWaitsLonger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := openThreeNodeCluster(t, client.Config{})
		f.setHandler("a", delayRequests("", 15*time.Second))
		must(t, saveUser(t.Context(), store))
		f.setHandler("a", delayRequests("", time.Minute))
		wantAs[*client.UncertainError](t, saveUser(t.Context(), store))
		if got := f.takeServingNodes(); got != "aa" {
			t.Errorf("writes went to nodes %q, want only a", got)
		}
	})
}

// Reads go to the node with the lowest latency, which the store measures again after a minute.
// Writes still go to node a.
func TestReadBalance_FollowsTheFastestNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := openThreeNodeCluster(t, client.Config{ReadBalance: client.FastestNode})
		for _, fastest := range []string{"c", "b"} {
			for _, n := range f.nodes {
				f.setHandler(n, delayRequests("", 20*time.Millisecond))
			}
			f.setHandler(fastest, delayRequests("", time.Millisecond))
			store.Session() // a new session makes the store measure the latency of the nodes
			<-time.After(time.Second)
			must(t, errors.Join(loadUser(t.Context(), store), saveUser(t.Context(), store)))
			if got, want := f.takeServingNodes(), fastest+"a"; got != want {
				t.Errorf("a read and a write went to %q, want %q", got, want)
			}
			<-time.After(time.Minute)
		}
	})
}

// Each of 90 tenants has its own SessionOptions.RoutingKey. The tenants are spread over the nodes.
// When node b fails, only its tenants move, and they return when it recovers.
func TestRoutingKey_KeepsATenantOnOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := openThreeNodeCluster(t, client.Config{ReadBalance: client.RoundRobin})
		// tenantNodes returns one letter per tenant: the node that served it. It compares only the
		// last two requests of a tenant, the read and the write that succeeded, because a failed
		// attempt on node b may precede them.
		tenantNodes := func() (nodeByTenant string) {
			for i := range 90 {
				s := store.SessionWith(client.SessionOptions{RoutingKey: fmt.Sprint("tenant ", i)})
				u, _, err := client.Load[user](t.Context(), s, "users/1")
				must(t, err)
				u.Name = "Grace"
				must(t, s.SaveChanges(t.Context()))
				got := f.takeServingNodes()
				if got = got[len(got)-2:]; got[0] != got[1] {
					t.Errorf("tenant %d read and wrote on nodes %q, want the same node", i, got)
				}
				nodeByTenant += got[:1]
			}
			return nodeByTenant
		}
		before := tenantNodes()
		for _, n := range f.nodes {
			if strings.Count(before, n) < 15 {
				t.Errorf("node %s has fewer than 15 tenants in %s", n, before)
			}
		}
		f.setHandler("b", refuseConnection)
		for i, n := range tenantNodes() {
			if before[i] != 'b' && n != rune(before[i]) {
				t.Errorf("tenant %d moved from %c, which is healthy", i, before[i])
			}
		}
		f.setHandler("b", nil)
		<-time.After(time.Minute)
		if after := tenantNodes(); after != before {
			t.Errorf("tenants are on %s, want them back on %s", after, before)
		}
	})
}
