package compression_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

const pageBytes = 8192 // page size of the data file

// fallbackCounter is a slog.Handler that counts how often the service reads a dictionary from a
// copy.
type fallbackCounter struct{ count int }

func (c *fallbackCounter) Enabled(context.Context, slog.Level) bool { return true }
func (c *fallbackCounter) WithAttrs([]slog.Attr) slog.Handler       { return c }
func (c *fallbackCounter) WithGroup(string) slog.Handler            { return c }
func (c *fallbackCounter) Handle(_ context.Context, record slog.Record) error {
	if record.Message == "dictionary read from a copy" {
		c.count++
	}
	return nil
}

// flushedDisk returns a disk whose data file holds values without a dictionary and values for each
// of two dictionaries.
func flushedDisk(t *testing.T) (*memfs.FS, map[string][]byte) {
	t.Helper()
	disk := memfs.New()
	s := openStore(t, disk, compression.Options{})
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)
	orders.Era = 1
	s.retrain(t, orders, all)
	s.close(t)
	return disk, all
}

// The test destroys each page in turn, in a fresh clone of the disk that AfterCrash makes. Every
// value whose own pages survive must be readable, through the registry or the copies.
func TestDamage_FallsBackToCopies(t *testing.T) {
	disk, all := flushedDisk(t)
	const data = storagetest.Dir + "/data"
	info, err := disk.Stat(data)
	if err != nil {
		t.Fatal(err)
	}
	log := &fallbackCounter{}
	readable, lost := 0, 0
	for no := range info.SizeBytes / pageBytes {
		if testing.Short() && no%4 != 0 {
			continue
		}
		damaged := disk.AfterCrash(memfs.SyncedOnly, 0)
		damaged.Corrupt(data, func(b []byte) []byte {
			for i := range pageBytes {
				b[int(no)*pageBytes+i] ^= 0x5a
			}
			return b
		})
		env, err := storage.Open(storagetest.Options(damaged))
		if err != nil {
			// Open itself needs the destroyed page, a free space bitmap or a recently written page;
			// the tests of package storage cover these cases
			continue
		}
		svc, err := compression.Open(compression.Options{
			Env: env, FS: damaged, Dir: storagetest.Dir, Logger: slog.New(log), ManualTraining: true,
			Now: func() time.Time { return time.Unix(0, 0) }, Rand: newSeededRand(),
		})
		if err != nil {
			t.Fatalf("page %d destroyed: %v", no, err)
		}
		pageReadable, pageLost := readSurvivingValues(t, svc, env, all, no)
		readable, lost = readable+pageReadable, lost+pageLost
		if err := svc.Close(); err != nil {
			t.Fatal(err)
		}
		_ = env.Close() // reading corrupt pages may have failed the environment
	}
	t.Logf("%d values read, %d lost with their own pages, %d dictionaries read from a copy", readable, lost, log.count)
	if log.count == 0 || readable == 0 {
		t.Error("no dictionary was read from a copy, or no value was readable, so the fallback was not exercised")
	}
}

