package memfs_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

// seedCount is the number of seeds that crashOutcomes tries. It is large enough for the random
// crash modes to produce every outcome that these tests expect.
const seedCount = 64

// failer is *testing.T or *rapid.T.
type failer interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t failer, disk vfs.FS, name string, mode vfs.Mode) vfs.File {
	t.Helper()
	f, err := disk.Open(name, mode)
	must(t, err)
	return f
}

func create(t failer, disk vfs.FS, name string) vfs.File {
	t.Helper()
	return open(t, disk, name, vfs.Write|vfs.Create)
}

func write(t failer, f vfs.File, data []byte, off int64) {
	t.Helper()
	_, err := f.WriteAt(data, off)
	must(t, err)
}

// dump returns one line for each file, with its name and its run-length encoded contents. For
// example, `f: 512×"o" 512×"n"` describes the file f, in which 512 bytes 'o' are followed by 512
// bytes 'n'.
func dump(t failer, disk *memfs.FS) string {
	t.Helper()
	var b strings.Builder
	for _, name := range disk.Files() {
		data, err := vfs.ReadFile(disk, name)
		must(t, err)
		fmt.Fprintf(&b, "%s:%s\n", name, runLengthEncode(data))
	}
	return b.String()
}

func runLengthEncode(data []byte) string {
	var b strings.Builder
	for len(data) > 0 {
		n := 1
		for n < len(data) && data[n] == data[0] {
			n++
		}
		fmt.Fprintf(&b, " %d×%q", n, data[:1])
		data = data[n:]
	}
	return b.String()
}

// crashOutcomes returns the set of dumps that a crash mode produces over many seeds.
func crashOutcomes(t failer, disk *memfs.FS, mode memfs.CrashMode) map[string]bool {
	t.Helper()
	seen := map[string]bool{}
	for seed := range uint64(seedCount) {
		seen[dump(t, disk.AfterCrash(mode, seed))] = true
	}
	return seen
}

func wantOutcomes(t failer, disk *memfs.FS, mode memfs.CrashMode, want ...string) {
	t.Helper()
	wantSet := map[string]bool{}
	for _, w := range want {
		wantSet[w] = true
	}
	if diff := cmp.Diff(wantSet, crashOutcomes(t, disk, mode)); diff != "" {
		t.Fatalf("%v: outcomes -want +got\n%s", mode, diff)
	}
}

func fill(b byte, n int) []byte { return bytes.Repeat([]byte{b}, n) }

// newSyncedDisk returns a disk with one durable file "f" of the given size, filled with 'o' for
// "old". Unless size is 0, this takes operations 0 to 3, so DieAtOp(4) cuts the power at the
// caller's first operation.
func newSyncedDisk(t failer, size int, opts ...memfs.Option) *memfs.FS {
	disk := memfs.New(opts...)
	f := create(t, disk, "f")
	write(t, f, fill('o', size), 0)
	must(t, f.Sync())
	must(t, disk.SyncDir("."))
	must(t, f.Close())
	return disk
}

func TestAfterCrash_SyncedDataSurvives(t *testing.T) {
	disk := newSyncedDisk(t, 5000)
	for _, mode := range memfs.CrashModes() {
		wantOutcomes(t, disk, mode, "f: 5000×\"o\"\n")
	}
}

func TestAfterCrash_UnsyncedBlocksSurviveIndependently(t *testing.T) {
	disk := newSyncedDisk(t, 8192)
	f := open(t, disk, "f", vfs.Write)
	write(t, f, fill('a', 4096), 0)
	write(t, f, fill('b', 4096), 4096)
	old, both := "f: 8192×\"o\"\n", "f: 4096×\"a\" 4096×\"b\"\n"
	wantOutcomes(t, disk, memfs.SyncedOnly, old)
	wantOutcomes(t, disk, memfs.AllWritten, both)
	wantOutcomes(t, disk, memfs.RandomSubset, old, both,
		// Either write can survive without the other.
		"f: 4096×\"a\" 4096×\"o\"\n", "f: 4096×\"o\" 4096×\"b\"\n")
}

