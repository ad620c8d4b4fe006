package values

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// No chunk of a snapshot may leave the store unable to receive the next snapshot.
func FuzzStageChunk(f *testing.F) {
	fieldCounts := map[byte]int{0: 2, exchangeRecord: exchangeFields, transactionRecord: transactionFields}
	for _, number := range []byte{0, exchangeRecord, transactionRecord} {
		record := []byte{number}
		for range fieldCounts[number] {
			record = appendField(record, encodeNumber(1))
		}
		f.Add(record)
	}
	f.Fuzz(func(t *testing.T, chunk []byte) {
		store, err := Open(storagetest.Open(t, memfs.New()))
		if err != nil {
			t.Fatal(err)
		}
		stageErr := store.StageChunk(chunk)
		if err := store.DropStaged(); err != nil {
			t.Errorf("DropStaged() = %v after StageChunk() = %v, want nil", err, stageErr)
		}
	})
}
