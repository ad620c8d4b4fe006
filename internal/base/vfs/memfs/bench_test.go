package memfs_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

// newBenchDisk returns a disk that resembles a small storage environment: a 2 MiB data file with 64
// unsynced pages, and a 1 MiB journal with 100 records.
func newBenchDisk(b *testing.B) *memfs.FS {
	b.Helper()
	disk := memfs.New(memfs.Record())
	must(b, disk.MkdirAll("db"))
	data := create(b, disk, "db/data")
	write(b, data, fill('d', 2<<20), 0)
	must(b, data.Sync())
	journal := open(b, disk, "db/journal", vfs.Write|vfs.Create|vfs.WriteThrough)
	must(b, journal.Truncate(1<<20))
	must(b, journal.Sync())
	must(b, disk.SyncDir("db"))
	block := vfs.AlignedBytes(8192)
	for i := range 100 {
		write(b, journal, block, int64(i)*8192)
	}
	for i := range 64 {
		write(b, data, fill('e', 8192), int64(i)*4*8192)
	}
	return disk
}

// BenchmarkCrashAt builds a crash image at each of the operations 120 to 169 in turn, which are
// among the unsynced page writes. It uses each image as recovery would, by mapping the data file
// and reading the journal.
func BenchmarkCrashAt(b *testing.B) {
	disk := newBenchDisk(b)
	buf := make([]byte, 1<<20)
	for _, mode := range memfs.CrashModes() {
		b.Run(fmt.Sprintf("mode=%v", mode), func(b *testing.B) {
			i := 0
			for b.Loop() {
				image := disk.CrashAt(120+i%50, mode, uint64(i), memfs.WithoutCrashTracking())
				data := open(b, image, "db/data", vfs.Write)
				_, err := data.Map(2 << 20)
				must(b, err)
				if _, err := open(b, image, "db/journal", 0).ReadAt(buf, 0); err != nil {
					b.Fatal(err)
				}
				i++
			}
		})
	}
}

func BenchmarkWriteAt(b *testing.B) {
	for name, opts := range map[string][]memfs.Option{"crashes=on": nil, "crashes=off": {memfs.WithoutCrashTracking()}} {
		b.Run(name, func(b *testing.B) {
			f := open(b, memfs.New(opts...), "f", vfs.Write|vfs.Create|vfs.WriteThrough)
			must(b, f.Truncate(64<<20))
			must(b, f.Sync())
			block := vfs.AlignedBytes(8192)
			b.ReportAllocs()
			b.SetBytes(8192)
			i := 0
			for b.Loop() {
				write(b, f, block, int64(i%8192)*8192)
				i++
			}
		})
	}
}
