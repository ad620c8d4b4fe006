package workload

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// memoryDatabase is a fake database that tracks the numbers of the stored orders. It fails the test
// if a workload makes an invalid request.
type memoryDatabase struct {
	t         *testing.T
	mu        sync.Mutex // guards orders
	orders    map[uint64]bool
	openConns atomic.Int64 // number of open connections
	closed    bool
}

func (d *memoryDatabase) Connect() (Conn, error) {
	d.openConns.Add(1)
	return &memoryConn{db: d, known: map[uint64]bool{}}, nil
}

func (d *memoryDatabase) Close() error {
	d.closed = true
	return nil
}

func (d *memoryDatabase) StartupTime() time.Duration { return time.Millisecond }

func (d *memoryDatabase) Memory() (int64, bool) { return 1e6, true }

func (d *memoryDatabase) DiskUsage() (int64, error) { return 1e6, nil }

func (d *memoryDatabase) Restart() (time.Duration, error) { return time.Millisecond, nil }

func (d *memoryDatabase) CreateIndex(string) error { return nil }

func (d *memoryDatabase) DefineIndex(string) error { return nil }

func (d *memoryDatabase) DefineScriptedIndex(Language, string) error { return nil }

func (d *memoryDatabase) BuildIndex(string) (func() error, error) {
	return func() error { return nil }, nil
}

func (d *memoryDatabase) PatchAll() error { return nil }

func (d *memoryDatabase) EnableRevisions() error { return nil }

func (d *memoryDatabase) WaitForIndexes() error { return nil }

// memoryConn is a connection to a memoryDatabase. Its reads and patches only check that the orders
// exist (see Patch), and its other writes only record new order numbers (see Load).
type memoryConn struct {
	db    *memoryDatabase
	known map[uint64]bool
}

func (c *memoryConn) Close() { c.db.openConns.Add(-1) }

func (c *memoryConn) Get(order uint64) error { return c.Patch([]uint64{order}) }

func (c *memoryConn) GetIfChanged(order uint64) error { return c.Get(order) }

func (c *memoryConn) Put(order uint64) error { return c.Load(order, 1) }

func (c *memoryConn) Batch(first, count uint64) error { return c.Load(first, count) }

func (c *memoryConn) Find(order uint64) error { return c.Get(order) }

func (c *memoryConn) Group() error { return nil }

// Patch changes nothing. It checks that the orders exist and are distinct, so the read methods use
// it too.
func (c *memoryConn) Patch(orders []uint64) error {
	c.db.mu.Lock()
	defer c.db.mu.Unlock()
	for _, order := range orders {
		if !c.db.orders[order] {
			c.db.t.Errorf("order %d was requested, but never stored", order)
		}
	}
	if sorted := slices.Sorted(slices.Values(orders)); len(slices.Compact(sorted)) != len(orders) {
		c.db.t.Errorf("one order is patched twice: %v", orders)
	}
	return nil
}

func (c *memoryConn) Load(first, count uint64) error {
	c.db.mu.Lock()
	defer c.db.mu.Unlock()
	<-time.After(10 * time.Microsecond) // without a delay, the workloads would exhaust the memory
	for i := first; i < first+count; i++ {
		if c.db.orders[i] {
			c.db.t.Errorf("order %d was inserted twice", i)
		}
		c.db.orders[i] = true
	}
	return nil
}

// The database grows to the requested size, and every size has its results.
func TestRunGrowth_MeasuresEachSize(t *testing.T) {
	c := &Config{Dir: t.TempDir(), Short: true, durationOverride: 5 * time.Millisecond}
	if kind := fileSystem(c.Dir); kind == "tmpfs" {
		t.Skip("temporary folder is in memory")
	}
	d := &memoryDatabase{t: t, orders: map[uint64]bool{}}
	got, err := RunGrowth(c, "memory", Growth{From: 5000, To: 120_000}, func(string, OrderGenerator) (Database, error) { return d, nil })
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, r := range got {
		names = append(names, r.Name)
	}
	want := []string{
		"put/32 of 5k", "get/32 of 5k", "find/32 of 5k", "put/32 of 50k", "get/32 of 50k", "find/32 of 50k",
		"put/32 of 120k", "put/32 kept", "get/32 of 120k", "get/32 kept", "find/32 of 120k", "find/32 kept",
	}
	if diff := cmp.Diff(names, want); diff != "" || len(d.orders) < 120_000 || !d.closed {
		t.Errorf("%d orders (want at least 120000), closed = %v (want true); results (-got +want):\n%s", len(d.orders), d.closed, diff)
	}
	if _, err := RunGrowth(c, "memory", Growth{From: 10, To: 10}, nil); err == nil {
		t.Error("RunGrowth from 10 to 10 orders succeeded, want an error")
	}
}

