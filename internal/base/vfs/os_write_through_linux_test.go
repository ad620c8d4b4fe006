package vfs

import (
	"bytes"
	"os"
	"testing"
)

// A file system may accept O_DIRECT at open and then reject the first write with EINVAL. Unaligned
// memory provokes the same error. The write must still succeed, and so must later ones.
func TestWriteThrough_FallsBackToBufferedWrites(t *testing.T) {
	name := t.TempDir() + "/file"
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	w, err := openWriteThrough(name)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = w.close() }()
	p := AlignedBytes(2 * AlignBytes)[1 : 1+AlignBytes]
	for i := range p {
		p[i] = byte(i)
	}
	for i := range int64(3) {
		if n, err := w.writeAt(p, i*AlignBytes); n != len(p) || err != nil {
			t.Fatalf("write %d = %d, %v; want a full block and no error", i, n, err)
		}
	}
	got, err := os.ReadFile(name)
	if err != nil || !bytes.Equal(got, bytes.Repeat(p, 3)) {
		t.Errorf("read back %d bytes, %v; want the block three times", len(got), err)
	}
}

// The fallback for file systems without O_DSYNC, which syncs after each write, accepts writes until
// the file is closed. The test cannot observe the sync itself.
func TestWriteThrough_WritesWithoutDSync(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/file")
	if err != nil {
		t.Fatal(err)
	}
	w := &writeThrough{file: file, syncAfter: true}
	if n, err := w.writeAt([]byte("bytes"), 0); n != 5 || err != nil {
		t.Fatalf("writeAt = %d, %v; want 5 and no error", n, err)
	}
	if err := w.close(); err != nil {
		t.Fatal(err)
	}
	if _, err := w.writeAt([]byte("bytes"), 0); err == nil {
		t.Error("writeAt succeeded on a closed file, want an error")
	}
}

// Without preallocation, Allocate extends the file. It never shrinks it.
func TestOSFile_ExtendOnlyGrows(t *testing.T) {
	f, err := openOSFile(t.TempDir()+"/file", Write|Create)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte("bytes"), 0); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ to, want int64 }{{3, 5}, {5, 5}, {9, 9}} {
		if err := f.extend(step.to); err != nil {
			t.Fatal(err)
		}
		if got, err := f.Size(); got != step.want || err != nil {
			t.Errorf("extended to %d: got %d bytes, %v, want %d", step.to, got, err, step.want)
		}
	}
}