func TestAfterCrash_TornModeSplitsWritesAtSectors(t *testing.T) {
	disk := newSyncedDisk(t, 1024)
	write(t, open(t, disk, "f", vfs.Write), fill('n', 1024), 0)
	wantOutcomes(t, disk, memfs.RandomSubset, "f: 1024×\"o\"\n", "f: 1024×\"n\"\n")
	wantOutcomes(t, disk, memfs.Torn, "f: 1024×\"o\"\n", "f: 1024×\"n\"\n",
		"f: 512×\"n\" 512×\"o\"\n", "f: 512×\"o\" 512×\"n\"\n")
}

func TestAfterCrash_BlockMayBeAtAnyStateSinceSync(t *testing.T) {
	disk := newSyncedDisk(t, 512)
	f := open(t, disk, "f", vfs.Write)
	write(t, f, fill('1', 512), 0)
	write(t, f, fill('2', 512), 0)
	wantOutcomes(t, disk, memfs.Torn, "f: 512×\"o\"\n", "f: 512×\"1\"\n", "f: 512×\"2\"\n")
	must(t, f.Sync())
	wantOutcomes(t, disk, memfs.Torn, "f: 512×\"2\"\n")
}

func TestAfterCrash_UnsyncedGrowthMayBeMissing(t *testing.T) {
	disk := newSyncedDisk(t, 512)
	f := open(t, disk, "f", vfs.Write)
	must(t, f.Truncate(1024))
	write(t, f, fill('n', 512), 512)
	wantOutcomes(t, disk, memfs.Torn, "f: 512×\"o\"\n", "f: 512×\"o\" 512×\"\\x00\"\n", "f: 512×\"o\" 512×\"n\"\n")
}

func TestAfterCrash_TruncateIsAtomic(t *testing.T) {
	disk := newSyncedDisk(t, 2048)
	f := open(t, disk, "f", vfs.Write)
	must(t, f.Truncate(512))
	must(t, f.Truncate(1024))
	wantOutcomes(t, disk, memfs.Torn, "f: 2048×\"o\"\n", "f: 512×\"o\"\n", "f: 512×\"o\" 512×\"\\x00\"\n")
}

func TestAfterCrash_WriteThroughIsDurable(t *testing.T) {
	tiertest.SkipUnderRace(t)
	disk := newSyncedDisk(t, 4096)
	through := open(t, disk, "f", vfs.Write|vfs.WriteThrough)
	block := vfs.AlignedBytes(4096)
	copy(block, fill('t', 4096))

	must(t, through.Allocate(0, 3*4096)) // not synced, so the write follows a pending change
	write(t, through, block, 4096)
	wantOutcomes(t, disk, memfs.SyncedOnly, "f: 4096×\"o\" 4096×\"t\"\n")
	wantOutcomes(t, disk, memfs.Torn, "f: 4096×\"o\" 4096×\"t\"\n", "f: 4096×\"o\" 4096×\"t\" 4096×\"\\x00\"\n")

	must(t, through.Sync())
	write(t, through, block, 0)
	for _, mode := range memfs.CrashModes() {
		wantOutcomes(t, disk, mode, "f: 8192×\"t\" 4096×\"\\x00\"\n")
	}
}

