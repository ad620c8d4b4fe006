package dump_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestTable_ReservesMemoryOfColumns(t *testing.T) {
	var nested []string
	for i := range 500 {
		nested = append(nested, fmt.Sprint("c", i, strings.Repeat(".a", 100)))
	}
	for name, header := range map[string]string{"a long name": strings.Repeat("c", 6<<20), "nested names": strings.Join(nested, ",")} {
		account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 4 << 30}).Open(memory.Holder{Kind: memory.Request})
		input := backpressure.NewInput(memory.NewContext(t.Context(), account), func() error { return nil })
		r := open(t, strings.NewReader(header+"\n"), options{Format: dump.CSV, Memory: input})
		var err error
		liveBytes := measureLiveBytes(func() { _, err = readRest(r) })
		input.DiscardItem()
		if err != nil || account.HeldBytes() < liveBytes {
			t.Errorf("%s: %d bytes are reserved for %d, with the error %v", name, account.HeldBytes(), liveBytes, err)
		}
		if n := len(r.Report().Columns[0].Name); n > 2<<10 {
			t.Errorf("%s: the report keeps a name of %d bytes", name, n)
		}
		input.Close()
	}
}

// measureLiveBytes returns by how much fn grows the live heap.
func measureLiveBytes(fn func()) int64 {
	read := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := read()
	fn()
	return read() - before
}
