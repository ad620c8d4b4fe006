package workload

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// memoryEngine is a minimal in-memory Engine. It is not durable.
type memoryEngine struct {
	mu        sync.RWMutex // guards the fields below
	rows      map[string][]byte
	commits   int
	commitErr error
}

func (e *memoryEngine) Commit(rows []Row) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.commits++
	for _, row := range rows {
		e.rows[string(row.Key)] = bytes.Clone(row.Value)
	}
	return e.commitErr
}

func (e *memoryEngine) Get(key []byte, found func([]byte)) error {
	e.mu.RLock()
	defer e.mu.RUnlock()
	found(e.rows[string(key)])
	return nil
}

func (e *memoryEngine) Scan(each func(key, value []byte)) error {
	for key, value := range e.rows {
		each([]byte(key), value)
	}
	return nil
}

func (e *memoryEngine) Settle() error { return nil }

func (e *memoryEngine) Close() error { return nil }

func TestDocuments_AreValidJSONOfRequestedSize(t *testing.T) {
	for _, size := range []int{documentBytes, orderBytes} {
		d := newDocumentGenerator(size)
		for i := range uint64(templateCount) {
			text := d.appendTo(nil, i*3)
			if len(text) != size || !json.Valid(text) {
				t.Fatalf("want valid JSON of %d bytes, got %d bytes: %s", size, len(text), text)
			}
			if !isDocument(text, i*3) || isDocument(text, i*3+1) {
				t.Fatalf("document %d does not contain its number: %s", i*3, text)
			}
		}
	}
}

func TestAppendKey_IsUnique(t *testing.T) {
	seen := map[string]bool{}
	for i := range uint64(100_000) {
		key := appendKey(nil, i)
		if len(key) != keyBytes || seen[string(key)] {
			t.Fatalf("key of document %d: got %x (%d bytes, duplicate: %v), want a unique 16-byte key", i, key, len(key), seen[string(key)])
		}
		seen[string(key)] = true
	}
}

// pipelinedEngine is a memoryEngine with pipelined commits. A commit takes pending puts, three at a
// time, until none are left and the previous commit is durable. It thus also takes puts that arrive
// while it waits for the previous commit.
type pipelinedEngine struct {
	*memoryEngine
	prevDurable *atomic.Bool // whether the previous commit is durable
}

func (e *pipelinedEngine) CommitPipelined(puts PutQueue) (func() error, error) {
	prevDurable, durable := e.prevDurable, &atomic.Bool{}
	var rows []Row
	for {
		taken := puts.Take(3)
		for _, row := range taken {
			rows = append(rows, Row{Key: bytes.Clone(row.Key)})
		}
		if len(taken) == 0 && (prevDurable == nil || prevDurable.Load()) {
			break
		}
		if len(taken) == 0 {
			puts.Await(prevDurable.Load)
		}
	}
	e.prevDurable = durable
	return func() error {
		defer durable.Store(true)
		return e.Commit(rows)
	}, nil
}

func TestGroupCommitter_CommitsRowsOfManyWriters(t *testing.T) {
	for _, pipelined := range []bool{false, true} {
		e := &memoryEngine{rows: map[string][]byte{}}
		var engine Engine = e
		if pipelined {
			engine = &pipelinedEngine{memoryEngine: e}
		}
		runWriters(t, engine, 32, func(w int, commit func([]Row) error) {
			for i := range 50 {
				if err := commit([]Row{{Key: fmt.Appendf(nil, "%d/%d", w, i)}}); err != nil {
					t.Error(err)
				}
				e.mu.RLock()
				if _, ok := e.rows[fmt.Sprintf("%d/%d", w, i)]; !ok {
					t.Errorf("pipelined %v: row %d/%d was acknowledged, but is not stored", pipelined, w, i)
				}
				e.mu.RUnlock()
			}
		})
		if got, want := len(e.rows), 32*50; got != want {
			t.Errorf("pipelined %v: rows: got %d, want %d", pipelined, got, want)
		}
	}
}

func TestGroupCommitter_ReturnsErrorToAllWriters(t *testing.T) {
	e := &memoryEngine{rows: map[string][]byte{}, commitErr: errors.New("disk is gone")}
	for _, engine := range []Engine{e, &pipelinedEngine{memoryEngine: e}} {
		runWriters(t, engine, 8, func(w int, commit func([]Row) error) {
			if err := commit([]Row{{Key: []byte{byte(w)}}}); !errors.Is(err, e.commitErr) {
				t.Errorf("%T: writer %d: commit error = %v, want the engine's error", engine, w, err)
			}
		})
	}
}