func TestAfterCrash_WriteThroughInFlightMayBeTorn(t *testing.T) {
	writeOne := func(disk *memfs.FS) error {
		block := vfs.AlignedBytes(4096)
		copy(block, fill('t', 4096))
		_, err := open(t, disk, "f", vfs.Write|vfs.WriteThrough).WriteAt(block, 0)
		return err
	}
	disk := newSyncedDisk(t, 4096, memfs.DieAtOp(4))
	if err := writeOne(disk); err == nil {
		t.Fatal("the write succeeded after the power cut")
	}
	wantOutcomes(t, disk, memfs.SyncedOnly, "f: 4096×\"o\"\n")
	wantOutcomes(t, disk, memfs.AllWritten, "f: 4096×\"t\"\n")
	wantOutcomes(t, disk, memfs.RandomSubset, "f: 4096×\"o\"\n", "f: 4096×\"t\"\n")
	if n := len(crashOutcomes(t, disk, memfs.Torn)); n < 10 {
		t.Errorf("got %d different outcomes for a torn write of 8 sectors, want at least 10", n)
	}
}

func TestAfterCrash_TruncateBeforeWriteThroughIsDurable(t *testing.T) {
	disk := newSyncedDisk(t, 8192)
	through := open(t, disk, "f", vfs.Write|vfs.WriteThrough)
	must(t, through.Truncate(4096))
	block := vfs.AlignedBytes(4096)
	copy(block, fill('t', 4096))
	write(t, through, block, 0)
	for _, mode := range memfs.CrashModes() {
		wantOutcomes(t, disk, mode, "f: 4096×\"t\"\n")
	}
}

