package client_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
)

const lease = 3 * time.Second

// A process is a store whose requests a test can delay, and whose responses it can drop.
type process struct {
	*client.Store
	next http.RoundTripper

	frozen        atomic.Pointer[chan struct{}] // if set, requests block until the channel is closed
	dropResponses atomic.Bool                   // writes reach the server, but their responses are lost
}

func (p *process) RoundTrip(r *http.Request) (*http.Response, error) {
	if thawed := p.frozen.Load(); thawed != nil {
		<-*thawed
		r = r.WithContext(context.WithoutCancel(r.Context()))
	}
	resp, err := p.next.RoundTrip(r)
	if err == nil && r.Method != http.MethodGet && p.dropResponses.Load() {
		return nil, errors.Join(errors.New("connection reset"), resp.Body.Close())
	}
	return resp, err
}

func (p *process) freeze() (thaw func()) {
	thawed := make(chan struct{})
	p.frozen.Store(&thawed)
	return func() { p.frozen.Store(nil); close(thawed) }
}

func (p *process) mustLock(t *testing.T) *client.Lock {
	t.Helper()
	l, err := p.Lock(t.Context(), "report", client.LockOptions{Lease: lease})
	must(t, err)
	return l
}

// writeUnderLock stores a document on the condition that l is still held.
func (p *process) write(ctx context.Context, l *client.Lock, id string) error {
	s := p.SessionWith(client.SessionOptions{ClusterWide: true})
	if err := s.Store(ctx, &user{Name: "Ada"}, id); err != nil {
		return err
	}
	return l.SaveChanges(ctx, s)
}

// startProcesses returns two processes that share a database. The test must run in a synctest
// bubble.
func startProcesses(t *testing.T) (one, two *process) {
	t.Helper()
	node, err := rookery.Open(rookery.Options{})
	must(t, err)
	t.Cleanup(func() { must(t, node.Close()) })
	start := func() *process {
		p := &process{next: node.HTTPClient().Transport}
		p.Store, err = node.StoreWith(t.Context(), client.Config{
			URLs: []string{"http://rookery.invalid"}, Database: "db", HTTPClient: &http.Client{Transport: p},
		})
		must(t, err)
		return p
	}
	return start(), start()
}

func TestLock_HasOneHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := startProcesses(t)
		first := one.mustLock(t)
		_, ok, err := two.TryLock(t.Context(), "report", client.LockOptions{})
		must(t, err)
		want(t, ok, false)
		waiting, cancel := context.WithTimeout(t.Context(), 5*lease)
		defer cancel()
		if _, err := two.Lock(waiting, "report", client.LockOptions{Lease: time.Second}); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("Lock while the holder keeps renewing = %v, want context.DeadlineExceeded", err)
		}
		must(t, first.Err())
		must(t, one.write(t.Context(), first, "users/1"))
		must(t, one.write(t.Context(), first, "users/2"))
		// the conflict is on the document, so the lock stays held
		wantAs[*client.ConcurrencyError](t, one.write(t.Context(), first, "users/1"))
		must(t, one.write(t.Context(), first, "users/3"))
		wantAs[*client.UsageError](t, first.SaveChanges(t.Context(), one.Session()))

		must(t, first.Release(t.Context()))
		wantAs[*client.LockLostError](t, context.Cause(first.Context()))
		second, ok, err := two.TryLock(t.Context(), "report", client.LockOptions{})
		must(t, err)
		if !ok || second.Fence() <= first.Fence() {
			t.Fatalf("TryLock after Release = %t, want true and a higher fencing token", ok)
		}
		must(t, first.Release(t.Context()))
		must(t, two.write(t.Context(), second, "users/4"))
		must(t, two.Close(t.Context()))
		wantAs[*client.LockLostError](t, second.Err())
	})
}

// The holder is paused after its last check of the lock, with a write in flight.
func TestLock_RefusesAFrozenHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := startProcesses(t)
		first := one.mustLock(t)
		thaw := one.freeze()
		late := make(chan error)
		go func() { late <- one.write(t.Context(), first, "users/late") }()
		synctest.Wait()

		// the holder's lease applies, not this one
		second, ok, err := two.TryLock(t.Context(), "report", client.LockOptions{Lease: 100 * time.Millisecond})
		must(t, err)
		if !ok || second.Fence() <= first.Fence() || first.Context().Err() == nil {
			t.Errorf("TryLock = %t, old holder's context error = %v, want true, a higher fencing token and a canceled context", ok, first.Context().Err())
		}
		thaw()
		wantAs[*client.LockLostError](t, <-late)
		must(t, first.Release(t.Context()))
		must(t, two.write(t.Context(), second, "users/second"))
		exists, err := two.Session().Exists(t.Context(), "users/late")
		must(t, err)
		want(t, exists, false)
	})
}

// A request whose response is lost changes the index without the holder's knowledge.
func TestLock_SurvivesLostResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, _ := startProcesses(t)
		l := one.mustLock(t)
		one.dropResponses.Store(true)
		<-time.After(lease / 2)
		one.dropResponses.Store(false)
		must(t, one.write(t.Context(), l, "users/1"))
		one.dropResponses.Store(true)
		<-time.After(lease / 4)
		one.dropResponses.Store(false)
		<-time.After(3 * lease)
		must(t, l.Err())
	})
}

func TestLock_IsLostWhenValueIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := startProcesses(t)
		l := one.mustLock(t)
		_, ok, err := client.DeleteValue[any](t.Context(), two.Store, "locks/report", l.Fence())
		must(t, err)
		want(t, ok, true)
		<-l.Context().Done()
		if err := l.Err(); !strings.Contains(err.Error(), "deleted") {
			t.Error(err)
		}
		_, err = two.Lock(t.Context(), "report", client.LockOptions{Lease: time.Millisecond})
		wantAs[*client.UsageError](t, err)
	})
}

func TestLock_IsMutuallyExclusive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := startProcesses(t)
		var holders, fence atomic.Int64
		var all sync.WaitGroup
		for _, p := range []*process{one, two, one, two, one, two} {
			all.Go(func() {
				l, err := p.Lock(t.Context(), "report", client.LockOptions{Lease: lease})
				if err != nil {
					t.Error(err)
					return
				}
				if holders.Add(1) != 1 || fence.Swap(l.Fence()) >= l.Fence() {
					t.Error("the lock has two holders, or the fencing token did not increase")
				}
				<-time.After(lease + time.Second)
				holders.Add(-1)
				if err := errors.Join(l.Err(), l.Release(t.Context())); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
}
