package unique_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

const releasedDefinition = `{"Collection":"users","Fields":["A"],"CaseSensitive":true}`

func releasedID() []byte {
	hash := sha256.Sum256([]byte(releasedDefinition))
	return hash[:8]
}

// putReleasedIndex stores an index without a key version, in which documents "1" and "2" have the given
// strings. Its keys are the strings as they are spelled.
func (f *fixture) putReleasedIndex(tx *storage.WriteTx, values ...string) {
	entries, err := tx.WriteTree("unique-entries")
	f.must(err)
	for i, value := range values {
		id := []byte{'1' + byte(i)}
		f.put(tx, string(id), "Users", `"A":"`+value+`"`)
		encoded := append([]byte{'s', byte(len(value))}, value...)
		hash := sha256.Sum256(encoded)
		key := slices.Concat(encoded[:16], hash[:16])
		f.must(entries.Put(slices.Concat(releasedID(), []byte("d"), id), key))
		f.must(entries.Put(slices.Concat(releasedID(), []byte("k"), key, id), nil))
	}
	etag, err := f.store.LastEtag(tx)
	f.must(err)
	indexes, err := tx.WriteTree("unique-indexes")
	f.must(err)
	header := append(binary.BigEndian.AppendUint64(nil, uint64(etag)), make([]byte, 17)...)
	f.must(indexes.Put(releasedID(), append(header, releasedDefinition...)))
}

func TestIndex_RebuildsKeysOfEarlierRelease(t *testing.T) {
	t.Parallel()
	const first, second = "2024-05-01T10:00:00Z", "2024-05-01T12:00:00+02:00"
	f := newFixture(t, unique.Definition{Fields: []string{"A"}, CaseSensitive: true})
	defer f.close()
	f.must(f.env.Update(func(tx *storage.WriteTx) error {
		f.putReleasedIndex(tx, first, second)
		return nil
	}))
	f.must(f.check())
	write := func(id, value string) error {
		return f.env.Update(func(tx *storage.WriteTx) error {
			f.put(tx, id, "Users", `"B":1,"A":"`+value+`"`)
			return f.index.Enforce(tx, f.store)
		})
	}
	if write("3", "x") == nil {
		t.Error("a write was checked against old keys")
	}

	f.update()
	f.must(f.check())
	if got := f.report().TotalDuplicates; got != 1 {
		t.Errorf("got %d duplicates, want 1", got)
	}
	f.must(write("2", second))
	if err := write("3", "2024-05-01T10:00:00.0Z"); !errors.As(err, new(*unique.ViolationError)) {
		t.Errorf("got %v, want a violation", err)
	}
}

// A release without key versions must find the definition that matches the ID, and take the index for
// one that is being deleted.
func TestIndex_MakesEarlierReleaseRebuild(t *testing.T) {
	t.Parallel()
	f := newFixture(t, unique.Definition{Fields: []string{"A"}, CaseSensitive: true})
	defer f.close()
	f.update()
	f.must(f.env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("unique-indexes")
		header, _, err := tree.Get(releasedID())
		f.must(err)
		var d unique.Definition
		f.must(json.Unmarshal(header[25:], &d))
		text, err := json.Marshal(d)
		if header[24] != 1 || !bytes.Equal(text, []byte(releasedDefinition)) {
			t.Errorf("got flag %d and %s, want 1 and %s", header[24], text, releasedDefinition)
		}
		return err
	}))
}
