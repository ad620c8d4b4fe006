package docapi

import (
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
)

func TestEstimateDistinctCounters_IsSlightlyLowAtMost(t *testing.T) {
	t.Parallel()
	const operations = 100_000
	for _, names := range []int64{1, 2, 5000, operations} {
		c := &database.ChangeCounters{Ops: make([]counter.Op, operations)}
		for i := range c.Ops {
			c.Ops[i].Name = "c" + strconv.FormatInt(int64(i)%names, 10)
		}
		got, want := estimateDistinctCounters([]*database.ChangeCounters{c, {}, c}), 2*names
		if got > want || got*100 < want*93 {
			t.Errorf("the estimate is %d for %d counters", got, want)
		}
	}
}
