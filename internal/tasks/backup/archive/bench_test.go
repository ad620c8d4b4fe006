package archive

import (
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// BenchmarkPart measures single-core throughput for writing and reading pages, including the file's
// SHA-256.
func BenchmarkPart(b *testing.B) {
	pages := samplePages(1, PartPages)
	for _, packing := range packings {
		name := fmt.Sprintf("compression=%s/encrypted=%t", [...]string{"s2", "zstd", "none"}[packing.Compression], packing.Key != nil)
		w := NewPartWriter(packing)
		write := func() (Part, []byte) {
			for no := 0; no < PartPages; no += framePages {
				noError(b, w.Add(storage.PageNo(no), pages[no*PageBytes:][:FrameBytes]))
			}
			return w.Finish()
		}
		part, file := write()
		part.Name = "part"
		target := targettest.New()
		target.SetFile(part.Name, file)
		b.Run("write/"+name, func(b *testing.B) {
			b.SetBytes(int64(len(pages)))
			b.ReportAllocs()
			for b.Loop() {
				write()
			}
		})
		b.Run("read/"+name, func(b *testing.B) {
			b.SetBytes(int64(len(pages)))
			b.ReportAllocs()
			var r PartReader
			for b.Loop() {
				noError(b, r.Read(b.Context(), target, packing.Key, part, func(storage.PageNo, []byte) error { return nil }))
			}
		})
	}
}

// BenchmarkList lists a week of log files, one for every 5 seconds.
func BenchmarkList(b *testing.B) {
	s := newSampleTarget(b, Packing{})
	for tx := range storage.TxID(7 * 24 * 720) {
		at := noon.Add(time.Duration(tx) * 5 * time.Second)
		s.SetFile(s.timeline.LogName(LogFile{Object: Describe("", []byte{1}), First: 10 + tx, Last: 10 + tx, Earliest: at, Time: at}), []byte{1})
	}
	for b.Loop() {
		_ = must(List(b.Context(), s, nil))
	}
}
