package spool_test

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestSorter_SortsStably(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		count, limit, valueBytes         int
		lacksDisk, isPoolFull, wantSpill bool
	}{
		"empty":              {},
		"small":              {count: 100},
		"small with a limit": {count: 100, limit: 3},
		"top":                {count: 20_000, limit: 50},
		"runs":               {count: 1500, valueBytes: 4000, wantSpill: true},
		"runs with a limit":  {count: 1500, limit: 400, valueBytes: 4000, wantSpill: true},
		"large records":      {count: 20, valueBytes: 100_000, isPoolFull: true, wantSpill: true},
		"full pool":          {count: 2000, valueBytes: 1000, isPoolFull: true, wantSpill: true},
		"no disk":            {count: 500, valueBytes: 4000, lacksDisk: true},
	} {
		t.Run(name, func(t *testing.T) {
			options := memory.BudgetOptions{LimitBytes: 128 << 20}
			if !c.lacksDisk {
				options.Spill = spill.NewDir(memfs.New(memfs.WithoutCrashTracking()), "tmp")
			}
			budget := memory.NewBudget(options)
			if c.isPoolFull {
				for range 2 {
					budget.Open(memory.Holder{}).ForceGrow(budget.Stats().LimitBytes[memory.Request] / 2)
				}
			}
			account := budget.Open(memory.Holder{})
			ctx := memory.NewContext(t.Context(), account)
			random := rand.New(rand.NewPCG(1, 2))
			sorter := spool.Sorter{Limit: c.limit}
			var want []spool.Record
			for i := range c.count {
				key := strconv.AppendInt([]byte("prefix-"), random.Int64N(300), 10)
				want = append(want, spool.Record{Key: key, Value: strconv.AppendInt(make([]byte, c.valueBytes), int64(i), 10)})
				if err := sorter.Add(ctx, key, want[i].Value); err != nil {
					t.Fatal(err)
				}
			}
			slices.SortStableFunc(want, func(a, b spool.Record) int { return bytes.Compare(a.Key, b.Key) })
			for range 2 {
				n := 0
				for got, err := range sorter.Sorted(ctx) {
					if err != nil || !bytes.Equal(got.Key, want[n].Key) || !bytes.Equal(got.Value, want[n].Value) {
						t.Fatalf("record %d has key %s and error %v, want key %s with its value", n, got.Key, err, want[n].Key)
					}
					n++
				}
				if least := cmp.Or(c.limit, c.count); n < least {
					t.Errorf("got %d records, want at least %d", n, least)
				}
			}
			if got := budget.Stats().SpilledBytes > 0; got != c.wantSpill {
				t.Errorf("spilled = %t, want %t", got, c.wantSpill)
			}
			sorter.Close()
			if left := account.HeldBytes() + budget.Stats().SpilledBytes; left != 0 {
				t.Errorf("%d bytes are left after Close", left)
			}
		})
	}
}