func TestAfterCrash_CallersMayReuseWriteBuffers(t *testing.T) {
	for name, opts := range map[string][]memfs.Option{"plain": nil, "recording": {memfs.Record()}, "dying": {memfs.DieAtOp(4)}} {
		for _, mode := range []vfs.Mode{vfs.Write, vfs.Write | vfs.WriteThrough} {
			disk := newSyncedDisk(t, 4096, opts...)
			data := vfs.AlignedBytes(4096)
			copy(data, fill('n', 4096))
			_, err := open(t, disk, "f", mode).WriteAt(data, 0)
			if (err != nil) != (name == "dying") {
				t.Fatal(err)
			}
			clear(data)
			if got, want := dump(t, disk.AfterCrash(memfs.AllWritten, 0)), "f: 4096×\"n\"\n"; got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	}
}

func TestAfterCrash_DirectoryChangesSurviveInOrder(t *testing.T) {
	disk := memfs.New()
	for _, name := range []string{"a", "b"} {
		f := create(t, disk, name)
		write(t, f, []byte(name), 0)
		must(t, f.Sync()) // does not make the name durable
	}
	wantOutcomes(t, disk, memfs.SyncedOnly, "")
	wantOutcomes(t, disk, memfs.Torn, "", "a: 1×\"a\"\n", "a: 1×\"a\"\nb: 1×\"b\"\n")
	must(t, disk.SyncDir("/"))
	must(t, disk.Rename("a", "b"))
	wantOutcomes(t, disk, memfs.Torn, "a: 1×\"a\"\nb: 1×\"b\"\n", "b: 1×\"a\"\n")
	must(t, disk.Remove("b"))
	wantOutcomes(t, disk, memfs.Torn, "a: 1×\"a\"\nb: 1×\"b\"\n", "b: 1×\"a\"\n", "")
}

func TestAfterCrash_RenameBetweenDirectoriesIsAtomic(t *testing.T) {
	disk := memfs.New()
	must(t, disk.MkdirAll("from"))
	must(t, disk.MkdirAll("to"))
	must(t, create(t, disk, "from/x").Close())
	must(t, disk.SyncDir("from"))
	must(t, disk.Rename("from/x", "to/y"))
	wantOutcomes(t, disk, memfs.Torn, "from/x:\n", "to/y:\n")
	must(t, create(t, disk, "from/z").Close()) // follows the rename in the directory "from"
	wantOutcomes(t, disk, memfs.Torn, "from/x:\n", "to/y:\n", "from/z:\nto/y:\n")
	must(t, disk.SyncDir("to"))
	wantOutcomes(t, disk, memfs.Torn, "to/y:\n", "from/z:\nto/y:\n")
}

func TestAfterCrash_MkdirAllIsDurableImmediately(t *testing.T) {
	disk := memfs.New()
	must(t, disk.MkdirAll("a/b"))
	must(t, create(t, disk, "a/b/file").Close())
	must(t, disk.SyncDir("a/b"))
	wantOutcomes(t, disk, memfs.SyncedOnly, "a/b/file:\n")
}

// TestAfterCrash_EachSectorHasAPastState compares crash images with an oracle that records the
// whole file after each operation. The length, and the content of each sector, must be one that the
// file has had since its last sync.
func TestAfterCrash_EachSectorHasAPastState(t *testing.T) {
	tiertest.SkipUnderRace(t)
	const sizeMax = 8 * 1024
	rapid.Check(t, func(t *rapid.T) {
		disk := newSyncedDisk(t, rapid.IntRange(0, sizeMax).Draw(t, "size"), memfs.Record())
		f := open(t, disk, "f", vfs.Write)
		readFile := func() []byte {
			data, err := vfs.ReadFile(disk, "f")
			must(t, err)
			return data
		}
		pastStates := [][]byte{readFile()} // the contents that the file has had since its last sync, oldest first
		for i := range rapid.IntRange(0, 8).Draw(t, "ops") {
			off := int64(rapid.IntRange(0, sizeMax-1).Draw(t, "off"))
			switch rapid.SampledFrom([]string{"write", "write", "write", "truncate", "allocate", "sync"}).Draw(t, "op") {
			case "write":
				write(t, f, fill('A'+byte(i), rapid.IntRange(1, sizeMax-int(off)).Draw(t, "n")), off)
			case "truncate":
				must(t, f.Truncate(off))
			case "allocate":
				must(t, f.Allocate(0, off+1))
			case "sync":
				must(t, f.Sync())
				pastStates = nil
			}
			pastStates = append(pastStates, readFile())
		}
		seed := rapid.Uint64().Draw(t, "seed")
		for _, mode := range memfs.CrashModes() {
			survived, err := vfs.ReadFile(disk.AfterCrash(mode, seed), "f")
			must(t, err)
			wantPastState(t, mode, survived, pastStates)
		}
	})
}

// wantPastState fails the test unless the surviving file's length and sectors all come from
// pastStates, the contents of the file since its last sync. The mode SyncedOnly allows only the
// first of these states, and AllWritten only the last.
func wantPastState(t *rapid.T, mode memfs.CrashMode, survived []byte, pastStates [][]byte) {
	switch mode {
	case memfs.SyncedOnly:
		pastStates = pastStates[:1]
	case memfs.AllWritten:
		pastStates = pastStates[len(pastStates)-1:]
	}
	sizes := map[int]bool{}
	for _, p := range pastStates {
		sizes[len(p)] = true
	}
	if !sizes[len(survived)] {
		t.Fatalf("%v: length after the crash = %d, want a length that the file has had since its last sync", mode, len(survived))
	}
	for at := 0; at < len(survived); at += 512 {
		sector := survived[at:min(at+512, len(survived))]
		if !sectorInPastState(pastStates, sector, at) {
			t.Fatalf("%v: the sector at %d never had this content: %s", mode, at, runLengthEncode(sector))
		}
	}
}

// sectorInPastState reports whether any of pastStates has the bytes of sector at the offset off,
// treating each state as padded with zeros.
//
// It also tries each state cut to the length of each later one. A truncation can survive although
// the writes before it did not, and then removes the end of an older state.
func sectorInPastState(pastStates [][]byte, sector []byte, off int) bool {
	for i, p := range pastStates {
		for _, later := range pastStates[i:] {
			p = p[:min(len(p), len(later))]
			padded := make([]byte, len(sector))
			if off < len(p) {
				copy(padded, p[off:])
			}
			if bytes.Equal(padded, sector) {
				return true
			}
		}
	}
	return false
}
