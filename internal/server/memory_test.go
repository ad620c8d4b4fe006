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

func (m *fakeMeminfo) set(mib int64) {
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

// monitoredOptions returns the options of a server on a machine with 512 MiB, whose available
// memory meminfo reports. It also returns the buffer that receives the server's log.
func monitoredOptions(g *fakeMeminfo) (server.Options, *bytes.Buffer) {
	o, text := options(memfs.New(), "--Memory.GiveBackAfterIdleInSec=3"), &bytes.Buffer{}
	machine := memory.Detect(g)
	o.Machine, o.Now = &machine, time.Now
	o.Logger = slog.New(slog.NewTextHandler(text, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return o, text
}

func advanceSeconds(n int) {
	time.Sleep(time.Duration(n) * time.Second) //nolint:forbidigo // virtual time
	synctest.Wait()
}

func TestServer_ReportsLowMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeMeminfo{available: 400}
		o, text := monitoredOptions(g)
		s := open(t, o)
		create(t, s, "Shop")
		want := func(severity memory.Severity, changes int) {
			t.Helper()
			got := s.Monitor().MemoryStatus()
			if got.Severity != severity || len(got.Changes) != changes || got.LowBytes != 512<<20/10 {
				t.Errorf("status %+v, want %v after %d changes", got, severity, changes)
			}
		}
		advanceSeconds(2)
		want(memory.Normal, 0)
		releases := s.Monitor().MemoryStatus().GivenBack
		g.set(30)
		advanceSeconds(1)
		want(memory.Low, 1)
		if got := s.Monitor().MemoryStatus(); got.GivenBack != releases+1 || got.AvailableBytes != 30<<20 {
			t.Errorf("status %+v, want one more release of memory than %d", got, releases)
		}
		g.set(10)
		advanceSeconds(1)
		want(memory.ExtremelyLow, 2)
		g.set(400)
		advanceSeconds(1)
		want(memory.ExtremelyLow, 2)
		advanceSeconds(3)
		want(memory.Normal, 3)
		for _, line := range []string{"memory is low", `severity="extremely low"`, "no longer low"} {
			if !strings.Contains(text.String(), line) {
				t.Errorf("the log does not contain %q:\n%s", line, text)
			}
		}
	})
}

func TestServer_RecordsProcessSamples(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := open(t, o)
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
		s := open(t, o)
		advanceSeconds(30) // the memory that Open allocated has been released by then
		before := s.Monitor().MemoryStatus().GivenBack
		for range 4 {
			peak = make([]byte, 16<<20)
			advanceSeconds(1)
		}
		if got := s.Monitor().MemoryStatus().GivenBack; got != before {
			t.Errorf("memory released %d times during the load, want 0", got-before)
		}
		advanceSeconds(30)
		if got := s.Monitor().MemoryStatus().GivenBack; got != before+1 {
			t.Errorf("memory released %d times after the load, want once", got-before)
		}
	})
}

// allocationSink keeps test allocations on the heap.
var peak []byte

func TestServer_DerivesMemoryProfileFromMachine(t *testing.T) {
	o, _ := monitoredOptions(&fakeMeminfo{available: 400})
	small := open(t, o)
	if got, want := small.Monitor().MemoryProfile(), memory.ProfileOf(512<<20); got != want {
		t.Errorf("profile %+v, want %+v", got, want)
	}
	if got := small.Monitor().MemoryLimit(); got.Bytes != 512<<20 || got.Source != memory.Physical {
		t.Errorf("MemoryLimit() = %+v, want 512 MiB of physical memory", got)
	}
	set := options(memfs.New(), "--Memory.LowMemoryLimitInMb=7")
	large := open(t, set)
	want := memory.ProfileOf(0)
	want.LowBytes = 7 << 20
	if got := large.Monitor().MemoryProfile(); got != want {
		t.Errorf("profile without a machine %+v, want %+v", got, want)
	}
	if got := large.Monitor().MemoryLimit(); got != (memory.Limit{}) {
		t.Errorf("MemoryLimit() without a machine = %+v, want the zero value", got)
	}
}

func TestServer_ReportsMemoryPerDatabase(t *testing.T) {
	s := open(t, options(memfs.New()))
	create(t, s, "Shop")
	create(t, s, "lower")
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
