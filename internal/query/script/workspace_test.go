package script_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/script"
)

func TestWorkspace_NeedsHeadroomForUnusedReservation(t *testing.T) {
	headroom := int64(150 << 20)
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20, Headroom: func(int64) int64 { return headroom }})
	w := script.NewWorkspace(budget.Open(memory.Holder{}))
	defer w.Release()
	if err := w.UseBriefly(140 << 20); err != nil {
		t.Fatal(err)
	}
	// The reservation grows by only 140 MiB, but the work allocates all 280.
	if err := w.UseBriefly(280 << 20); !memory.IsBusy(err) || !w.IsShort() {
		t.Fatalf("got %v, want a BusyError and a workspace that is short of memory", err)
	}
	headroom = 300 << 20
	if err := w.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := w.UseBriefly(280 << 20); err != nil {
		t.Errorf("after the wait: %v", err)
	}
}
