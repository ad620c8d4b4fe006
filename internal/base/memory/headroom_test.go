package memory_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
)

func TestGrow_RespectsMemoryThatNoAccountHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		headroom := int64(10 << 20)
		b := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20, Reclaim: func() {
			if headroom = 50 << 20; time.Since(start) > time.Hour {
				headroom = 200 << 20
			}
		}, Headroom: func(int64) int64 { return headroom }})
		request := b.Open(memory.Holder{Kind: memory.Request})
		if err := request.TryGrow(40 << 20); !memory.IsBusy(err) {
			t.Errorf("TryGrow beyond the headroom: got %v, want a BusyError", err)
		}
		if err := request.Grow(t.Context(), 100<<20); !memory.IsBusy(err) || request.HeldBytes() != 0 {
			t.Errorf("Grow beyond the headroom: got %v and %d bytes, want a BusyError and none", err, request.HeldBytes())
		}
		if err := request.Grow(t.Context(), 40<<20); err != nil {
			t.Errorf("Grow within the reclaimed memory: %v", err)
		}
		if err := b.Open(memory.Holder{Kind: memory.Replication}).Grow(t.Context(), 60<<20); err != nil {
			t.Errorf("replication was refused: %v", err)
		}
		err := b.Open(memory.Holder{Kind: memory.Job}).Grow(t.Context(), 100<<20)
		if waited := time.Since(start); err != nil || waited < time.Hour {
			t.Errorf("a job got %v after %v, want it to wait for an hour", err, waited)
		}
	})
}

func TestGrow_RefusesRequestWhoseDeadlineEndsItsWaitForHeadroom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20, Headroom: func(int64) int64 { return 0 }})
		grow := func(kind memory.Kind) error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			return b.Open(memory.Holder{Kind: kind}).Grow(ctx, 100<<20)
		}
		if err := grow(memory.Request); !memory.IsBusy(err) {
			t.Errorf("a request got %v, want a BusyError", err)
		}
		if err := grow(memory.Job); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a job got %v, want the error of its context", err)
		}
	})
}

func TestCheckHeadroom_CountsUnusedReservation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20, Headroom: func(int64) int64 { return 150 << 20 }})
		request := b.Open(memory.Holder{Kind: memory.Request})
		for range 2 {
			if err := request.Grow(t.Context(), 100<<20); err != nil {
				t.Fatal(err)
			}
		}
		if err := request.CheckHeadroom(t.Context(), 150<<20); err != nil {
			t.Errorf("CheckHeadroom within the headroom: %v", err)
		}
		if err := request.CheckHeadroom(t.Context(), 200<<20); !memory.IsBusy(err) || b.Stats().Refusals != 1 {
			t.Errorf("got %v and %d refusals, want a BusyError and 1", err, b.Stats().Refusals)
		}
	})
}
