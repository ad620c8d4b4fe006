package memory_test

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// sampleSmaps contains a program, its heap, a data file mapped in two parts (one with private
// writes), a locale file, and a stack.
const sampleSmaps = `00400000-00a00000 r-xp 00000000 fe:00 100                                /opt/rookery
Size:               6144 kB
KernelPageSize:        4 kB
Rss:                2048 kB
Anonymous:             0 kB
VmFlags: rd ex mr mw me sd
00a00000-00b00000 rw-p 00600000 fe:00 100                                /opt/rookery
Size:               1024 kB
Rss:                 100 kB
Anonymous:            60 kB
c000000000-c004000000 rw-p 00000000 00:00 0                              [anon: Go: heap]
Size:              65536 kB
Rss:               30000 kB
Anonymous:         30000 kB
7f0000000000-7f0000100000 r--s 00000000 fe:00 200                        /data/Databases/a b/data
Size:               1024 kB
Rss:                 512 kB
Anonymous:             0 kB
7f0000100000-7f0000200000 rw-p 00100000 fe:00 200                        /data/Databases/a b/data
Size:               1024 kB
Rss:                  40 kB
Anonymous:             8 kB
7f0000200000-7f0000300000 r--p 00000000 fe:00 300                        /usr/lib/locale
Size:               1024 kB
Rss:                  16 kB
Anonymous:             0 kB
7ffc00000000-7ffc00021000 rw-p 00000000 00:00 0                          [stack]
Size:                132 kB
Rss:                  20 kB
Anonymous:            20 kB
`

// The anonymous pages of a file mapping do not count as resident pages of that file. The second
// mapping of the data file therefore adds 40 - 8 = 32 KiB, and the second mapping of the program
// adds 100 - 60 = 40 KiB.
func TestReport_AddsUpMappings(t *testing.T) {
	got := memory.ParseReport(sampleSmaps, "/data")
	want := memory.Report{
		ResidentBytes: (2048 + 100 + 30000 + 512 + 40 + 16 + 20) << 10, AnonymousBytes: (60 + 30000 + 8 + 20) << 10,
		DataResidentBytes: (512 + 32) << 10, DataMappedBytes: 2048 << 10,
		BinaryResidentBytes: (2048 + 40) << 10, OtherResidentBytes: 16 << 10,
		Files: []memory.File{{Path: "/data/Databases/a b/data", MappedBytes: 2048 << 10, ResidentBytes: 544 << 10}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(- want, + got):\n%s", diff)
	}
	other := memory.ParseReport(strings.ReplaceAll(sampleSmaps, "/data/", "/database/"), "/data")
	if other.DataMappedBytes != 0 {
		t.Errorf("report = %+v, want no data files, because /database is not under /data", other)
	}
}

func TestReport_IncludesRuntimeMetrics(t *testing.T) {
	r := memory.NewReport(os.DirFS("/"), t.TempDir(), 123)
	if r.HeapInUseBytes <= 0 || r.StackBytes <= 0 || r.CollectorBytes <= 0 || r.OffHeapBytes != 123 {
		t.Errorf("NewReport = %+v, want positive heap, stack and collector sizes, and 123 off-heap bytes", r)
	}
	if sum := r.ExplainedBytes(); sum < r.HeapInUseBytes+r.StackBytes+r.CollectorBytes {
		t.Errorf("ExplainedBytes() = %d, want at least the heap, stack and collector bytes of %+v", sum, r)
	}
}

func FuzzReport_ReadsAnyText(f *testing.F) {
	f.Add(sampleSmaps)
	f.Add("1-2\nRss: x kB\nSize:\n:\n - ")
	f.Fuzz(func(t *testing.T, smaps string) {
		if len(smaps) > 1<<16 {
			return
		}
		if r := memory.ParseReport(smaps, "/data"); len(r.Files) > 256 {
			t.Errorf("report lists %d files, want at most 256", len(r.Files))
		}
	})
}

func TestReport_CountsGrowingMappingOnce(t *testing.T) {
	const smaps = "1000-2000 rw-p 00000000 00:00 0\nAnonymous: 4 kB\n" +
		"4000-6000 rw-p 00000000 00:00 0\nAnonymous: 8 kB\n" +
		"4000-8000 rw-p 00000000 00:00 0\nAnonymous: 16 kB\n"
	if got := memory.ParseReport(smaps, "/data").AnonymousBytes; got != 20<<10 {
		t.Errorf("got %d anonymous bytes, want 20 KiB", got)
	}
}
