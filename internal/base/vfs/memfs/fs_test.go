package memfs_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestSizeBytesMax_RejectsGrowthBeyondCapacity(t *testing.T) {
	disk := newSyncedDisk(t, 8192, memfs.SizeBytesMax(12*1024))
	f := open(t, disk, "f", vfs.Write)
	wantNoSpace := func(err error) {
		t.Helper()
		if !errors.Is(err, vfs.ErrNoSpace) || fault.Of(err) != fault.Unavailable {
			t.Fatalf("got %v, want vfs.ErrNoSpace", err)
		}
	}
	n, err := f.WriteAt(fill('n', 8192), 8192)
	wantNoSpace(err)
	if n != 4096 { // a full disk accepts the whole blocks that fit
		t.Errorf("wrote %d bytes, want 4096", n)
	}
	wantNoSpace(f.Truncate(20_000))
	wantNoSpace(f.Allocate(0, 20_000))
	write(t, f, fill('x', 8192), 0) // overwriting needs no space
	other := create(t, disk, "g")   // neither does creating a file
	n, err = other.WriteAt([]byte("x"), 0)
	wantNoSpace(err)
	if n != 0 {
		t.Errorf("wrote %d bytes, want 0", n)
	}
	disk.SetSizeBytesMax(0)
	write(t, f, fill('n', 8192), 8192)
	disk.SetSizeBytesMax(1) // existing data is kept
	must(t, f.Truncate(4096))
	must(t, disk.Remove("g"))
	disk.SetSizeBytesMax(0)
	write(t, other, fill('g', 4096), 0) // a removed file does not count as used space
	if got := disk.UsedBytes(); got != 4096 {
		t.Errorf("got %d bytes used, want 4096", got)
	}
}

// Flipping the lowest bit of an 'o' gives the 'n' in the expected contents.
func TestCorrupt_ChangesBytesDurably(t *testing.T) {
	disk := newSyncedDisk(t, 100)
	f := open(t, disk, "f", vfs.Write)
	m, err := f.Map(100)
	must(t, err)
	before := disk.OpCount()
	disk.Corrupt("f", func(data []byte) []byte { data[7] ^= 1; return data })
	if m.Bytes()[7] != 'o'^1 {
		t.Error("the mapping does not show the damage")
	}
	disk.Corrupt("f", func(data []byte) []byte { return data[:50] })
	for _, mode := range memfs.CrashModes() {
		wantOutcomes(t, disk, mode, "f: 7×\"o\" 1×\"n\" 42×\"o\"\n")
	}
	if got := []any{disk.OpCount(), disk.UsedBytes(), disk.Files()}; !cmp.Equal(got, []any{before, int64(50), []string{"f"}}) {
		t.Errorf("operation count, used bytes and files = %v, want an unchanged count, 50 and [f]", got)
	}
}

// The write is operation 4 (see newSyncedDisk), so the power is cut at the Sync that follows it.
func TestDieAtOp_FailsChangesButAllowsReads(t *testing.T) {
	disk := newSyncedDisk(t, 100, memfs.DieAtOp(5))
	f := open(t, disk, "f", vfs.Write)
	write(t, f, fill('n', 10), 0)
	for _, err := range []error{
		f.Sync(), f.Truncate(0), f.Allocate(0, 1), disk.Rename("f", "g"), disk.Remove("f"), disk.RemoveAll("f"),
		disk.SyncDir("."), disk.MkdirAll("d"),
	} {
		if !errors.Is(err, memfs.ErrPowerCut) {
			t.Errorf("got %v, want ErrPowerCut", err)
		}
	}
	if _, err := disk.Lock("f"); !errors.Is(err, memfs.ErrPowerCut) {
		t.Errorf("got %v, want ErrPowerCut", err)
	}
	if got, want := dump(t, disk), "f: 10×\"n\" 90×\"o\"\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFS_GrowsWithoutCopyingEachTime(t *testing.T) {
	f := create(t, memfs.New(memfs.WithoutCrashTracking()), "f")
	page := fill('x', 8192)
	off := int64(0)
	allocs := testing.AllocsPerRun(1000, func() {
		write(t, f, page, off)
		off += int64(len(page))
	})
	if allocs > 1 {
		t.Errorf("%v allocations per appended page, want at most 1 on average", allocs)
	}
}