// readSurvivingValues checks every value whose own pages are intact after page no was destroyed,
// and returns the numbers of readable and lost values.
func readSurvivingValues(t *testing.T, svc *compression.Service, env *storage.Env, all map[string][]byte, no int64) (readable, lost int) {
	t.Helper()
	err := env.View(func(tx *storage.ReadTx) error {
		tree, found := tx.Tree(valuesTree)
		if !found {
			return fmt.Errorf("page %d destroyed: the values tree is missing, but no error was reported", no)
		}
		for key, want := range all {
			stored, found, err := tree.Get([]byte(key))
			if err != nil {
				lost++
				continue
			}
			got, err := svc.Decompress(tx, nil, stored)
			if !found || err != nil || !bytes.Equal(got, want) {
				return fmt.Errorf("page %d destroyed: want the original value of %q; found %v, error %w", no, key, found, err)
			}
			readable++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return readable, lost
}

// A tool without an open environment can read all values with either file of copies, and both files
// match the registry.
func TestDamage_EachCopyIsEnough(t *testing.T) {
	disk, all := flushedDisk(t)
	s := openStore(t, disk, compression.Options{})
	defer s.close(t)
	for _, name := range zdict.CopyNames() {
		file, err := vfs.ReadFile(disk, storagetest.Dir+"/"+name)
		if err != nil {
			t.Fatal(err)
		}
		copies, err := zdict.DecodeCopies(file, nil)
		if err != nil {
			t.Fatal(err)
		}
		set, err := zdict.NewSet()
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range copies.Dictionaries {
			if err := set.Add(d); err != nil {
				t.Fatal(err)
			}
		}
		s.view(t, func(tx *storage.ReadTx) {
			for key, want := range all {
				got, err := set.Append(nil, storedValue(t, tx, key))
				if err != nil || !bytes.Equal(got, want) {
					t.Fatalf("with the dictionaries of %s, want the original value of %q; error %v", name, key, err)
				}
			}
			list, err := compression.Dictionaries(tx, disk, storagetest.Dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(list, copies.Dictionaries); diff != "" {
				t.Errorf("registry (-) and %s (+) differ:\n%s", name, diff)
			}
		})
	}
}

// Open rewrites files of copies that are missing or corrupt.
func TestOpen_RepairsCopies(t *testing.T) {
	disk, all := flushedDisk(t)
	firstFile, secondFile := storagetest.Dir+"/"+zdict.CopyNames()[0], storagetest.Dir+"/"+zdict.CopyNames()[1]
	wantRepaired := func(what string, corrupt func(disk *memfs.FS)) {
		t.Helper()
		damaged := disk.AfterCrash(memfs.SyncedOnly, 0)
		corrupt(damaged)
		_, readErr := compression.ReadCopies(damaged, storagetest.Dir, nil)
		if fault.Of(readErr) != fault.Corrupt && !isMissing(readErr) {
			t.Errorf("%s: ReadCopies error = %v, want corruption or a missing file", what, readErr)
		}
		s := openStore(t, damaged, compression.Options{})
		defer s.close(t)
		s.wantValues(t, all)
		s.check(t)
		if _, err := compression.ReadCopies(damaged, storagetest.Dir, nil); err != nil {
			t.Errorf("%s: ReadCopies after Open = %v, want nil", what, err)
		}
	}
	remove := func(names ...string) func(*memfs.FS) {
		return func(disk *memfs.FS) {
			for _, name := range names {
				if err := disk.Remove(name); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	flip := func(names ...string) func(*memfs.FS) {
		return func(disk *memfs.FS) {
			for _, name := range names {
				disk.Corrupt(name, func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
			}
		}
	}
	wantRepaired("first removed", remove(firstFile))
	wantRepaired("second removed", remove(secondFile))
	wantRepaired("both removed", remove(firstFile, secondFile))
	wantRepaired("first damaged", flip(firstFile))
	wantRepaired("second damaged", flip(secondFile))
	wantRepaired("both damaged", flip(firstFile, secondFile))
}

// Copies in a newer format must not be repaired as if they were corrupt, because that would destroy
// them. The test sets the file's version (offset 8) to 2, and recomputes its checksum (offset 24).
func TestOpen_LeavesNewerCopiesAlone(t *testing.T) {
	disk, _ := flushedDisk(t)
	name := storagetest.Dir + "/" + zdict.CopyNames()[0]
	disk.Corrupt(name, func(b []byte) []byte {
		binary.LittleEndian.PutUint32(b[8:], 2)
		sum := xxh3.New()
		_, _ = sum.Write(b[:24])
		_, _ = sum.Write(b[32:])
		binary.LittleEndian.PutUint64(b[24:], sum.Sum64())
		return b
	})
	before, err := vfs.ReadFile(disk, name)
	if err != nil {
		t.Fatal(err)
	}
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	_, err = compression.Open(compression.Options{
		Env: env, FS: disk, Dir: storagetest.Dir, ManualTraining: true, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if newer, ok := errors.AsType[*zdict.NewerFormatError](err); !ok || newer.Found != 2 || newer.Readable != 1 {
		t.Errorf("got %v, want *NewerFormatError with both versions", err)
	}
	if after, err := vfs.ReadFile(disk, name); err != nil || !bytes.Equal(before, after) {
		t.Errorf("Open changed or removed the file in the newer format (read error: %v)", err)
	}
}

func isMissing(err error) bool { return err != nil && errors.Is(err, fs.ErrNotExist) }
