package storage_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/zeebo/xxh3"
)

const (
	dataFile  = storagetest.Dir + "/data"
	headerOne = storagetest.Dir + "/header.one"
	headerTwo = storagetest.Dir + "/header.two"
)

// crashedDisk returns a disk with an environment after a power cut, and the digests of all its
// states, starting with the empty one. Of its 60 commits, the first 41 were flushed and synced, and
// the others are only in the journals.
func crashedDisk(t *testing.T, seed uint64) (*memfs.FS, []uint64) {
	t.Helper()
	disk := memfs.New()
	return crashedDiskWith(t, storagetest.Options(disk), disk, seed)
}

// crashedDiskWith is like crashedDisk, with the given options, whose FS must be disk.
func crashedDiskWith(t *testing.T, opts storage.Options, disk *memfs.FS, seed uint64) (*memfs.FS, []uint64) {
	t.Helper()
	w := storagetest.NewWorkload(seed)
	env, err := storage.Open(opts)
	must(t, err)
	digests := []uint64{w.Digest()}
	for i := range 60 {
		must(t, w.Commit(env))
		digests = append(digests, w.Digest())
		if i == 25 || i == 40 {
			must(t, env.Flush())
			must(t, env.Sync())
		}
	}
	crashed := disk.AfterCrash(memfs.SyncedOnly, 0)
	must(t, env.Close())
	return crashed, digests
}

func TestOpen_FallsBackToIntactHeader(t *testing.T) {
	flip := func(b []byte) []byte { b[50]++; return b }
	for _, file := range []string{headerOne, headerTwo} {
		for damageKind, change := range map[string]func([]byte) []byte{
			"flip": flip, "cut": func(b []byte) []byte { return b[:100] }, "empty": func([]byte) []byte { return nil },
		} {
			disk, digests := crashedDisk(t, 3)
			disk.Corrupt(file, change)
			env := storagetest.Open(t, disk)
			if got := envDigest(t, env); got != digests[len(digests)-1] {
				t.Errorf("%s of %s: recovered the wrong state", damageKind, file)
			}
			must(t, env.Close())
		}
	}
	disk, _ := crashedDisk(t, 3)
	disk.Corrupt(headerOne, flip)
	disk.Corrupt(headerTwo, flip)
	var corrupt *storage.CorruptError
	if _, err := storage.Open(storagetest.Options(disk)); !errors.As(err, &corrupt) {
		t.Errorf("both damaged: got %v, want *CorruptError", err)
	}
}

func TestOpen_RejectsNewerFormatWithoutChanges(t *testing.T) {
	disk, _ := crashedDisk(t, 4)
	disk.Corrupt(headerTwo, func(b []byte) []byte {
		binary.LittleEndian.PutUint32(b[8:], storage.FormatVersion+1)        // version
		binary.LittleEndian.PutUint64(b[len(b)-8:], xxh3.Hash(b[:len(b)-8])) // checksum
		return b
	})
	before := fingerprintFiles(t, disk)
	var newer *storage.NewerFormatError
	_, err := storage.Open(storagetest.Options(disk))
	if !errors.As(err, &newer) || newer.Found != storage.FormatVersion+1 {
		t.Fatalf("got %v, want *NewerFormatError", err)
	}
	if fingerprintFiles(t, disk) != before {
		t.Error("the failed Open modified files")
	}
}

// Commits by a newer release are in records that this release cannot read. Recovery must not
// mistake them for the end of the log. The test edits the header of the last record, which has the
// hash at offset 8 and the version at offset 16.
func TestOpen_RejectsNewerJournalWithoutChanges(t *testing.T) {
	disk, _ := crashedDisk(t, 4)
	lastJournal, at, newestTx := "", 0, uint64(0)
	for _, name := range activeJournals(t, disk) {
		b, err := vfs.ReadFile(disk, name)
		must(t, err)
		for off := 0; off < len(b); off += journal.BlockBytes {
			if h, _, err := journal.ReadHeader(b[off:]); err == nil && h.Tx > newestTx {
				lastJournal, at, newestTx = name, off, h.Tx
			}
		}
	}
	disk.Corrupt(lastJournal, func(b []byte) []byte {
		binary.LittleEndian.PutUint16(b[at+16:], journal.Version+1)
		b[at+8]++ // a newer version may compute the hash differently
		return b
	})
	before := fingerprintFiles(t, disk)
	for _, ignore := range []bool{false, true} {
		opts := storagetest.Options(disk)
		opts.IgnoreInvalidJournal = ignore
		_, err := storage.Open(opts)
		newer, ok := errors.AsType[*storage.NewerFormatError](err)
		if !ok || newer.Found != journal.Version+1 || newer.Readable != journal.Version {
			t.Fatalf("with IgnoreInvalidJournal = %v: got %v, want *NewerFormatError with both versions", ignore, err)
		}
		if fingerprintFiles(t, disk) != before {
			t.Error("the failed Open modified files")
		}
	}
	// With the original hash restored, the record is recognized as one of the current version whose
	// version field is corrupt. An invalid last record looks like a torn write, so Open succeeds.
	disk.Corrupt(lastJournal, func(b []byte) []byte { b[at+8]--; return b })
	storagetest.Open(t, disk)
}