// runWriters runs the given number of concurrent writers on one groupCommitter.
func runWriters(t *testing.T, e Engine, writers int, write func(w int, commit func([]Row) error)) {
	t.Helper()
	gc := newGroupCommitter(e)
	var running, writing sync.WaitGroup
	for range gc.runnerCount(writers) {
		running.Go(gc.run)
	}
	for w := range writers {
		writing.Go(func() { write(w, gc.newCommitFunc()) })
	}
	writing.Wait()
	gc.close()
	running.Wait()
}

// fullEngine is a memoryEngine that also implements ReadOpener, Checker and Recoverer.
type fullEngine struct{ memoryEngine }

func (e *fullEngine) OpenRead() error { return nil }

func (e *fullEngine) Check() (int64, error) { return 1 << 20, nil }

func (e *fullEngine) Recover(_ string, fill func(func([]Row) error) error) (int64, time.Duration, error) {
	return 1 << 20, time.Second, fill(e.Commit)
}

// runShort runs the wanted workloads, or all if none is given, and returns the names of the
// results.
func runShort(t *testing.T, e Engine, wanted ...string) []string {
	t.Helper()
	if testing.Short() {
		t.Skip("takes several seconds")
	}
	c := &Config{Dir: t.TempDir(), Short: true, Only: wanted}
	if kind := fileSystem(c.Dir); kind == "tmpfs" {
		t.Skip("temporary folder is in memory")
	}
	got, err := RunEngine(c, "memory", func(string) (Engine, error) { return e, nil })
	if err != nil {
		t.Fatal(err)
	}
	names := []string{}
	for _, r := range got {
		names = append(names, r.Name)
		if r.Subject != "memory" || r.Value < 0 || len(r.Rounds) != 1 {
			t.Errorf("result = %+v, want subject memory, a non-negative value and one round", r)
		}
	}
	return names
}

func TestRunEngine_RunsSelectedWorkloads(t *testing.T) {
	check := func(wanted ...string) {
		t.Helper()
		got := runShort(t, &memoryEngine{rows: map[string][]byte{}}, wanted...)
		if diff := cmp.Diff(got, wanted); diff != "" {
			t.Errorf("workloads (-got +want):\n%s", diff)
		}
	}
	check(Bulk, Read8, Put64)
	check(BulkInOrder)
}

// Every workload runs on an engine that implements the optional interfaces. Other engines skip some
// workloads.
func TestRunEngine_RunsEveryWorkload(t *testing.T) {
	want := engineWorkloads()
	if _, ok := anonymousBytes(); !ok {
		t.Skip("the system does not report disk writes and memory usage")
	}
	got := runShort(t, &fullEngine{memoryEngine{rows: map[string][]byte{}}})
	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("workloads (-got +want):\n%s", diff)
	}
}

func TestLatencies_Percentile(t *testing.T) {
	l := latencies{byGoroutine: make([][]time.Duration, 2)}
	if got := l.percentile(99); got != 0 {
		t.Errorf("without samples: got %v, want 0", got)
	}
	for i := range 100 {
		l.add(i%2, time.Duration(99-i))
	}
	for p, want := range map[int]time.Duration{0: 0, 50: 50, 99: 99, 100: 99} {
		if got := l.percentile(p); got != want {
			t.Errorf("percentile %d: got %v, want %v", p, got, want)
		}
	}
}

func TestAllocatedBytes_CountsTheBlocksOfAllFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "sub/b"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), bytes.Repeat([]byte{1}, 100_000), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := AllocatedBytes(dir); err != nil || got < 200_000 || got > 400_000 {
		t.Errorf("AllocatedBytes() = %d, %v, want about 200,000", got, err)
	}
}

func TestAppendAscendingKey_Ascends(t *testing.T) {
	var last []byte
	for i := range uint64(100_000) {
		key := appendAscendingKey(nil, i)
		if len(key) != keyBytes || bytes.Compare(key, last) <= 0 {
			t.Fatalf("key of document %d: got %x, want a 16-byte key greater than %x", i, key, last)
		}
		last = key
	}
}

