package server_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
)

// fakeMeminfo is a file system whose proc/meminfo reports the available memory that a test has set.
type fakeMeminfo struct {
	mu        sync.Mutex // guards available
	available int64      // in MiB
}

func (m *fakeMeminfo) setAvailable(mib int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.available = mib
}

func (m *fakeMeminfo) Open(name string) (fs.File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	text := fmt.Sprintf("MemTotal: %d kB\nMemAvailable: %d kB\n", 512<<10, m.available<<10)
	return fstest.MapFS{"proc/meminfo": {Data: []byte(text)}}.Open(name)
}

// monitoredOptions returns the options of a server that monitors the memory of a machine with 512
// MiB. The test controls through meminfo how much of it is available. The server releases unused
// memory to the operating system after 3 idle seconds. The second result is the buffer that
// receives the server's warnings and errors.
func monitoredOptions(meminfo *fakeMeminfo) (server.Options, *bytes.Buffer) {
	o, logBuf := testOptions(memfs.New(), "--Memory.GiveBackAfterIdleInSec=3"), &bytes.Buffer{}
	machine := memory.Detect(meminfo)
	o.Machine, o.Now = &machine, time.Now
	o.Logger = slog.New(slog.NewTextHandler(logBuf, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return o, logBuf
}

// advanceSeconds lets n seconds pass in a synctest bubble, and waits until all other goroutines are
// blocked.
func advanceSeconds(n int) {
	time.Sleep(time.Duration(n) * time.Second) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// Memory is low below a tenth of the machine's 512 MiB, and extremely low below a quarter of that
// threshold. The severity rises at once, but falls only after several good readings in a row.
func TestServer_ReportsLowMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		meminfo := &fakeMeminfo{available: 400}
		o, logBuf := monitoredOptions(meminfo)
		s := mustOpen(t, o)
		mustCreate(t, s, "Shop")
		wantSeverity := func(severity memory.Severity, changes int) {
			t.Helper()
			got := s.Monitor().MemoryStatus()
			if got.Severity != severity || len(got.Changes) != changes || got.LowBytes != 512<<20/10 {
				t.Errorf("status %+v, want %v after %d changes", got, severity, changes)
			}
		}
		advanceSeconds(2)
		wantSeverity(memory.Normal, 0)
		releases := s.Monitor().MemoryStatus().Releases
		meminfo.setAvailable(30)
		advanceSeconds(1)
		wantSeverity(memory.Low, 1)
		if got := s.Monitor().MemoryStatus(); got.Releases != releases+1 || got.AvailableBytes != 30<<20 {
			t.Errorf("status %+v, want one more release of memory than %d", got, releases)
		}
		meminfo.setAvailable(10)
		advanceSeconds(1)
		wantSeverity(memory.ExtremelyLow, 2)
		meminfo.setAvailable(400)
		advanceSeconds(1)
		wantSeverity(memory.ExtremelyLow, 2)
		advanceSeconds(3)
		wantSeverity(memory.Normal, 3)
		for _, line := range []string{"memory is low", `severity="extremely low"`, "no longer low"} {
			if !strings.Contains(logBuf.String(), line) {
				t.Errorf("the log does not contain %q:\n%s", line, logBuf)
			}
		}
	})
}

func TestServer_RecordsProcessSamples(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		advanceSeconds(12)
		list := s.Monitor().ProcessSamples()
		if len(list) != 3 {
			t.Fatalf("%d samples in 12 seconds, want 3", len(list))
		}
		for i, m := range list {
			if m.Goroutines < 2 || m.HeapBytes < 1<<16 || m.AvailableBytes != 400<<20 {
				t.Errorf("sample %d = %+v, want goroutines, heap usage and 400 MiB available", i, m)
			}
			if i > 0 && m.At.Sub(list[i-1].At) < 5*time.Second {
				t.Errorf("sample %d was taken at %v, want at least 5 s after %v", i, m.At, list[i-1].At)
			}
		}
	})
}

func TestServer_ReleasesMemoryOnceAfterAPeak(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		advanceSeconds(30) // the memory that Open allocated has been released by then
		before := s.Monitor().MemoryStatus().Releases
		for range 4 {
			allocationSink = make([]byte, 16<<20)
			advanceSeconds(1)
		}
		if got := s.Monitor().MemoryStatus().Releases; got != before {
			t.Errorf("memory released %d times during the load, want 0", got-before)
		}
		advanceSeconds(30)
		if got := s.Monitor().MemoryStatus().Releases; got != before+1 {
			t.Errorf("memory released %d times after the load, want once", got-before)
		}
	})
}

// allocationSink keeps test allocations on the heap.
var allocationSink []byte

func TestServer_DerivesMemoryProfileFromMachine(t *testing.T) {
	o, _ := monitoredOptions(&fakeMeminfo{available: 400})
	small := mustOpen(t, o)
	if got, want := small.Monitor().MemoryProfile(), memory.NewProfile(512<<20); got != want {
		t.Errorf("profile %+v, want %+v", got, want)
	}
	if got := small.Monitor().MemoryLimit(); got.Bytes != 512<<20 || got.Source != memory.Physical {
		t.Errorf("MemoryLimit() = %+v, want 512 MiB of physical memory", got)
	}
	withLimit := testOptions(memfs.New(), "--Memory.LowMemoryLimitInMb=7")
	large := mustOpen(t, withLimit)
	want := memory.NewProfile(0)
	want.LowBytes = 7 << 20
	if got := large.Monitor().MemoryProfile(); got != want {
		t.Errorf("profile without Options.Machine %+v, want %+v", got, want)
	}
	if got := large.Monitor().MemoryLimit(); got != (memory.Limit{}) {
		t.Errorf("MemoryLimit() without Options.Machine = %+v, want the zero value", got)
	}
}

// The server's replicaMap has two entries for the database "Shop", whose name is not in lower case,
// and one for the database "lower". Each database must be listed once.
func TestServer_ReportsMemoryPerDatabase(t *testing.T) {
	s := mustOpen(t, testOptions(memfs.New()))
	mustCreate(t, s, "Shop")
	mustCreate(t, s, "lower")
	got := map[string]bool{}
	for _, d := range s.Monitor().DatabaseMemory() {
		if got[d.Name] || d.HeldBytes < d.UnflushedBytes {
			t.Errorf("DatabaseMemory() has %+v, want each database once, with HeldBytes >= UnflushedBytes", d)
		}
		got[d.Name] = true
	}
	if !got["Shop"] || !got["lower"] || len(got) != 2 {
		t.Errorf("DatabaseMemory() lists %v, want Shop and lower", got)
	}
	if r := s.Monitor().MemoryReport(); r.HeapInUseBytes == 0 {
		t.Errorf("MemoryReport() = %+v, want nonzero heap usage", r)
	}
}
