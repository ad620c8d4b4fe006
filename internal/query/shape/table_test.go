package shape_test

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/shape"
)

// fixture is a table with a manual clock.
type fixture struct {
	*shape.Table
	now time.Time
}

func newFixture() *fixture {
	f := &fixture{now: time.Unix(1e9, 0)}
	f.Table = shape.NewTable(shape.Options{Database: "db", Now: func() time.Time { return f.now }, SlowAfter: time.Second})
	return f
}

func mustParse(text string) *rql.Query {
	q, err := rql.Parse(text)
	if err != nil {
		panic(err)
	}
	return q
}

func (f *fixture) run(text string, x shape.Execution) {
	x.Query = mustParse(text)
	x.Shape = f.Find(shape.Query, text, x.Query)
	x.StartedAt = f.now
	f.Record(&x)
}

func TestTable_ComputesPercentiles(t *testing.T) {
	f := newFixture()
	for i := 1; i <= 200; i++ {
		f.run(fmt.Sprint("from A where B = ", i), shape.Execution{Duration: time.Duration(i) * time.Millisecond})
	}
	f.run("from A where B = $b", shape.Execution{Duration: time.Minute})
	s := f.List()[0]
	within := func(got, exact time.Duration) bool { return got >= exact && got <= exact*119/100 }
	if s.Calls != 201 || !within(s.P50, 101*time.Millisecond) || !within(s.P99, 199*time.Millisecond) || s.Max != time.Minute {
		t.Errorf("statistics = %+v, want 201 calls, p50 101ms, p99 199ms and a maximum of 1m", s)
	}
	if want := shape.New("elsewhere", shape.Query, mustParse("from A where B = 'x'")).ID; s.Shape.ID != want {
		t.Errorf("ID = %s, want %s as in any other database", s.Shape.ID, want)
	}
}

func TestTable_FoldsCheapestShapesAndKeepsSums(t *testing.T) {
	f := newFixture()
	f.run("from Expensive", shape.Execution{Duration: time.Minute})
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			for i := range 2000 {
				f.run(fmt.Sprint("from C", i), shape.Execution{
					Duration: time.Millisecond, Err: errors.New("failed"), Stale: true, StaleWait: time.Second,
					Results: 2, Scanned: 3, Skipped: 4,
				})
			}
		})
	}
	wg.Wait()
	list := f.List()
	if len(list) > shape.ShapesMax+1 || list[0].Shape.Text != "from Expensive" || list[1].Shape.ID != "other" {
		t.Fatalf("%d shapes, first %v and %v; want the expensive query and other", len(list), list[0].Shape, list[1].Shape)
	}
	n := list[1].Calls
	want := shape.Counters{Calls: n, Errors: n, Results: 2 * n, Scanned: 3 * n, Skipped: 4 * n, StaleCalls: n, Waits: n}
	if list[1].Counters != want {
		t.Errorf("other = %+v, want %+v", list[1].Counters, want)
	}
	var calls int64
	var seconds float64
	for _, s := range list {
		calls += s.Calls
		seconds += s.TotalSeconds
	}
	totalCalls, totalSeconds := f.Totals()
	if calls != 6001 || totalCalls != 6001 || math.Abs(seconds-66)+math.Abs(totalSeconds-66) > 1e-6 {
		t.Errorf("sums = %d, %v; totals = %d, %v; want 6001 calls and 66 s", calls, seconds, totalCalls, totalSeconds)
	}
}

func TestTable_BoundsMemory(t *testing.T) {
	heapBytes := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	check := func(count int, format string, bytesMax int) {
		t.Helper()
		before := heapBytes()
		f := newFixture()
		for i := range count {
			f.run(fmt.Sprintf(format, i), shape.Execution{Duration: time.Second})
		}
		if got := heapBytes() - before; got > bytesMax {
			t.Errorf("%d texts like %.20q take %d bytes, want at most %d", count, format, got, bytesMax)
		}
		for _, s := range f.List() {
			if len(s.Shape.Text) > shape.TextBytesMax || !utf8.ValidString(s.Shape.Text) {
				t.Fatalf("text %q is too long or not UTF-8", s.Shape.Text)
			}
		}
	}
	check(30_000, "from A where B = %d", 400<<10)
	check(2500, "from A where '"+strings.Repeat("é", 2000)+"%d' = 1", 3500<<10)
}