func TestRunEngine_RefusesUnknownWorkloads(t *testing.T) {
	_, err := RunEngine(&Config{Only: []string{"put/2"}}, "memory", nil)
	if want := `-only: no workload is called "put/2"; there are bulk, written/bulk, file/load, disk/load, open/1, open/64, open/allocs, read/1, read/8, scan, check, put/1, put/64, p99/64, bytes/64, put/512, memory, bulk/ascending, recovery`; err == nil || err.Error() != want {
		t.Errorf("error = %v, want %s", err, want)
	}
}

func TestPrint_WritesJSONLines(t *testing.T) {
	var out strings.Builder
	r := results{subject: "rookery"}
	for _, v := range []float64{120, 123.4, 130} {
		r.add("put/64", "1/s", v)
	}
	if err := Print(&out, r.list, true); err != nil {
		t.Fatal(err)
	}
	want := `{"subject":"rookery","name":"put/64","value":123.4,"unit":"1/s","rounds":[120,123.4,130]}` + "\n"
	if out.String() != want {
		t.Errorf("Print() wrote %swant %s", out.String(), want)
	}
}

func TestMedian(t *testing.T) {
	check := func(want float64, values ...float64) {
		t.Helper()
		if got := Median(values); got != want {
			t.Errorf("Median(%v) = %v, want %v", values, got, want)
		}
	}
	check(0)
	check(7, 7)
	check(1.5, 2, 1)
	check(2, 9, 1, 2)
}

func TestFormatNumber(t *testing.T) {
	check := func(v float64, want string) {
		t.Helper()
		if got := FormatNumber(v); got != want {
			t.Errorf("FormatNumber(%v) = %s, want %s", v, got, want)
		}
	}
	check(0.494, "0.49")
	check(12.34, "12.3")
	check(123.4, "123")
	check(1234567, "1,234,567")
	check(123456, "123,456")
}

// newRecordingServer starts a server with handler. It returns a client for the server, and the list
// in which the server records its requests.
func newRecordingServer(t *testing.T, handler http.HandlerFunc) (*client, *[]string) {
	t.Helper()
	var requests []string // written by the only connection's goroutine, before the response that the test waits for
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests = append(requests, r.Method+" "+r.RequestURI+" "+string(body))
		handler(w, r)
	}))
	t.Cleanup(server.Close)
	host, err := parseHost(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	c, err := dial(host)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	return c, &requests
}

func TestClient_ReusesConnectionAcrossResponseKinds(t *testing.T) {
	c, requests := newRecordingServer(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/chunks"):
			for range 3 {
				_, _ = io.WriteString(w, strings.Repeat("x", 3000))
				w.(http.Flusher).Flush()
			}
		case r.Method == http.MethodPut:
			w.WriteHeader(http.StatusNoContent)
		case strings.HasSuffix(r.URL.Path, "/missing"):
			http.Error(w, "no", http.StatusNotFound)
		default:
			_, _ = io.WriteString(w, "hello")
		}
	})
	wantStatus := func(method, path string, body []byte, want int) {
		t.Helper()
		got, err := c.do(method, "/db", path, 7, body)
		if err != nil || got != want {
			t.Fatalf("%s %s: got %d, %v, want %d", method, path, got, err, want)
		}
	}
	for range 2 {
		wantStatus("GET", "/docs?id=", nil, 200)
		wantStatus("GET", "/chunks?n=", nil, 200)
		wantStatus("PUT", "/docs?id=", []byte(`{"a":1}`), 204)
		wantStatus("GET", "/missing?n=", nil, 404)
	}
	want := []string{"GET /db/docs?id=7 ", "GET /db/chunks?n=7 ", `PUT /db/docs?id=7 {"a":1}`, "GET /db/missing?n=7 "}
	if diff := cmp.Diff(*requests, slices.Concat(want, want)); diff != "" {
		t.Errorf("requests (-got +want):\n%s", diff)
	}
}

func TestClient_DoExpectSuccessFailsOnErrorStatus(t *testing.T) {
	c, _ := newRecordingServer(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no", http.StatusServiceUnavailable) })
	err := c.doExpectSuccess("POST", "/databases/a/bulk_docs", []byte("{}"))
	if want := "POST /databases/a/bulk_docs: status 503"; err == nil || err.Error() != want {
		t.Errorf("error = %v, want %s", err, want)
	}
}