// Every workload runs, and requests only orders that exist.
func TestRunDatabase_RunsEveryWorkload(t *testing.T) {
	c := &Config{Dir: t.TempDir(), Short: true, durationOverride: 50 * time.Millisecond}
	if kind := fileSystem(c.Dir); kind == "tmpfs" {
		t.Skip("temporary folder is in memory")
	}
	var opened []*memoryDatabase
	got, err := RunDatabase(c, "memory", func(string, OrderGenerator) (Database, error) {
		d := &memoryDatabase{t: t, orders: map[uint64]bool{}}
		opened = append(opened, d)
		return d, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	names := []string{}
	for _, r := range got {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	want := slices.Sorted(slices.Values(databaseWorkloads()))
	if diff := cmp.Diff(names, want); diff != "" {
		t.Errorf("workloads (-got +want):\n%s", diff)
	}
	for _, d := range opened {
		if open := d.openConns.Load(); open != 0 || !d.closed {
			t.Errorf("open connections = %d, database closed = %v, want 0, true", open, d.closed)
		}
	}
}

// One slow response adds to the latency of all requests that became due meanwhile. The only
// goroutine stalls for 100 ms, during which 100 of the 200 steps become due. The first 50 of them,
// a quarter of all steps, wait for 50 ms or more. The test requires only 20 ms.
func TestOpenLoop_MeasuresLatencyFromDueTime(t *testing.T) {
	const duration, stall = 200 * time.Millisecond, 100 * time.Millisecond
	var steps atomic.Int64
	times, err := runOpenLoop(duration, 1000, 1, func(int) func() error {
		return func() error {
			if steps.Add(1) == 10 {
				<-time.After(stall)
			}
			return nil
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := steps.Load(); got != 200 {
		t.Errorf("ran %d steps, want all 200 that were due", got)
	}
	if got := times.percentile(75); got < stall/5 {
		t.Errorf("latency of the fastest 75 %% of the steps reaches %v, want at least 20ms, because the stall delays more than a quarter of the steps", got)
	}
	if got := times.percentile(100); got < stall {
		t.Errorf("maximum latency = %v, want at least %v", got, stall)
	}
}

func TestOpenLoop_ReturnsStepError(t *testing.T) {
	refused := errors.New("refused")
	if _, err := runOpenLoop(time.Second, 1000, 2, func(int) func() error { return func() error { return refused } }); !errors.Is(err, refused) {
		t.Errorf("runOpenLoop() error = %v, want %v", err, refused)
	}
}

func TestClient_StreamsChunkedBody(t *testing.T) {
	c, requests := newRecordingServer(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/bad") {
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	check := func(path, wantErr string) {
		t.Helper()
		n := 0
		err := c.stream("POST", path, func(dst []byte) ([]byte, bool) {
			n++
			return append(dst, []string{"[1", ",2]"}[n-1]...), n < 2
		})
		if (err == nil) != (wantErr == "") || err != nil && err.Error() != wantErr {
			t.Errorf("stream(%s) error = %v, want %q", path, err, wantErr)
		}
	}
	check("/good", "")
	check("/bad", "POST /bad: status 400")
	check("/good", "")
	if diff := cmp.Diff(*requests, []string{"POST /good [1,2]", "POST /bad [1,2]", "POST /good [1,2]"}); diff != "" {
		t.Errorf("requests (-got +want):\n%s", diff)
	}
}

func TestHTTPConn_SendsCachedETag(t *testing.T) {
	c, _ := newRecordingServer(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"`+r.URL.RawQuery+`"`)
		if r.Header.Get("If-None-Match") == `"`+r.URL.RawQuery+`"` {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		_, _ = io.WriteString(w, "{}")
	})
	conn := &httpConn{client: c, db: &httpDatabase{base: "/databases/a"}, etags: map[uint64]string{}}
	// GetIfChanged fails unless it gets 200 the first time, and 304 afterwards.
	for _, order := range []uint64{1, 2, 1, 2, 1} {
		if err := conn.GetIfChanged(order); err != nil {
			t.Fatal(err)
		}
	}
	if err := conn.Get(1); err != nil {
		t.Errorf("unconditional read of a cached order: %v", err)
	}
}
