package spill_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestFile_ReadsAnyRangeAndStoresNoPlaintext(t *testing.T) {
	disk := memfs.New()
	dir := spill.NewDir(disk, "spill")
	f, err := dir.Create()
	if err != nil {
		t.Fatal(err)
	}
	data := bytes.Repeat([]byte("secret text"), 70_000)
	for chunk := range slices.Chunk(data, 300_001) {
		if _, err := f.Write(chunk); err != nil {
			t.Fatal(err)
		}
	}
	for _, offset := range []int{0, 1, 15, 16, 300_000, len(data) - 1} {
		got := make([]byte, len(data)-offset)
		if _, err := f.ReadAt(got, int64(offset)); err != nil || !bytes.Equal(got, data[offset:]) {
			t.Errorf("the data from offset %d differs (error: %v)", offset, err)
		}
	}
	if stored, err := vfs.ReadFile(disk, "spill/1"); err != nil || bytes.Contains(stored, []byte("secret text")) {
		t.Errorf("the file has plaintext (error: %v)", err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if names, _ := disk.List("spill"); len(names) > 0 || dir.SizeBytes() != 0 {
		t.Errorf("%v and %d bytes remain", names, dir.SizeBytes())
	}
}

func TestFile_CloseFreesLargeFileInSteps(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	f, err := spill.NewDir(disk, "spill").Create()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(make([]byte, 17<<20)); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if got := disk.OpCount(errorfs.Truncate); got != 2 {
		t.Errorf("Close truncated the file %d times, want 2", got)
	}
}
