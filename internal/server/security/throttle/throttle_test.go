package throttle

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func (t *Throttle) recordFailures(n int, source, name string) {
	for range n {
		t.RecordFailure(source, name)
	}
}

// wantDelay checks how long Wait takes, in the virtual time of synctest.
func wantDelay(t *testing.T, th *Throttle, source, name string, want time.Duration) {
	t.Helper()
	start := time.Now()
	if err := th.Wait(t.Context(), source, name); err != nil || time.Since(start) != want {
		t.Errorf("%s as %q: waited %v (%v), want %v", source, name, time.Since(start), err, want)
	}
}

func TestThrottle_DoublesDelayAndExpiresFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var th Throttle
		for _, ms := range []time.Duration{0, 0, 0, 0, 0, 100, 200, 400, 800, 1600, 3200, 5000, 5000} {
			wantDelay(t, &th, "192.0.2.1:1", "", ms*time.Millisecond)
			th.RecordFailure("192.0.2.1:2", "")
		}
		th.recordFailures(100, "192.0.2.1", "")
		wantDelay(t, &th, "192.0.2.1", "", delayMax)
		wantDelay(t, &th, "192.0.2.2", "", 0)
		<-time.After(failureTTL)
		th.RecordFailure("192.0.2.1", "")
		wantDelay(t, &th, "192.0.2.1", "", 0)
	})
}

func TestThrottle_CountsSourcesAndNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var th Throttle
		th.RecordSuccess("192.0.2.9:1", "ann")
		th.recordFailures(5, "192.0.2.1:1", "ann")
		th.recordFailures(5, "[2001:db8::1%eth0]:1", "bob")
		th.RecordSuccess("192.0.2.1:1", "eve")
		// a success does not reset the source's own failures
		wantDelay(t, &th, "[::ffff:192.0.2.1]:7", "eve", delayMin)
		// A name's failures delay a new source, but not one that has logged in with that name.
		wantDelay(t, &th, "192.0.2.2:1", "ann", delayMin)
		wantDelay(t, &th, "192.0.2.9:2", "ann", 0)
		wantDelay(t, &th, "192.0.2.9:2", "bob", delayMin) // the exemption does not cover other names
		// IPv6 addresses share their failures only within a /64 prefix.
		wantDelay(t, &th, "2001:db8::ffff", "", delayMin)
		wantDelay(t, &th, "2001:db8:0:1::1", "", 0)
	})
}

// The name "ann" has enough failures to delay every attempt. fillSlots starts n attempts that wait,
// and checks that a further one from rejectedSource is refused. Its first call reaches the limit
// per source, and its second the total limit. An attempt that needs no delay still passes, and
// canceled attempts free their slots.
func TestThrottle_LimitsWaitingAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var th Throttle
		th.recordFailures(5, "first", "ann")
		ctx, cancel := context.WithCancel(t.Context())
		fillSlots := func(n int, source func(int) string, rejectedSource string) {
			for i := range n {
				go func() {
					if err := th.Wait(ctx, source(i), "ann"); !errors.Is(err, context.Canceled) {
						t.Errorf("Wait = %v for a waiting attempt, want context.Canceled", err)
					}
				}()
			}
			synctest.Wait()
			if _, busy := errors.AsType[*BusyError](th.Wait(ctx, rejectedSource, "ann")); !busy {
				t.Errorf("source %s got a waiting slot, want a BusyError", rejectedSource)
			}
		}
		fillSlots(waitingPerSourceMax, func(int) string { return "first" }, "first")
		fillSlots(waitingMax-waitingPerSourceMax, func(i int) string { return fmt.Sprint(i) }, "last")
		wantDelay(t, &th, "last", "bob", 0)
		cancel()
		synctest.Wait()
		wantDelay(t, &th, "first", "ann", delayMin)
		if len(th.waitingBySource) > 0 {
			t.Errorf("%d sources still hold waiting slots", len(th.waitingBySource))
		}
	})
}

func TestThrottle_BoundsItsMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var th Throttle
		for i := range entriesMax + 100 {
			th.RecordFailure(fmt.Sprint(i), fmt.Sprint(i))
			th.RecordSuccess(fmt.Sprint(i), "")
		}
		th.recordFailures(5, "new", "")
		wantDelay(t, &th, "new", "", delayMin)
		if got := max(len(th.failuresBySource), len(th.failuresByName), len(th.successes)); got != entriesMax {
			t.Errorf("the largest table has %d entries, want entriesMax", got)
		}
	})
}
