package admission

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	testBurst   = 50
	serviceTime = 20 * time.Millisecond
)

// device is a Resource that serves one request in each serviceTime.
type device struct {
	busy    chan struct{}
	pending atomic.Int32
	served  atomic.Int32
}

func newDevice() *device { return &device{busy: make(chan struct{}, 1)} }

func (d *device) Congested() bool { return d.pending.Load() > 4 }

func (d *device) request(ctx context.Context, c *Controller) {
	if c.Admit(ctx, d) != nil {
		return
	}
	defer c.Done()
	d.pending.Add(1)
	d.busy <- struct{}{}
	<-time.After(serviceTime)
	<-d.busy
	d.pending.Add(-1)
	d.served.Add(1)
}

func TestAdmit_RefusesOverloadAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, d := New(Options{Burst: testBurst, Processors: 1}), newDevice()
		const capacity = 500
		var wg sync.WaitGroup
		for range 5 * capacity {
			wg.Go(func() { d.request(t.Context(), c) })
			<-time.After(serviceTime / 5)
		}
		if got := d.served.Load(); got < capacity-1 {
			t.Errorf("served %d requests, want %d", got, capacity)
		}
		if got := c.Stats().Queued; got > testBurst {
			t.Errorf("%d requests are queued, want at most %d", got, testBurst)
		}
		end := time.Now()
		newDevice().request(t.Context(), c)
		if got := time.Since(end); got != serviceTime {
			t.Errorf("a request for another resource took %v, want %v", got, serviceTime)
		}
		wg.Wait()
		if got := time.Since(end); got > 2*time.Second {
			t.Errorf("recovered after %v, want at most 2s", got)
		}
		if got, want := c.Stats(), (Stats{Refused: uint64(5*capacity - d.served.Load())}); got != want {
			t.Errorf("Stats = %+v, want %+v", got, want)
		}
	})
}

func TestAdmit_ServesClosedLoopLargerThanBurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, d := New(Options{Burst: testBurst, Processors: 2}), newDevice()
		var wg sync.WaitGroup
		for range 5 * testBurst {
			wg.Go(func() {
				for range 3 {
					d.request(t.Context(), c)
				}
			})
		}
		wg.Wait()
		if got := c.Stats(); got != (Stats{}) {
			t.Errorf("Stats = %+v, want zero", got)
		}
	})
}

func TestAdmit_SaturatedNodeQueuesWithinMemoryLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const queuedMax = 2 * testBurst
		c := New(Options{Burst: testBurst, Processors: 1, MemoryBytes: queuedMax * waiterBytes * memoryShare})
		scheduled := make(chan struct{})
		c.yield = func() { <-scheduled }
		ctx, cancel := context.WithCancel(t.Context())
		send := func(n int) {
			for range n {
				go func() { _ = c.Admit(ctx) }()
			}
			<-time.After(timeSlice)
		}
		send(samplePeriod)
		send(queuedMax + 7)
		if got, want := c.Stats(), (Stats{Queued: queuedMax, Refused: 7}); got != want {
			t.Errorf("Stats = %+v, want %+v", got, want)
		}

		// Cancellation races with the move to the front, and must not lose the place there.
		cancel()
		close(scheduled)
		synctest.Wait()
		if got := c.Stats().Queued; got != 0 || c.isSaturated() {
			t.Errorf("after cancellation: %d queued, saturated: %t", got, c.isSaturated())
		}
	})
}

func TestAdmit_OtherWorkDoesNotStarveRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, d := New(Options{Burst: testBurst}), newDevice()
		d.pending.Store(1000)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for range runningMin {
			if err := c.Admit(ctx, d); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.Admit(ctx, d); !errors.Is(err, context.DeadlineExceeded) || c.hasQueue(d) {
			t.Errorf("Admit = %v, queue remains: %t; want a timeout and no queue", err, c.hasQueue(d))
		}
	})
}

func TestAdmit_YieldsWhileRunningRequestsAccumulate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{Burst: testBurst, Processors: 1})
		yields := 0
		c.yield = func() { yields++ }
		for range runningUnpacedMax + 100 {
			if err := c.Admit(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if yields < 100 {
			t.Errorf("yielded %d times, want at least 100", yields)
		}

		c.backloggedUntil.Store(int64(overloadHold))
		if err := c.Admit(t.Context()); err != nil || c.clock() != int64(timeSlice) {
			t.Errorf("during overload, Admit = %v after %v, want nil after %v", err, time.Duration(c.clock()), timeSlice)
		}
	})
}

func TestAdmit_KeepsThreadIdleWhileQueueIsLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{Burst: testBurst, Processors: 1})
		var isIdle atomic.Bool
		c.hasIdleThread = isIdle.Load
		resume := make(chan struct{})
		c.yield = func() { <-resume }
		for range 2 * testBurst {
			go func() {
				if c.waitForProcessor(t.Context()) == nil {
					c.running.Add(1)
				}
			}()
		}
		wantRunning := func(after time.Duration, want int32) {
			t.Helper()
			<-time.After(after)
			synctest.Wait()
			if got := c.running.Load(); got != want {
				t.Errorf("%d requests are running, want %d", got, want)
			}
		}
		c.running.Store(1)
		wantRunning(0, 1)
		close(resume)
		wantRunning(0, 2)
		wantRunning(timeSlice, 3)
		isIdle.Store(true)
		wantRunning(timeSlice, 1+2*testBurst)
	})
}

// No thread is ever idle here, as on a node that is behind with reading and refusing requests, or
// that is saturated by background work.
func TestAdmit_PausesWithoutIdleThreadButDoesNotStarve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const requestDuration = 100 * time.Microsecond
		const requests = 300
		c := New(Options{Burst: testBurst, Processors: 1})
		c.hasIdleThread = func() bool { return false }
		c.backloggedUntil.Store(int64(time.Hour))
		start := time.Now()
		for range requests {
			if err := c.waitForProcessor(t.Context()); err != nil {
				t.Fatal(err)
			}
			<-time.After(requestDuration)
		}
		if got, want := time.Since(start), 3*requests*requestDuration; got != want {
			t.Errorf("the requests took %v, want %v, a third of which they run", got, want)
		}
	})
}

// None of the requests ends, like requests that wait for an index or stream their response.
func TestAdmit_WaitingRequestsUseNoCapacityAndNoMemory(t *testing.T) {
	c, d := New(Options{Burst: testBurst}), newDevice()
	allocs := testing.AllocsPerRun(100, func() {
		for range 2 * samplePeriod {
			if err := c.Admit(t.Context(), d); err != nil {
				t.Fatal(err)
			}
		}
	})
	if allocs != 0 {
		t.Errorf("got %v allocations, want 0", allocs)
	}
}

func BenchmarkAdmit(b *testing.B) {
	c, d := New(Options{Burst: testBurst}), newDevice()
	ctx := b.Context()
	b.ReportAllocs()
	for b.Loop() {
		_ = c.Admit(ctx, d)
		c.Done()
	}
}
