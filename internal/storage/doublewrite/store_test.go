package doublewrite_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/page"
)

func TestWrite_IsDurableAfterFullDiskInterruptedCreation(t *testing.T) {
	t.Parallel()
	open := func(disk *memfs.FS) *doublewrite.Store {
		s, err := doublewrite.Open(doublewrite.Options{FS: disk, Dir: "."})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	disk := memfs.New()
	s := open(disk)
	images, want := []doublewrite.Image{{No: 3, Pages: 1}}, bytes.Repeat([]byte{7}, page.SizeBytes)
	s.Begin(0, 1)
	disk.SetSizeBytesMax(1)
	if err := s.Write(images, want); !errors.Is(err, vfs.ErrNoSpace) {
		t.Fatalf("got %v, want %v", err, vfs.ErrNoSpace)
	}
	disk.SetSizeBytesMax(0)
	if err := s.Write(images, want); err != nil {
		t.Fatal(err)
	}

	got := make([]byte, page.SizeBytes)
	found, err := open(disk.AfterCrash(memfs.SyncedOnly, 1)).Read(got, 3)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("the image is lost after a power cut: found %t, error %v", found, err)
	}
}
