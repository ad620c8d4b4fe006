package script

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// acquireAsync requests a slot in a new goroutine. The returned channel receives the result of
// acquire.
func waiter(ctx context.Context, e *Engine, in *Input) chan error {
	got := make(chan error, 1)
	go func() { got <- e.acquire(ctx, in) }()
	synctest.Wait()
	return got
}

func TestBackground_HasHalfOfTheSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, back := New(Options{RuntimesMax: 4}), &Input{Background: true}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		first, second, third := waiter(ctx, e, back), waiter(ctx, e, back), waiter(ctx, e, back)
		<-time.After(time.Hour)
		if len(first) != 1 || len(second) != 1 || len(third) != 0 || len(waiter(ctx, e, &Input{})) != 1 {
			t.Fatalf("%d, %d and %d background runs have slots; %d are taken", len(first), len(second), len(third), len(e.slots))
		}
		e.release(back)
		if err := <-third; err != nil {
			t.Fatal(err)
		}
	})
}

func TestBackground_LetsOthersGoFirstForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, front, back := New(Options{RuntimesMax: 1}), &Input{}, &Input{Background: true}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		next := func(first, second chan error) {
			t.Helper()
			synctest.Wait()
			if len(first) != 1 || len(second) != 0 {
				t.Fatal("the wrong run has the slot")
			}
		}
		waiter(ctx, e, front)
		behind, later := waiter(ctx, e, back), waiter(ctx, e, front)
		e.release(front)
		next(later, behind)
		e.release(front)
		next(behind, nil)
		e.release(back)

		waiter(ctx, e, front)
		behind = waiter(ctx, e, back)
		<-time.After(2 * backgroundPatience)
		later = waiter(ctx, e, front)
		e.release(front)
		next(behind, later)
		e.release(back)

		behind = waiter(ctx, e, back)
		cancel()
		if err := <-behind; !errors.Is(err, context.Canceled) || len(e.background) != 0 {
			t.Fatalf("%v, with %d background runs counted", err, len(e.background))
		}
	})
}
