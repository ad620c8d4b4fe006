package vfstest

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Run runs the conformance suite. It calls open for each case, to get the file system and an empty
// directory in it.
func Run(t *testing.T, open func(t testing.TB) (fsys vfs.FS, dir string)) {
	t.Helper()
	cases := []struct {
		name string
		run  func(d *disk)
	}{
		{"Open reports missing and existing files", testOpenModes},
		{"Files read back what was written", testReadBack},
		{"Read-only files reject writes", testReadOnly},
		{"Closed files return ErrClosed", testClosedFile},
		{"Truncate shrinks and extends with zeros", testTruncate},
		{"Allocate only grows", testAllocate},
		{"Discard keeps the length and adjacent data", testDiscard},
		{"Mappings show later writes and outlive the file", testMapping},
		{"Mappings do not reach beyond the end", testMapBeyondEnd},
		{"WriteThrough data is readable at any offset", testWriteThrough},
		{"Directories can be listed, nested and removed", testDirectories},
		{"Rename replaces, and moves between directories", testRename},
		{"Removed files can still be used while open", testRemovedWhileOpen},
		{"Lock is exclusive until closed", testLock},
		{"WriteFileDurable replaces the contents", testWriteFileDurable},
		{"Concurrent access to disjoint ranges is safe", testConcurrentAccess},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			fsys, dir := open(t)
			c.run(&disk{T: t, FS: fsys, dir: dir})
		})
	}
}

// disk is the file system under test, with helpers that fail the test on an error. The helpers,
// such as open, take names relative to dir, in which "" is dir itself. The methods of the embedded
// FS, such as Open, take full names, which disk.path returns.
type disk struct {
	*testing.T
	vfs.FS
	dir string
}

func (d *disk) path(name string) string { return d.dir + "/" + name }

func (d *disk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d *disk) open(name string, mode vfs.Mode) vfs.File {
	d.Helper()
	f, err := d.Open(d.path(name), mode)
	d.must(err)
	d.Cleanup(func() { _ = f.Close() }) // the test may have closed it already
	return f
}

// createFile creates the named file with the given content.
func (d *disk) createFile(name, content string) {
	d.Helper()
	f := d.open(name, vfs.Write|vfs.Create)
	d.write(f, content, 0)
	d.must(f.Close())
}

func (d *disk) write(f vfs.File, content string, off int64) {
	d.Helper()
	if n, err := f.WriteAt([]byte(content), off); n != len(content) || err != nil {
		d.Fatalf("WriteAt(%d bytes, %d) = %d, %v; want a complete write", len(content), off, n, err)
	}
}

func (d *disk) wantFile(name, want string) {
	d.Helper()
	got, err := vfs.ReadFile(d, d.path(name))
	d.must(err)
	d.wantEqual(string(got), want)
}

func (d *disk) wantSize(f vfs.File, want int64) {
	d.Helper()
	got, err := f.Size()
	d.must(err)
	d.wantEqual(got, want)
}

func (d *disk) wantNames(dir string, want ...string) {
	d.Helper()
	got, err := d.List(d.path(dir))
	d.must(err)
	if len(got) == 0 && len(want) == 0 {
		return
	}
	d.wantEqual(got, want)
}

func (d *disk) wantEqual(got, want any) {
	d.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		d.Fatalf("-want +got\n%s", diff)
	}
}

func (d *disk) wantError(err, want error) {
	d.Helper()
	if !errors.Is(err, want) {
		d.Fatalf("got error %v, want %v", err, want)
	}
}

func (d *disk) wantAnyError(err error) {
	d.Helper()
	if err == nil {
		d.Fatal("got no error, want one")
	}
}

func testOpenModes(d *disk) {
	_, err := d.Open(d.path("none"), 0)
	d.wantError(err, fs.ErrNotExist)
	_, err = d.Open(d.path("none"), vfs.Write)
	d.wantError(err, fs.ErrNotExist)
	_, err = d.Open(d.path("nodir/none"), vfs.Write|vfs.Create)
	d.wantError(err, fs.ErrNotExist)
	_, err = d.Stat(d.path("none"))
	d.wantError(err, fs.ErrNotExist)
	_, err = d.Open(d.dir, 0)
	d.wantAnyError(err)

	d.must(d.open("one", vfs.Write|vfs.Create|vfs.Exclusive).Close())
	_, err = d.Open(d.path("one"), vfs.Write|vfs.Create|vfs.Exclusive)
	d.wantError(err, fs.ErrExist)

	d.write(d.open("one", vfs.Write|vfs.Create), "kept", 0)
	d.must(d.open("one", vfs.Write|vfs.Create).Close())
	d.wantFile("one", "kept")
}

