package salvage_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// writeHeaders commits a transaction to a new environment and closes it. It returns both header
// files and the ID of the last transaction.
func writeHeaders(tb testing.TB) (first, second []byte, lastTx uint64) {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	disk := memfs.New(memfs.WithoutCrashTracking())
	env := storagetest.Open(tb, disk)
	tx, err := env.Write()
	must(err)
	_, err = tx.WriteTree("tree")
	must(err)
	must(tx.Commit())
	lastTx = uint64(env.LastCommit().Tx)
	must(env.Close())

	first, err = vfs.ReadFile(disk, storagetest.Dir+"/header.one")
	must(err)
	second, err = vfs.ReadFile(disk, storagetest.Dir+"/header.two")
	must(err)
	return first, second, lastTx
}

// Salvage decodes the headers that the storage engine writes.
func TestHeader_MatchesStorageEngine(t *testing.T) {
	first, second, lastTx := writeHeaders(t)
	h, problem := salvage.DecodeHeader(second)
	if other, _ := salvage.DecodeHeader(first); other.Sequence > h.Sequence {
		h = other
	}
	if problem != "" || h.Tx != lastTx || h.NextPage == 0 || h.Env == [16]byte{} {
		t.Errorf("decoded %+v with problem %q, want no problem, transaction %d, and non-zero NextPage and Env", h, problem, lastTx)
	}
}

// FuzzDecodeHeader checks that no input makes the decoder panic. A rejected input with the length
// of a header file, 4096 bytes, is decoded again with a correct checksum, so that the fuzzer
// reaches the code after the checksum test.
func FuzzDecodeHeader(f *testing.F) {
	first, _, _ := writeHeaders(f)
	f.Add(first)
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, problem := salvage.DecodeHeader(b); problem != "" && len(b) == 4096 {
			salvage.DecodeHeader(salvage.SealHeader(bytes.Clone(b)))
		}
	})
}
