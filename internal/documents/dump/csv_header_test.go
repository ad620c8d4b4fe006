package dump_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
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

// Garbage counts too, because a few copies of a long name fill a node before the collector frees them.
func TestTable_ReservesCopiesOfLongName(t *testing.T) {
	tiertest.Medium(t)
	const (
		headerBytes = 7 << 20
		// The window doubles up to 8 MiB and is released again. The sample is split once.
		otherBytes = 16<<20 + 4<<20
	)
	long := func(part string) string { return strings.Repeat(part, headerBytes/len(part)) }
	for name, header := range map[string]string{
		"mixed case":         long("aB"),
		"quotes":             `"` + long(`a""`) + `"`,
		"single quotes":      "'" + long("aB") + ".'",
		"apostrophes":        long("a'"),
		"a formula":          "'=" + long("aB"),
		"a sentence":         long("aB") + ". And more",
		"a path":             long("aB") + ".c",
		"too deep a path":    long("a."),
		"backslashes":        long(`a\`),
		"control characters": long("abc\x01"),
	} {
		account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 4 << 30}).Open(memory.Holder{Kind: memory.Request})
		input := backpressure.NewInput(memory.NewContext(t.Context(), account), func() error { return nil })
		r := open(t, strings.NewReader("a,"+header+"\n"), options{Format: dump.CSV, Memory: input})
		var err error
		allocatedBytes := measureAllocatedBytes(func() { _, err = r.Next() })
		if isRead := errors.Is(err, io.EOF); isRead == (name == "too deep a path") {
			t.Errorf("%s: got the error %v", name, err)
		}
		if got := int64(allocatedBytes) - otherBytes; got > account.HeldBytes() {
			t.Errorf("%s: %d MiB are reserved for %d", name, account.HeldBytes()>>20, got>>20)
		}
		input.Close()
	}
}

// The document of a short row repeats the names of the header, so it may be large.
func TestTable_ReservesRowBeforeCopyingLongName(t *testing.T) {
	tiertest.Medium(t)
	const headerBytes = 7 << 20
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 256 << 20})
	account := budget.Open(memory.Holder{Kind: memory.Request})
	errMustWait := errors.New("the import must wait for memory")
	input := backpressure.NewInput(memory.NewContext(t.Context(), account), func() error { return errMustWait })
	defer input.Close()
	r := open(t, strings.NewReader("a,"+strings.Repeat("b", headerBytes)+"\n1,2\n3,4\n5,6\n"), options{Format: dump.CSV, Memory: input})
	var err error
	next := func() {
		_, err = r.Next()
		input.DiscardItem()
	}
	next()
	if got := measureAllocatedBytes(next); err != nil || got > headerBytes*5/2 {
		t.Errorf("a row allocates %d MiB with the error %v, want only its text and its document", got>>20, err)
	}

	other := budget.Open(memory.Holder{Kind: memory.Request})
	defer other.Close()
	other.ForceGrow(256 << 20)
	if got := measureAllocatedBytes(next); !errors.Is(err, errMustWait) || got > headerBytes/2 {
		t.Errorf("without free memory, a row allocates %d MiB with the error %v", got>>20, err)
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

// A failed import keeps its error long after it has released its memory.
func TestHeaderError_DoesNotKeepLongName(t *testing.T) {
	name := strings.Repeat("c", 8<<10)
	for _, header := range []string{strings.Repeat("c.", 4<<10), name + "[0]," + name + ".b", "@metadata." + name + ",@metadata." + name} {
		_, err := read(t, header+"\n1,2\n", options{Format: dump.CSV})
		if e, ok := errors.AsType[*dump.HeaderError](err); !ok || len(e.Column) > 2<<10 {
			t.Errorf("%.20s: got the error %v, want a HeaderError with a shortened name", header, err)
		}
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

// The command line and the Studio pass the Header of a report back as an option.
func TestTable_ReportsLongHeadersAsValidOptions(t *testing.T) {
	name := strings.Repeat("c", 1<<10)
	file := name + "," + name + "a," + name + "b\n1,2,3\n"
	r := open(t, strings.NewReader(file), options{Format: dump.CSV})
	_, err := readRest(r)
	check(t, err)
	for i, want := range []string{name, "#2", "#3"} {
		header := r.Report().Columns[i].Header
		if header != want {
			t.Errorf("column %d has the header %q, want %q", i+1, header, want)
		}
		retyped := open(t, strings.NewReader(file), options{Format: dump.CSV, Columns: []dump.ColumnOption{{Header: header, Type: dump.Text}}})
		if _, err := readRest(retyped); err != nil || retyped.Report().Columns[i].Type != dump.Text {
			t.Errorf("the option for column %d has no effect, with the error %v", i+1, err)
		}
	}
}

func TestTable_WarnsOfColumnsNestedInID(t *testing.T) {
	for header, wantWarning := range map[string]bool{
		"@metadata.@id.x": true, "@metadata.@collection.x": true,
		"@metadata.@id": false, "@metadata.@identity.x": false,
	} {
		r := open(t, strings.NewReader("a,"+header+"\nb,c\n"), options{Format: dump.CSV})
		_, err := readRest(r)
		warnings := strings.Join(r.Report().Warnings, "\n")
		if err != nil || strings.Contains(warnings, "cannot have nested fields") != wantWarning {
			t.Errorf("%s gives the error %v and the warnings %q", header, err, warnings)
		}
		if leftOut := r.Report().LeftOut; (len(leftOut) > 0) != wantWarning {
			t.Errorf("%s leaves out %q", header, leftOut)
		}
	}
}

func TestCSV_ExportsOfUnusualDocumentsRoundTrip(t *testing.T) {
	const metadata = `{"@metadata":{"@id":"d","@collection":"C"},`
	for name, doc := range map[string]string{
		"the greatest depth":            metadata + strings.Repeat(`"a":{`, jsondoc.DepthMax-1) + `"a":1` + strings.Repeat("}", jsondoc.DepthMax),
		"a control character in a name": metadata + `"a\u0001b":1}`,
		"control characters in a value": metadata + `"a":"` + strings.Repeat(`\u0001`, 100) + `"}`,
	} {
		var columns dump.Columns
		check(t, columns.AddFields(parse(t, doc)))
		for _, delimiter := range []byte(",;\t|") {
			file := writeWithColumns(t, delimiter, columns.Names(), doc)
			r, err := dump.Open(bytes.NewReader(file), options{})
			if err != nil {
				t.Errorf("%s, delimiter %q: %v", name, delimiter, err)
				continue
			}
			if item, err := r.Next(); err != nil || string(item.Doc.Text()) != doc {
				t.Errorf("%s, delimiter %q: got %+v with the error %v", name, delimiter, item, err)
			}
			check(t, r.Close())
		}
	}
}
