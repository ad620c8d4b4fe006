package script_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/script"
)

// The script frees the string within one step, so only the allocator can see it.
func TestWorkspace_WaitsBeforeLargeAllocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEngine(t, 1)
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 100 << 20})
		other := budget.Open(memory.Holder{})
		other.ForceGrow(35 << 20)
		time.AfterFunc(10*time.Second, other.Close)

		w := script.NewWorkspace(budget.Open(memory.Holder{}))
		start := time.Now()
		err := w.Retry(t.Context(), func() error {
			_, err := runPatch(t, e, "try { 'a'.repeat(10e6).length } catch {}", script.Input{Workspace: &w})
			return err
		})
		if got := time.Since(start); err != nil || got != 10*time.Second {
			t.Errorf("got %v after %v, want success after 10s", err, got)
		}
	})
}
