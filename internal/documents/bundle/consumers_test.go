package bundle_test

import (
	"encoding/binary"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// Reading detects malformed consumer records. Check also detects impossible positions. A record is
// the version byte, 1, followed by the position.
func TestConsumers_DetectsCorruption(t *testing.T) {
	recordAt := func(n uint64) []byte { return binary.BigEndian.AppendUint64([]byte{1}, n) }
	for name, c := range map[string]struct {
		record   []byte
		readable bool
	}{
		"short": {recordAt(0)[:5], false}, "newer version": {append([]byte{2}, recordAt(0)[1:]...), false},
		"beyond the last etag": {recordAt(7), true}, "negative": {recordAt(1 << 63), true},
	} {
		env, store := openEnv(t, memfs.New(memfs.WithoutCrashTracking())), newStore(t)
		must(t, env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("consumers")
			must(t, err)
			return tree.Put([]byte("a"), c.record)
		}))
		must(t, env.View(func(tx *storage.ReadTx) error {
			for _, err := range store.Consumers(tx) {
				if (err == nil) != c.readable || err != nil && fault.Of(err) != fault.Corrupt {
					t.Errorf("%s: Consumers returned %v, want a corruption error only for a malformed record", name, err)
				}
			}
			found := 0
			for err := range store.Check(tx) {
				if found++; fault.Of(err) != fault.Corrupt {
					t.Errorf("%s: Check returned %v, want an error of kind corrupt", name, err)
				}
			}
			if found != 1 {
				t.Errorf("%s: the check found %d problems, want 1", name, found)
			}
			return nil
		}))
		must(t, env.Close())
	}
}