func testReadBack(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.write(f, "world", 7)
	d.write(f, "hello", 0)
	d.write(f, "", 100) // an empty write does not extend the file
	d.wantFile("file", "hello\x00\x00world")
	d.wantSize(f, 12)
	d.must(f.Sync())

	p := make([]byte, 5)
	n, err := f.ReadAt(p, 7)
	d.wantEqual(n, 5)
	d.wantEqual(string(p), "world")
	if err != nil && !errors.Is(err, io.EOF) {
		d.Fatal(err)
	}
	n, err = f.ReadAt(p, 9)
	d.wantEqual(n, 3)
	d.wantError(err, io.EOF)
	n, err = f.ReadAt(p, 50)
	d.wantEqual(n, 0)
	d.wantError(err, io.EOF)
	_, err = f.ReadAt(p, -1)
	d.wantAnyError(err)
	info, err := d.Stat(d.path("file"))
	d.must(err)
	d.wantEqual(info, vfs.Info{SizeBytes: 12, Identity: info.Identity, Origin: info.Origin})
}

func testReadOnly(d *disk) {
	d.createFile("file", "bytes")
	f := d.open("file", 0)
	_, err := f.WriteAt([]byte("x"), 0)
	d.wantAnyError(err)
	d.wantAnyError(f.Truncate(1))
	d.wantFile("file", "bytes")
}

func testClosedFile(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.must(f.Close())
	_, err := f.ReadAt(make([]byte, 1), 0)
	d.wantError(err, fs.ErrClosed)
	_, err = f.WriteAt([]byte("x"), 0)
	d.wantError(err, fs.ErrClosed)
	d.wantError(f.Sync(), fs.ErrClosed)
	d.wantError(f.Truncate(0), fs.ErrClosed)
	_, err = f.Map(0)
	d.wantError(err, fs.ErrClosed)
	d.wantError(f.Close(), fs.ErrClosed)
}

func testTruncate(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.write(f, "0123456789", 0)
	d.must(f.Truncate(4))
	d.wantFile("file", "0123")
	d.must(f.Truncate(6))
	d.wantFile("file", "0123\x00\x00")
	d.must(f.Truncate(6))
	d.must(f.Truncate(0))
	d.wantFile("file", "")
}

func testAllocate(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.write(f, "bytes", 0)
	d.must(f.Allocate(2, 8))
	d.wantFile("file", "bytes\x00\x00\x00\x00\x00")
	d.must(f.Allocate(0, 3))
	d.wantSize(f, 10)
	d.must(f.Allocate(1<<20, 1<<16))
	d.wantSize(f, 1<<20+1<<16)
}

func testDiscard(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.must(f.Truncate(3 * vfs.AlignBytes))
	d.write(f, "before", vfs.AlignBytes-6)
	d.write(f, "behind", 2*vfs.AlignBytes)
	d.must(f.Discard(vfs.AlignBytes, vfs.AlignBytes))
	d.wantSize(f, 3*vfs.AlignBytes)
	all, err := vfs.ReadFile(d, d.path("file"))
	d.must(err)
	d.wantEqual(string(all[vfs.AlignBytes-6:vfs.AlignBytes])+string(all[2*vfs.AlignBytes:][:6]), "beforebehind")
}

func testMapping(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.must(f.Truncate(3 * vfs.AlignBytes))
	d.write(f, "before", vfs.AlignBytes)
	m, err := f.Map(2 * vfs.AlignBytes)
	d.must(err)
	d.wantEqual(len(m.Bytes()), 2*vfs.AlignBytes)
	d.wantEqual(string(m.Bytes()[vfs.AlignBytes:][:6]), "before")
	d.write(f, "after", vfs.AlignBytes)
	// "after" has overwritten all but the last byte of "before".
	d.wantEqual(string(m.Bytes()[vfs.AlignBytes:][:6]), "aftere")
	d.must(f.Close())
	d.must(d.Remove(d.path("file")))
	d.wantEqual(string(m.Bytes()[vfs.AlignBytes:][:6]), "aftere")
	d.must(m.Close())
	d.must(m.Close()) // closing twice is not an error
}

func testMapBeyondEnd(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.write(f, "bytes", 0)
	_, err := f.Map(6)
	var rangeErr *vfs.MapRangeError
	if !errors.As(err, &rangeErr) || fault.Of(err) != fault.Corrupt {
		d.Fatalf("got %v, want *MapRangeError", err)
	}
	_, err = f.Map(-1)
	d.wantAnyError(err)
	m, err := f.Map(0)
	d.must(err)
	d.wantEqual(len(m.Bytes()), 0)
	d.must(m.Close())
}

func testWriteThrough(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create|vfs.WriteThrough)
	d.must(f.Allocate(0, 4*vfs.AlignBytes))
	p := vfs.AlignedBytes(2 * vfs.AlignBytes)
	for i := range p {
		p[i] = byte(i % 251)
	}
	for _, off := range []int64{vfs.AlignBytes, 3 * vfs.AlignBytes} { // the second write extends the file
		n, err := f.WriteAt(p, off)
		d.must(err)
		d.wantEqual(n, len(p))
	}
	d.wantSize(f, 5*vfs.AlignBytes)
	got := make([]byte, 100)
	_, err := f.ReadAt(got, vfs.AlignBytes+7) // reads need no alignment
	d.must(err)
	d.wantEqual(bytes.Equal(got, p[7:107]), true)
	m, err := f.Map(5 * vfs.AlignBytes)
	d.must(err)
	d.wantEqual(bytes.Equal(m.Bytes()[3*vfs.AlignBytes:], p), true)
	d.must(m.Close())
	d.must(f.Sync())
}
