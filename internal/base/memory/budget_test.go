package memory_test

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

const oneMiB = 1 << 20

// newBudget returns a budget whose work pool has 40 MiB, and whose largest account has 64.
func newBudget() *memory.Budget {
	return memory.NewBudget(memory.BudgetOptions{LimitBytes: 100 * oneMiB})
}

func hold(t *testing.T, b *memory.Budget, kind memory.Kind, mebibytes int64) *memory.Account {
	t.Helper()
	a := b.Open(memory.Holder{Kind: kind})
	t.Cleanup(a.Close)
	if err := a.Grow(t.Context(), mebibytes*oneMiB); err != nil {
		t.Fatal(err)
	}
	return a
}

// startGrow returns once Grow has returned or is blocked.
func startGrow(ctx context.Context, a *memory.Account, mebibytes int64) <-chan error {
	result := make(chan error, 1)
	go func() { result <- a.Grow(ctx, mebibytes*oneMiB) }()
	synctest.Wait()
	return result
}

func TestGrow_RefusesWhatCanNeverFit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		a := hold(t, b, memory.Request, 64)
		for _, n := range []int64{1, math.MaxInt64} {
			if err := a.Grow(t.Context(), n); fault.Of(err) != fault.TooLarge {
				t.Errorf("Grow(%d) = %v, want a LimitError", n, err)
			}
		}
	})
}

func TestGrow_RefusesRequestAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		hold(t, b, memory.Job, 30)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := hold(t, b, memory.Request, 0).Grow(ctx, 30*oneMiB); !memory.IsBusy(err) {
			t.Errorf("got %v, want a BusyError", err)
		}
	})
}

func TestGrow_WaitsAccordingToKind(t *testing.T) {
	f := func(kind memory.Kind, mebibytes int64, wantWait time.Duration, isWanted func(error) bool) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			b := newBudget()
			hold(t, b, memory.Job, 20)
			hold(t, b, memory.Job, 20)
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			start := time.Now()
			err := hold(t, b, kind, 0).Grow(ctx, mebibytes*oneMiB)
			if got := time.Since(start); got != wantWait || !isWanted(err) {
				t.Errorf("%v of %d MiB: got %v after %v, want a wait of %v", kind, mebibytes, err, got, wantWait)
			}
		})
	}
	isNil := func(err error) bool { return err == nil }
	f(memory.Request, 1, 0, isNil)
	f(memory.Request, 2, 30*time.Second, memory.IsBusy)
	f(memory.Job, 2, time.Hour, func(err error) bool { return errors.Is(err, context.DeadlineExceeded) })
	f(memory.Replication, 6, 0, isNil)
	f(memory.Replication, 200, 10*time.Second, isNil)
	f(memory.Cache, 6, 0, isNil)
}

func TestGrow_RefusesYoungerHolderOfDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		older, younger := hold(t, b, memory.Job, 15), hold(t, b, memory.Job, 15)
		youngerResult := startGrow(t.Context(), younger, 25)
		olderResult := startGrow(t.Context(), older, 25)
		if err := <-youngerResult; !memory.IsBusy(err) {
			t.Fatalf("the younger holder got %v, want a BusyError", err)
		}
		younger.Close()
		if err := <-olderResult; err != nil {
			t.Error(err)
		}
	})
}

func TestGrow_DefersToEarlierWaiterOnlyForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		hold(t, b, memory.Job, 20)
		startGrow(t.Context(), hold(t, b, memory.Job, 0), 30)
		start := time.Now()
		hold(t, b, memory.Request, 5)
		if got := time.Since(start); got != 2*time.Second {
			t.Errorf("waited for %v, want 2s", got)
		}
	})
}

// Jobs have no timeout, so synctest fails this test if any of them wait for each other.
func TestGrow_RandomJobsCompleteWithinTheLimit(t *testing.T) {
	for seed := range uint64(400) {
		synctest.Test(t, func(t *testing.T) {
			b := newBudget()
			var allocated atomic.Int64
			attempt := func(random *rand.Rand) bool {
				a := b.Open(memory.Holder{Kind: memory.Job})
				defer a.Close()
				r := a.NewReservation()
				defer func() { allocated.Add(-r.Bytes()) }()
				for range 4 {
					n := random.Int64N(int64(8+seed%6) * oneMiB)
					if r.Grow(t.Context(), n) != nil {
						return false
					}
					if got := allocated.Add(n); got > 58*oneMiB { // the ceiling, and the reserve for small accounts
						t.Errorf("seed %d: the jobs hold %d bytes", seed, got)
					}
					<-time.After(time.Duration(random.IntN(1000)) * time.Millisecond)
				}
				return true
			}
			start := time.Now()
			var jobs sync.WaitGroup
			for job := range uint64(12) {
				jobs.Go(func() {
					for !attempt(rand.New(rand.NewPCG(seed, job))) {
						if time.Since(start) > 10*time.Minute {
							t.Errorf("seed %d: job %d is refused again and again: %v", seed, job, b.Stats().Holders)
							return
						}
						<-time.After(time.Millisecond)
					}
				})
			}
			jobs.Wait()
			if got := b.Stats().Holders; len(got) > 0 {
				t.Errorf("seed %d: %v remain", seed, got)
			}
		})
	}
}

func TestGrow_BreaksDeadlockWhileAnotherHolderCanContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		older, younger := hold(t, b, memory.Job, 15), hold(t, b, memory.Job, 15)
		startGrow(t.Context(), older, 25)
		startGrow(t.Context(), hold(t, b, memory.Job, 1), 2)
		start := time.Now()
		if err := younger.Grow(t.Context(), 25*oneMiB); !memory.IsBusy(err) || time.Since(start) > 0 {
			t.Errorf("got %v after %v, want a BusyError at once", err, time.Since(start))
		}
	})
}

func TestGrow_LetsOneHolderOfDeadlockExceedThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		accounts := []*memory.Account{hold(t, b, memory.Job, 10), hold(t, b, memory.Job, 15), hold(t, b, memory.Job, 15)}
		var results []<-chan error
		for _, a := range accounts {
			results = append(results, startGrow(t.Context(), a, 7))
		}
		hold(t, b, memory.Request, 1).Close()
		if got := b.Stats().Waiting; got != 2 {
			t.Errorf("%d accounts wait, want 2", got)
		}
		for i, a := range accounts {
			if err := <-results[i]; err != nil {
				t.Errorf("account %d: %v", i, err)
			}
			a.Close()
		}
	})
}

func TestIsContended_ReportsSingleAccountAboveItsPool(t *testing.T) {
	a := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20}).Open(memory.Holder{Kind: memory.Storage})
	defer a.Close()
	if a.ForceGrow(a.BytesMax()); a.IsContended() {
		t.Error("a full pool is contended")
	}
	if a.ForceGrow(1); !a.IsContended() {
		t.Error("an overdrawn pool is not contended")
	}
}