func TestTable_KeepsLatestSlowQueries(t *testing.T) {
	f := newFixture()
	for i := range 300 {
		f.run("from A", shape.Execution{Duration: time.Second, TraceID: fmt.Sprint(i)})
		f.run("from A", shape.Execution{Duration: time.Second - 1})
	}
	log := f.SlowQueries()
	if len(log) != 256 || log[0].TraceID != "299" || log[255].TraceID != "44" {
		t.Errorf("%d entries, from %+v to %+v; want traces 299 to 44", len(log), log[0], log[len(log)-1])
	}
}

func TestTable_MarksChanges(t *testing.T) {
	f := newFixture()
	step := func(index string, ms time.Duration, want shape.MarkKind) {
		t.Helper()
		for range 61 {
			f.now = f.now.Add(time.Second)
			f.run("from A where B = 1", shape.Execution{Index: index, Duration: ms * time.Millisecond})
		}
		var got shape.MarkKind
		for _, m := range f.List()[0].Marks {
			got += m.Kind
		}
		if got != want {
			t.Errorf("marks = %q, want %q", got, want)
		}
	}
	step("I", 10, "")
	step("", 10, "")
	step("I", 15, "")
	for range 6 {
		step("I", 20, shape.Slower)
	}
	step("J", 10, shape.IndexChanged)
	f.now = f.now.Add(24 * time.Hour)
	step("J", 10, "")
}

func TestAdvice_MovesOnlyIndexableConditions(t *testing.T) {
	check := func(text string, scanned int64, want string) {
		t.Helper()
		f := newFixture()
		f.run(text, shape.Execution{Scanned: scanned, PageMatches: 2})
		got := ""
		for _, a := range f.List()[0].Advice {
			got += a.Query
		}
		if got != want {
			t.Errorf("advice for %s = %q, want %q", text, got, want)
		}
	}
	check("from A filter B = 1", 200, "")
	check("from A filter B = 1 filter_limit 900", 201, "from A where B = ?")
	check("from A where B = 1 or C = 2 filter D > 1", 201, "from A where (B = ? or C = ?) and D > ?")
	check("from A as a load a.B as b filter a.C = 1 and b.C = 1", 201, "from A as a where a.C = ? load a.B as b filter b.C = ?")
	check("declare function f(a) { return true } from A as a filter f(a) or a.B = 1", 201, "")
	check("from A filter B = 1 select count()", 201, "")
}

// repeatedQuery returns a function that does the table's work for a query that it has seen before.
func repeatedQuery() func() {
	const text = "from Orders where Company = $company limit 25"
	f := newFixture()
	x := shape.Execution{Query: mustParse(text), StartedAt: f.now, Duration: time.Millisecond, Index: "Auto/Orders/ByCompany"}
	return func() {
		x.Shape = f.Find(shape.Query, text, x.Query)
		f.Record(&x)
	}
}

func TestTable_RepeatedQueryDoesNotAllocate(t *testing.T) {
	if got := testing.AllocsPerRun(100, repeatedQuery()); got != 0 {
		t.Errorf("allocations = %v, want 0", got)
	}
}

func BenchmarkTable_RepeatedQuery(b *testing.B) {
	run := repeatedQuery()
	b.ReportAllocs()
	for b.Loop() {
		run()
	}
}

func TestTable_DoesNotReportIndexBuildAsSlow(t *testing.T) {
	var reported []string
	table := shape.NewTable(shape.Options{
		Now: time.Now, SlowAfter: time.Second,
		OnSlow: func(q shape.SlowQuery) { reported = append(reported, q.TraceID) },
	})
	table.Record(&shape.Execution{TraceID: "build", Duration: time.Minute, IndexTime: time.Minute})
	table.Record(&shape.Execution{TraceID: "stale", Duration: time.Minute, IndexTime: time.Minute, StaleWait: time.Minute})
	if logged := len(table.SlowQueries()); fmt.Sprint(reported) != "[stale]" || logged != 2 {
		t.Errorf("reported %v and logged %d, want [stale] and 2", reported, logged)
	}
}
