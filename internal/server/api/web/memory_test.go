package web_test

import (
	"net/http/httptest"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
)

func TestKeepOnly_LetsLaterReservationsReuseMemory(t *testing.T) {
	t.Parallel()
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 100 << 20}) // One request may have 64 MiB.
	r := newRequest(t, budget, httptest.NewRecorder())
	if err := r.Reserve(40 << 20); err != nil {
		t.Fatal(err)
	}
	r.KeepOnly(20 << 20)
	if err := r.Reserve(40 << 20); err != nil {
		t.Errorf("Reserve failed at 60 MiB: %v", err)
	}
	if err := r.Reserve(10 << 20); !memory.IsRefusal(err) {
		t.Errorf("Reserve returned %v at 70 MiB, want a refusal", err)
	}
}
