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

// lease is the lease with which the tests normally acquire the lock "report".
const lease = 3 * time.Second

// A process simulates one of the programs that compete for a lock. It is a store whose requests a
// test can delay, and whose responses it can drop.
type process struct {
	*client.Store
	transport http.RoundTripper

	frozen        atomic.Pointer[chan struct{}] // if set, requests block until the channel is closed
	dropResponses atomic.Bool                   // writes reach the server, but their responses are lost
}

func (p *process) RoundTrip(r *http.Request) (*http.Response, error) {
	if thawed := p.frozen.Load(); thawed != nil {
		<-*thawed
		r = r.WithContext(context.WithoutCancel(r.Context()))
	}
	resp, err := p.transport.RoundTrip(r)
	if err == nil && r.Method != http.MethodGet && p.dropResponses.Load() {
		return nil, errors.Join(errors.New("connection reset"), resp.Body.Close())
	}
	return resp, err
}

// freeze blocks the requests of p until thaw is called. A blocked request is then delivered even if
// its context has been canceled, like a request that was delayed in the network.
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
func (p *process) writeUnderLock(ctx context.Context, l *client.Lock, id string) error {
	s := p.SessionWith(client.SessionOptions{ClusterWide: true})
	if err := s.Store(ctx, &user{Name: "Ada"}, id); err != nil {
		return err
	}
	return l.SaveChanges(ctx, s)
}

// startProcesses returns two processes that share a database. The test must run in a synctest
// bubble.
func startProcesses(t *testing.T) (p1, p2 *process) {
	t.Helper()
	node, err := rookery.Open(rookery.Options{})
	must(t, err)
	t.Cleanup(func() { must(t, node.Close()) })
	start := func() *process {
		p := &process{transport: node.HTTPClient().Transport}
		p.Store, err = node.StoreWith(t.Context(), client.Config{
			URLs: []string{"http://rookery.invalid"}, Database: "db", HTTPClient: &http.Client{Transport: p},
		})
		must(t, err)
		return p
	}
	return start(), start()
}

func TestLock_IsHeldUntilReleaseOrStoreClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p1, p2 := startProcesses(t)
		first := p1.mustLock(t)
		_, ok, err := p2.TryLock(t.Context(), "report", client.LockOptions{})
		must(t, err)
		wantEqual(t, ok, false)
		waitCtx, cancel := context.WithTimeout(t.Context(), 5*lease)
		defer cancel()
		if _, err := p2.Lock(waitCtx, "report", client.LockOptions{Lease: time.Second}); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("Lock while the holder keeps renewing = %v, want context.DeadlineExceeded", err)
		}
		must(t, first.Err())
		must(t, p1.writeUnderLock(t.Context(), first, "users/1"))
		must(t, p1.writeUnderLock(t.Context(), first, "users/2"))
		// users/1 already exists, so storing it as a new document fails. That conflict does not
		// affect the lock, which stays held.
		wantAs[*client.ConcurrencyError](t, p1.writeUnderLock(t.Context(), first, "users/1"))
		must(t, p1.writeUnderLock(t.Context(), first, "users/3"))
		wantAs[*client.UsageError](t, first.SaveChanges(t.Context(), p1.Session()))

		must(t, first.Release(t.Context()))
		wantAs[*client.LockLostError](t, context.Cause(first.Context()))
		second, ok, err := p2.TryLock(t.Context(), "report", client.LockOptions{})
		must(t, err)
		if !ok || second.Fence() <= first.Fence() {
			t.Fatalf("TryLock after Release = %t, want true and a higher fencing token", ok)
		}
		must(t, first.Release(t.Context()))
		must(t, p2.writeUnderLock(t.Context(), second, "users/4"))
		must(t, p2.Close(t.Context()))
		wantAs[*client.LockLostError](t, second.Err())
	})
}

// The holder is paused after its last check of the lock, with a write in flight. The write reaches
// the server after another process has acquired the lock, and must be rejected.
func TestLock_RefusesAFrozenHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p1, p2 := startProcesses(t)
		first := p1.mustLock(t)
		thaw := p1.freeze()
		lateWriteErr := make(chan error)
		go func() { lateWriteErr <- p1.writeUnderLock(t.Context(), first, "users/late") }()
		synctest.Wait()

		// TryLock waits for the holder's lease to pass, not for the short lease that it requests.
		second, ok, err := p2.TryLock(t.Context(), "report", client.LockOptions{Lease: 100 * time.Millisecond})
		must(t, err)
		if !ok || second.Fence() <= first.Fence() || first.Context().Err() == nil {
			t.Errorf("TryLock = %t, old holder's context error = %v, want true, a higher fencing token and a canceled context", ok, first.Context().Err())
		}
		thaw()
		wantAs[*client.LockLostError](t, <-lateWriteErr)
		must(t, first.Release(t.Context()))
		must(t, p2.writeUnderLock(t.Context(), second, "users/second"))
		exists, err := p2.Session().Exists(t.Context(), "users/late")
		must(t, err)
		wantEqual(t, exists, false)
	})
}

// A lock is stored as a compare-exchange value, and each renewal gives that value a new version
// number (Value.Index). If the response to a renewal is lost, the holder does not know the current
// number. The holder must still be able to save under the lock, and to renew it.
func TestLock_SurvivesLostResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p1, _ := startProcesses(t)
		l := p1.mustLock(t)
		p1.dropResponses.Store(true)
		<-time.After(lease / 2)
		p1.dropResponses.Store(false)
		must(t, p1.writeUnderLock(t.Context(), l, "users/1"))
		p1.dropResponses.Store(true)
		<-time.After(lease / 4)
		p1.dropResponses.Store(false)
		<-time.After(3 * lease)
		must(t, l.Err())
	})
}

// The holder notices when another client deletes the lock's compare-exchange value. The test also
// checks that Lock rejects a lease that is too short.
func TestLock_IsLostWhenValueIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p1, p2 := startProcesses(t)
		l := p1.mustLock(t)
		// The deletion needs the current Value.Index, which equals the fencing token until the
		// first renewal.
		_, ok, err := client.DeleteValue[any](t.Context(), p2.Store, "locks/report", l.Fence())
		must(t, err)
		wantEqual(t, ok, true)
		<-l.Context().Done()
		if err := l.Err(); !strings.Contains(err.Error(), "deleted") {
			t.Error(err)
		}
		_, err = p2.Lock(t.Context(), "report", client.LockOptions{Lease: time.Millisecond})
		wantAs[*client.UsageError](t, err)
	})
}

func TestLock_IsMutuallyExclusiveUnderContention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p1, p2 := startProcesses(t)
		var holders, lastFence atomic.Int64
		var wg sync.WaitGroup
		for _, p := range []*process{p1, p2, p1, p2, p1, p2} {
			wg.Go(func() {
				l, err := p.Lock(t.Context(), "report", client.LockOptions{Lease: lease})
				if err != nil {
					t.Error(err)
					return
				}
				if holders.Add(1) != 1 || lastFence.Swap(l.Fence()) >= l.Fence() {
					t.Error("the lock has two holders, or the fencing token did not increase")
				}
				<-time.After(lease + time.Second)
				holders.Add(-1)
				if err := errors.Join(l.Err(), l.Release(t.Context())); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
	})
}
