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
func writeHeaders(tb testing.TB) (one, two []byte, last uint64) {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	disk := memfs.New(memfs.WithoutCrashes())
	env := storagetest.Open(tb, disk)
	tx, err := env.Write()
	must(err)
	_, err = tx.WriteTree("tree")
	must(err)
	must(tx.Commit())
	last = uint64(env.LastCommit().Tx)
	must(env.Close())

	one, err = vfs.ReadFile(disk, storagetest.Dir+"/header.one")
	must(err)
	two, err = vfs.ReadFile(disk, storagetest.Dir+"/header.two")
	must(err)
	return one, two, last
}

// Salvage decodes the headers that the storage engine writes.
func TestHeader_MatchesStorageEngine(t *testing.T) {
	one, two, last := writeHeaders(t)
	h, why := salvage.DecodeHeader(two)
	if other, _ := salvage.DecodeHeader(one); other.Sequence > h.Sequence {
		h = other
	}
	if why != "" || h.Tx != last || h.NextPage == 0 || h.Env == [16]byte{} {
		t.Errorf("got %+v, %q, want transaction %d", h, why, last)
	}
}

// FuzzDecodeHeader checks that no input makes the decoder panic.
func FuzzDecodeHeader(f *testing.F) {
	one, _, _ := writeHeaders(f)
	f.Add(one)
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, why := salvage.DecodeHeader(b); why != "" && len(b) == 4096 {
			salvage.DecodeHeader(salvage.SealHeader(bytes.Clone(b)))
		}
	})
}
