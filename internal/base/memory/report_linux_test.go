package memory_test

import (
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"golang.org/x/sys/unix"
)

// The parts of the report add up to the resident set size within 10%, with a large heap and a
// partly read mapped file, and after a collection. Releasing the memory shows in the report.
func TestReport_AccountsForResidentMemory(t *testing.T) {
	root, dir := os.DirFS("/"), t.TempDir()
	if memory.NewReport(root, dir, 0).ResidentBytes == 0 {
		t.Skip("this system does not list mappings")
	}
	if raceEnabled {
		t.Skip("the race detector keeps memory of its own, as large as the heap")
	}
	wantExplained := func(when string) memory.Report {
		t.Helper()
		r := memory.NewReport(root, dir, 0)
		if diff := r.ExplainedBytes() - r.ResidentBytes; diff > r.ResidentBytes/10 || diff < -r.ResidentBytes/10 {
			t.Errorf("%s: ExplainedBytes() = %d, want within a tenth of the %d resident bytes: %+v", when, r.ExplainedBytes(), r.ResidentBytes, r)
		}
		return r
	}
	const fileBytes, heapBytes = 32 << 20, 96 << 20
	name := filepath.Join(dir, "data")
	if err := os.WriteFile(name, make([]byte, fileBytes), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	mapped, err := unix.Mmap(int(file.Fd()), 0, fileBytes, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(mapped) }()
	for i := 0; i < fileBytes/2; i += 4096 { // touch half of the file
		sink = append(sink[:0], mapped[i])
	}
	heap := make([][]byte, heapBytes>>16)
	for i := range heap {
		heap[i] = make([]byte, 1<<16)
		for at := 0; at < len(heap[i]); at += 4096 {
			heap[i][at] = 1
		}
	}
	peak := wantExplained("at the peak")
	if peak.HeapInUseBytes < heapBytes || peak.DataMappedBytes != fileBytes ||
		peak.DataResidentBytes < fileBytes/2 || len(peak.Files) != 1 || peak.Files[0].Path != name {
		t.Errorf("report at the peak = %+v, want 96 MiB of heap in use and one data file of 32 MiB, at least half resident", peak)
	}
	runtime.KeepAlive(heap)
	clear(heap)
	runtime.GC()
	if free := wantExplained("after a collection"); free.HeapIdleBytes+free.HeapReturnedBytes < heapBytes/10*9 {
		t.Errorf("report after a collection = %+v, want nine tenths of the heap idle or returned", free)
	}
	debug.FreeOSMemory()
	after := memory.NewReport(root, dir, 0)
	if released := peak.ResidentBytes - after.ResidentBytes; released < heapBytes/10*9 {
		t.Errorf("resident memory fell by %d bytes, want at least nine tenths of the heap: %+v", released, after)
	}
	if after.HeapReturnedBytes < heapBytes/10*9 {
		t.Errorf("report after FreeOSMemory = %+v, want nine tenths of the heap returned", after)
	}
}
