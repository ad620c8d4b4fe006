package dump_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestTable_ReservesMemoryOfColumns(t *testing.T) {
	tiertest.Medium(t)
	var nested []string
	for i := range 500 {
		nested = append(nested, fmt.Sprint("c", i, strings.Repeat(".a", 100)))
	}
	long := strings.Repeat("c", 6<<20)
	for name, header := range map[string]string{
		"a long name":                  long,
		"a long name in single quotes": "'" + long + ".'",
		"a long sentence":              long + ". And more",
		"repeated long names":          strings.Repeat(long[:1<<20]+",", 6),
		"nested names":                 strings.Join(nested, ","),
	} {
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

// A file without line breaks is read as a header, and may be as large as a request.
func TestTable_AcceptsHeaderOfLargestRequest(t *testing.T) {
	tiertest.Medium(t)
	const limitBytes = 128 << 20
	account := memory.NewBudget(memory.BudgetOptions{LimitBytes: limitBytes}).Open(memory.Holder{Kind: memory.Request})
	input := backpressure.NewInput(memory.NewContext(t.Context(), account), func() error { return nil })
	defer input.Close()
	header := strings.Repeat("c", limitBytes/8*15/16)
	if _, err := readRest(open(t, strings.NewReader(header), options{Format: dump.CSV, Memory: input})); err != nil {
		t.Error(err)
	}
}

func TestTable_WarnsIfHeaderHidesDelimiter(t *testing.T) {
	tiertest.Medium(t)
	file := strings.Repeat("c", 4<<20) + ";b\n1;2\n"
	for delimiter, wantWarning := range map[byte]bool{0: true, ';': false, ',': false} {
		r := open(t, strings.NewReader(file), options{Format: dump.CSV, Delimiter: delimiter})
		_, err := readRest(r)
		warnings := strings.Join(r.Report().Warnings, "\n")
		if err != nil || strings.Contains(warnings, "set the delimiter") != wantWarning {
			t.Errorf("the delimiter %q gives the error %v and the warnings %q", delimiter, err, warnings)
		}
	}
}

func TestHeaderError_ShortensLongName(t *testing.T) {
	name := strings.Repeat("c", 1000)
	_, err := read(t, name+"[0],"+name+".b\n1,2\n", options{Format: dump.CSV})
	if err == nil || len(err.Error()) > 200 || !strings.Contains(err.Error(), "as an array and as an object") {
		t.Errorf("got the error %v, want a short one with the reason", err)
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
