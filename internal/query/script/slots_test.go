package script

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// acquireAsync requests a slot in a new goroutine, and returns when that goroutine has finished or
// is blocked. The returned channel receives the result of acquire, so its length is 1 once the run
// has a slot, and 0 while the run is waiting.
func acquireAsync(ctx context.Context, e *Engine, in *Input) chan error {
	result := make(chan error, 1)
	go func() { result <- e.acquire(ctx, in) }()
	synctest.Wait()
	return result
}

// With four slots, a third background run waits until one of the first two ends, however much
// (virtual) time passes. A foreground run does not wait.
func TestBackground_HasHalfOfTheSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, background := New(Options{RuntimesMax: 4}), &Input{Background: true}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		first, second, third := acquireAsync(ctx, e, background), acquireAsync(ctx, e, background), acquireAsync(ctx, e, background)
		<-time.After(time.Hour)
		if len(first) != 1 || len(second) != 1 || len(third) != 0 || len(acquireAsync(ctx, e, &Input{})) != 1 {
			t.Fatalf("the three background runs hold %d, %d and %d slots, and %d are taken; want 1, 1 and 0, with room for a foreground run", len(first), len(second), len(third), len(e.slots))
		}
		e.release(background)
		if err := <-third; err != nil {
			t.Fatal(err)
		}
	})
}

// A background run lets a foreground run that arrived later go first. Once it has waited for
// backgroundYieldMax, it keeps its place in the queue. If it is canceled while waiting, it releases
// its background slot.
func TestBackground_YieldsForLimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, foreground, background := New(Options{RuntimesMax: 1}), &Input{}, &Input{Background: true}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		wantAcquired := func(acquired, waiting chan error) {
			t.Helper()
			synctest.Wait()
			if len(acquired) != 1 || len(waiting) != 0 {
				t.Fatal("want the first run passed to wantAcquired to have the slot, and the second to be waiting")
			}
		}
		acquireAsync(ctx, e, foreground)
		backgroundRun, laterRun := acquireAsync(ctx, e, background), acquireAsync(ctx, e, foreground)
		e.release(foreground)
		wantAcquired(laterRun, backgroundRun)
		e.release(foreground)
		wantAcquired(backgroundRun, nil)
		e.release(background)

		acquireAsync(ctx, e, foreground)
		backgroundRun = acquireAsync(ctx, e, background)
		<-time.After(2 * backgroundYieldMax)
		laterRun = acquireAsync(ctx, e, foreground)
		e.release(foreground)
		wantAcquired(backgroundRun, laterRun)
		e.release(background)

		backgroundRun = acquireAsync(ctx, e, background)
		cancel()
		if err := <-backgroundRun; !errors.Is(err, context.Canceled) || len(e.backgroundSlots) != 0 {
			t.Fatalf("acquire after cancellation = %v, with %d background tokens held; want context.Canceled and 0", err, len(e.backgroundSlots))
		}
	})
}
