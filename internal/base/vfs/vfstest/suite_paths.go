package vfstest

import (
	"bytes"
	"errors"
	"io/fs"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

func testDirectories(d *disk) {
	d.must(d.MkdirAll(d.path("a/b/c")))
	d.must(d.MkdirAll(d.path("a/b/c")))
	d.createFile("a/z", "z")
	d.createFile("a/y", "y")
	d.wantNames("a", "b", "y", "z")
	d.wantNames("a/b/c")
	info, err := d.Stat(d.path("a/b"))
	d.must(err)
	d.wantEqual(info, vfs.Info{IsDir: true})
	d.must(d.SyncDir(d.path("a")))

	d.wantAnyError(d.Remove(d.path("a")))           // not empty
	d.wantAnyError(d.MkdirAll(d.path("a/z/below"))) // a file is in the way
	d.wantAnyError(d.MkdirAll(d.path("a/z")))
	_, err = d.List(d.path("none"))
	d.wantError(err, fs.ErrNotExist)
	d.wantError(d.SyncDir(d.path("none")), fs.ErrNotExist)
	d.wantError(d.Remove(d.path("none")), fs.ErrNotExist)

	d.must(d.Remove(d.path("a/y")))
	d.must(d.Remove(d.path("a/b/c")))
	d.wantNames("a", "b", "z")
	d.must(d.RemoveAll(d.path("a")))
	d.must(d.RemoveAll(d.path("a")))
	d.wantNames("")
}

// testRename renames files and a directory. At the end, it checks that a file cannot replace a
// directory, and that a directory cannot be moved into itself.
func testRename(d *disk) {
	d.must(d.MkdirAll(d.path("to")))
	d.createFile("one", "1")
	d.createFile("two", "2")
	d.must(d.Rename(d.path("one"), d.path("two")))
	d.wantFile("two", "1")
	d.must(d.Rename(d.path("two"), d.path("two")))
	d.must(d.Rename(d.path("two"), d.path("to/three")))
	d.wantNames("", "to")
	d.wantFile("to/three", "1")
	d.wantError(d.Rename(d.path("none"), d.path("some")), fs.ErrNotExist)
	d.wantError(d.Rename(d.path("to/three"), d.path("nodir/three")), fs.ErrNotExist)

	d.must(d.Rename(d.path("to"), d.path("moved")))
	d.wantFile("moved/three", "1")
	d.createFile("file", "f")
	d.wantAnyError(d.Rename(d.path("file"), d.path("moved")))
	d.wantAnyError(d.Rename(d.path("moved"), d.path("moved/below")))
}

func testRemovedWhileOpen(d *disk) {
	f := d.open("file", vfs.Write|vfs.Create)
	d.write(f, "old", 0)
	d.must(d.Remove(d.path("file")))
	d.createFile("file", "other")
	d.write(f, "new", 0)
	got := make([]byte, 3)
	if n, _ := f.ReadAt(got, 0); n != 3 {
		d.Fatalf("read %d bytes of a removed file, want 3", n)
	}
	d.wantEqual(string(got), "new")
	d.wantFile("file", "other")
	d.must(f.Close())
}

func testLock(d *disk) {
	first, err := d.Lock(d.path("lock"))
	d.must(err)
	_, err = d.Lock(d.path("lock"))
	var locked *vfs.LockedError
	if !errors.As(err, &locked) || fault.Of(err) != fault.Unavailable {
		d.Fatalf("got %v, want *LockedError", err)
	}
	d.wantEqual(locked.Name, d.path("lock"))
	d.must(first.Close())
	second, err := d.Lock(d.path("lock"))
	d.must(err)
	d.must(second.Close())
}

func testWriteFileDurable(d *disk) {
	d.must(vfs.WriteFileDurable(d, d.path("file"), []byte("a long first version")))
	d.must(vfs.WriteFileDurable(d, d.path("file"), []byte("second")))
	d.wantFile("file", "second")
	d.wantNames("", "file")
	d.wantError(vfs.WriteFileDurable(d, d.path("nodir/file"), nil), fs.ErrNotExist)
}

// testConcurrentAccess writes some pages from several goroutines, while others read the remaining
// pages through ReadAt and through a mapping. It is meant to run under the race detector.
func testConcurrentAccess(d *disk) {
	const pages = 8
	f := d.open("file", vfs.Write|vfs.Create)
	d.must(f.Truncate(pages * vfs.AlignBytes))
	m, err := f.Map(pages * vfs.AlignBytes)
	d.must(err)
	var wg sync.WaitGroup
	for i := range pages / 2 {
		writeOff, readOff := int64(2*i)*vfs.AlignBytes, int64(2*i+1)*vfs.AlignBytes
		wg.Go(func() {
			for round := range 50 {
				page := bytes.Repeat([]byte{byte(round)}, vfs.AlignBytes)
				if _, err := f.WriteAt(page, writeOff); err != nil {
					d.Error(err)
				}
			}
		})
		wg.Go(func() {
			page := make([]byte, vfs.AlignBytes)
			for range 50 {
				if _, err := f.ReadAt(page, readOff); err != nil {
					d.Error(err)
				}
				if !bytes.Equal(page, m.Bytes()[readOff:readOff+vfs.AlignBytes]) {
					d.Error("the mapping and ReadAt differ")
				}
			}
		})
	}
	wg.Wait()
	d.must(m.Close())
}
