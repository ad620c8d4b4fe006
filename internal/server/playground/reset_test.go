package playground

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/config"
)

func TestRun_RefusesWorkThatWaitsForMemoryAtTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Playground{limits: config.Playground{QueryTimeMax: 5 * time.Second}, period: newPeriod()}
		close(p.period.ready)
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20})
		const n = 1 << 20
		for budget.Open(memory.Holder{Kind: memory.Request}).TryGrow(n) == nil {
		}
		err := p.Run(t.Context(), RunOptions{}, func(ctx context.Context) error {
			return budget.Open(memory.Holder{Kind: memory.Request}).Grow(ctx, 4*n)
		})
		if !memory.IsBusy(err) {
			t.Errorf("got %v, want a BusyError", err)
		}
	})
}