// fingerprintFiles returns the name, size and hash of every file except the lock.
func fingerprintFiles(t *testing.T, disk *memfs.FS) string {
	t.Helper()
	var all strings.Builder
	for _, name := range disk.Files() {
		if strings.HasSuffix(name, "/lock") {
			continue
		}
		b, err := vfs.ReadFile(disk, name)
		must(t, err)
		fmt.Fprintf(&all, "%s %d %x\n", name, len(b), xxh3.Hash(b))
	}
	return all.String()
}

func TestOpen_DetectsMissingDataFile(t *testing.T) {
	disk, _ := crashedDisk(t, 5)
	must(t, disk.Remove(dataFile))
	var corrupt *storage.CorruptError
	if _, err := storage.Open(storagetest.Options(disk)); !errors.As(err, &corrupt) {
		t.Errorf("got %v, want *CorruptError", err)
	}
}

func TestOpen_IgnoreInvalidJournalDropsLaterCommits(t *testing.T) {
	disk, digests := crashedDisk(t, 6)
	journals, err := disk.List(storagetest.Dir + "/journals")
	must(t, err)
	second := journals[1] // the first journal is the one that the header points to; spares sort last
	disk.Corrupt(storagetest.Dir+"/journals/"+second, func(b []byte) []byte { b[300]++; return b })
	var corrupt *storage.CorruptError
	if _, err := storage.Open(storagetest.Options(disk)); !errors.As(err, &corrupt) {
		t.Fatalf("got %v, want *CorruptError", err)
	}
	opts := storagetest.Options(disk)
	opts.IgnoreInvalidJournal = true
	env, err := storage.Open(opts)
	must(t, err)
	if got := envDigest(t, env); got == digests[len(digests)-1] {
		t.Error("nothing was lost: the test damaged the wrong place")
	}
	must(t, env.Update(func(tx *storage.WriteTx) error { _, err := tx.WriteTree("new"); return err }))
	must(t, env.Close())
	storagetest.Open(t, disk) // the option is no longer needed
}

// The test corrupts every page from page 3 on, which leaves the two reserved pages and the free
// space bitmap intact.
func TestRead_CorruptPageFailsEnvironment(t *testing.T) {
	disk, w := memfs.New(), storagetest.NewWorkload(8)
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	for range 30 {
		must(t, w.Commit(env))
	}
	must(t, env.Close())
	disk.Corrupt(dataFile, func(b []byte) []byte {
		for i := 3 * 8192; i < len(b); i += 8192 {
			b[i+5000]++
		}
		return b
	})
	env, err = storage.Open(storagetest.Options(disk))
	must(t, err)
	defer env.Close()
	var corrupt *storage.CorruptError
	err = env.View(func(tx *storage.ReadTx) error { _, err := storagetest.ReadDigest(tx); return err })
	if !errors.As(err, &corrupt) || corrupt.Page == 0 {
		t.Fatalf("got %v, want *CorruptError with a page", err)
	}
	err = env.Update(func(*storage.WriteTx) error { return nil })
	var failed *storage.FailedError
	if !errors.As(err, &failed) || fault.Of(err) != fault.Corrupt {
		t.Errorf("got %v, want *FailedError of kind corrupt", err)
	}
}

// damageEachPage changes one byte in each page.
func damageEachPage(b []byte) []byte {
	b = bytes.Clone(b)
	for off := 100; off < len(b); off += page.SizeBytes {
		b[off] ^= 1
	}
	return b
}

// Having verified one version of a page proves nothing about the next one.
func TestRead_VerifiesAPageAgainAfterItWasWritten(t *testing.T) {
	disk := memfs.New()
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	defer env.Close()
	for _, value := range []string{"first", "other"} {
		must(t, put(env, "key", value))
		must(t, env.Flush())
		if value == "first" {
			must(t, env.View(func(tx *storage.ReadTx) error { get(t, tx, "key"); return nil }))
		}
	}
	disk.Corrupt(dataFile, damageEachPage)
	err = env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		_, _, err := tree.Get([]byte("key"))
		return err
	})
	if _, ok := errors.AsType[*storage.CorruptError](err); !ok {
		t.Errorf("got %v, want *CorruptError", err)
	}
}
