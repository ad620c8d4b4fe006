package storage_test

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// pageCacheFS gives mappings a model of the page cache, which only their advice fills.
type pageCacheFS struct {
	vfs.FS
	resident map[int64]bool // by page number
	reads    int            // requests that needed the disk
}

type pageCacheFile struct {
	vfs.File
	fs *pageCacheFS
}

type pageCacheMapping struct {
	vfs.Mapping
	fs *pageCacheFS
}

func (fs *pageCacheFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := fs.FS.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return pageCacheFile{f, fs}, nil
}

func (f pageCacheFile) Map(length int64) (vfs.Mapping, error) {
	m, err := f.File.Map(length)
	return pageCacheMapping{m, f.fs}, err
}

func (pageCacheMapping) AdviseRandom() error         { return nil }
func (m pageCacheMapping) IsResident(off int64) bool { return m.fs.resident[off/page.SizeBytes] }

func (m pageCacheMapping) WillNeed(off, length int64) {
	before := len(m.fs.resident)
	for i := max(off, 0); i < off+length; i += page.SizeBytes {
		m.fs.resident[i/page.SizeBytes] = true
	}
	if len(m.fs.resident) > before {
		m.fs.reads++
	}
}

func TestReadAhead_FollowsAccessPattern(t *testing.T) {
	t.Parallel()
	const keys, keysPerPage, gets, runPages = 16_000, 8, 30, 60
	opts := storagetest.InMemory()
	fs := &pageCacheFS{FS: opts.FS, resident: map[int64]bool{}}
	opts.FS = fs
	env := storagetest.NewEnvWith(t, opts)
	defer env.MustClose(t)
	env.MustView(t, func(tx storage.Tx) {
		if !tx.(*storage.ReadTx).InMemory() {
			t.Skip("the data file is not mapped")
		}
	})
	key := func(i int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(i)) }
	env.MustUpdate(t, func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("t")
		for i := 0; i < keys && err == nil; i++ {
			err = tree.Put(key(i), make([]byte, 950))
		}
		if err != nil {
			return err
		}
		return tree.Put(key(keys), make([]byte, runPages*page.SizeBytes))
	})
	env.Options.MaxUnflushedBytes = 1 // ends the warm-up after one read
	env.Reopen(t)

	get := func(i int) {
		env.MustView(t, func(tx storage.Tx) {
			tree, _ := tx.Tree("t")
			if _, ok, err := tree.Get(key(i)); !ok || err != nil {
				t.Fatalf("Get(%d) = %v, %v", i, ok, err)
			}
		})
	}
	evictAll := func() { fs.resident, fs.reads = map[int64]bool{}, 0 }
	get(0)
	before, rng := len(fs.resident), rand.New(rand.NewPCG(1, 1))
	for range gets {
		get(rng.IntN(keys))
	}
	if got := len(fs.resident) - before; got < gets/2 || got > 3*gets {
		t.Errorf("%d random gets read %d pages, want about one each", gets, got)
	}

	// The later scans must notice that the pages of the earlier ones are gone.
	for _, backward := range []bool{false, true, false} {
		evictAll()
		for i := range keys {
			if backward {
				i = keys - 1 - i
			}
			get(i)
		}
		if pages := keys / keysPerPage; len(fs.resident) < pages*3/4 || fs.reads > pages/16 {
			t.Errorf("backward = %v: a scan of %d pages read %d in %d requests", backward, pages, len(fs.resident), fs.reads)
		}
	}
	for range 2 {
		evictAll()
		get(keys)
		if len(fs.resident) < runPages {
			t.Errorf("a value of %d pages read %d", runPages, len(fs.resident))
		}
	}
}

func TestReadAhead_FollowsScanOfLongValues(t *testing.T) {
	t.Parallel()
	const values, runPages = 4, 40
	opts := storagetest.InMemory()
	fs := &pageCacheFS{FS: opts.FS, resident: map[int64]bool{}}
	opts.FS = fs
	env := storagetest.NewEnvWith(t, opts)
	defer env.MustClose(t)
	env.MustUpdate(t, func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("t")
		for i := byte(0); i < values && err == nil; i++ {
			err = tree.Put([]byte{i}, make([]byte, runPages*page.SizeBytes))
		}
		return err
	})
	env.Options.MaxUnflushedBytes = 1 // ends the warm-up after one read
	env.Reopen(t)
	env.MustView(t, func(tx storage.Tx) {
		if !tx.(*storage.ReadTx).InMemory() {
			t.Skip("the data file is not mapped")
		}
		tree, _ := tx.Tree("t")
		for i := range byte(2) {
			_, _, err := tree.Get([]byte{i})
			must(t, err)
			if got, want := len(fs.resident) >= values*runPages, i == 1; got != want {
				t.Errorf("after value %d, %d pages are in memory; want all = %v", i, len(fs.resident), want)
			}
		}
	})
}
