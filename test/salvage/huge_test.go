package salvage_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// This test writes a data file by hand, with four documents of 200 MB, and one row of an unknown
// kind that is near the maximum size of a value (508 MB). The file is sparse and 9 GB long, so that
// offsets exceed 4 GiB. The test takes a minute and 2 GB of memory, and runs only with
// ROOKERY_SALVAGE_HUGE=1.
func TestRun_RecoversHugeValues(t *testing.T) {
	if os.Getenv("ROOKERY_SALVAGE_HUGE") == "" {
		t.Skip("ROOKERY_SALVAGE_HUGE is not set")
	}
	dir := t.TempDir()
	file, err := os.Create(dir + "/data")
	must(t, err)
	wantHashes := map[uint64]bool{}
	// at the offsets 80 KB, 2 GiB, 4 GiB and 8 GiB
	for i, at := range []page.No{10, 1<<18 + 5, 1<<19 + 77, 1 << 20} {
		text := hugeBody(200<<20, byte(i))
		doc, err := jsondoc.Parse(text)
		must(t, err)
		wantHashes[xxh3.Hash(doc.Text()[:100<<20])] = true
		_, err = file.WriteAt(hugeRun(at, i, doc), int64(at)*page.SizeBytes)
		must(t, err)
	}
	// 77 is not a known kind of row; only the length matters
	largestRow := row.Append(nil, 77, make([]byte, page.OverflowBytesMax-100))
	_, err = file.WriteAt(newOverflowRun(3<<18, largestRow), 3<<18*page.SizeBytes)
	must(t, err)
	must(t, file.Close())

	report, err := salvage.Run(salvage.Options{FS: vfs.OS(), Dir: dir, Out: dir + "-out", Now: time.Now})
	must(t, err)
	if report.Documents.Documents != 4 || report.Rows.Unknown["77"].Count != 1 || report.Documents.Bytes < 800<<20 {
		t.Errorf("Documents = %+v, Rows = %+v; want 4 documents of 800 MB in total, and one row of unknown kind", report.Documents, report.Rows)
	}
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	t.Logf("%.1f s, heap %d MB", report.ElapsedSeconds, mem.HeapSys>>20)
	wantDocumentHashes(t, dir+"-out/"+salvage.DocumentsName, wantHashes)
}

// hugeBody returns the JSON text of a document of about n bytes, whose content depends on seed.
func hugeBody(n int, seed byte) []byte {
	text := append(bytes.Repeat([]byte{'a' + seed}, 0), `{"text":"`...)
	for i := uint64(seed); len(text) < n; i += 5 {
		text = binary.AppendUvarint(text, 0x30303030+i%9) // cheap filler text
		text = append(text, "0123456789abcdefghijklmnopqrstuvwxyz"[i%36])
	}
	for i, c := range text[9:] {
		if c < ' ' || c >= 0x7f || c == '"' || c == '\\' {
			text[9+i] = 'a' + seed
		}
	}
	return append(text, `"}`...)
}

// hugeRun returns an overflow run that starts at the given page and holds doc as the i-th document.
// The IDs are "a", "b" and so on.
func hugeRun(at page.No, i int, doc jsondoc.Doc) []byte {
	id := string(rune('a' + i))
	return newOverflowRun(at, row.Append(nil, docrow.DocumentKind, salvagetest.Fields(id, int64(i+1), doc)...))
}

// newOverflowRun returns an overflow run, the consecutive pages that hold one large value, with a
// valid checksum. It starts at the given page.
func newOverflowRun(at page.No, value []byte) []byte {
	run := make([]byte, page.RunLenForValue(len(value))*page.SizeBytes)
	page.Init(run, at, page.Overflow)
	page.SetTx(run, 1)
	page.SetOverflowBytes(run, len(value))
	copy(page.Payload(run), value)
	page.Seal(run)
	return run
}

// wantDocumentHashes checks that for each of wantHashes, the dump in the named file has a document
// whose first 100 MB have that hash. It removes the hashes that it finds from the map.
func wantDocumentHashes(t *testing.T, name string, wantHashes map[uint64]bool) {
	t.Helper()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	gz, err := gzip.NewReader(file)
	must(t, err)
	content, err := io.ReadAll(gz)
	must(t, err)
	for line := range bytes.SplitSeq(content, []byte("\n")) {
		if len(line) > 100<<20 {
			delete(wantHashes, xxh3.Hash(line[:100<<20]))
		}
	}
	if len(wantHashes) > 0 {
		t.Errorf("%d of the huge documents are missing from the dump or changed, want none", len(wantHashes))
	}
}
