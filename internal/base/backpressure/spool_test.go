package backpressure_test

import (
	"fmt"
	"io"
	"testing"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestSpool_KeepsOrderWithAndWithoutFile(t *testing.T) {
	check := func(dir *spill.Dir, wantHeldBytes int64) {
		t.Helper()
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 16 * 8, Spill: dir})
		account := budget.Open(memory.Holder{Kind: memory.Transfer})
		s := backpressure.NewSpool(account)
		fmt.Fprint(s, "fits ")
		s.Adopt([]byte("exceeds "))
		fmt.Fprint(s, "end")
		got, err := io.ReadAll(s.Reader())
		if string(got) != "fits exceeds end" || err != nil || s.Size() != 16 || account.HeldBytes() != wantHeldBytes {
			t.Errorf("got %q, %v, size %d, held %d, want held %d", got, err, s.Size(), account.HeldBytes(), wantHeldBytes)
		}
		s.Reset()
		if account.HeldBytes() != 0 || budget.Stats().SpilledBytes != 0 {
			t.Errorf("Reset has left %+v", budget.Stats())
		}
	}
	check(spill.NewDir(memfs.New(), "tmp"), 0)
	check(nil, 16)
}
