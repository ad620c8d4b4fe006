package salvagetest

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// BuildRaw creates an environment that stores the given values where a table would store its rows
// (see package section), but without a table or its B+trees. The values need not be valid rows, so
// tests use it for rows that no store would write.
func BuildRaw(t testing.TB, values ...[]byte) *memfs.FS {
	t.Helper()
	return BuildRawDeleted(t, 0, values...)
}

// BuildRawDeleted is like BuildRaw, but then deletes the first n values, without tombstones.
func BuildRawDeleted(t testing.TB, n int, values ...[]byte) *memfs.FS {
	t.Helper()
	disk := memfs.New(memfs.WithoutCrashTracking())
	env, err := storage.Open(storage.Options{
		FS: disk, Dir: Dir, Now: func() time.Time { return time.Unix(1e9, 0) }, Rand: rand.New(rand.NewPCG(1, 2)), ManualFlush: true,
	})
	must(t, err)
	var toDelete []section.RowID
	must(t, env.Update(func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("raw")
		if err != nil {
			return err
		}
		for i, value := range values {
			id, err := rows.Insert(value)
			if err != nil {
				return err
			}
			if i < n {
				toDelete = append(toDelete, id)
			}
		}
		return nil
	}))
	must(t, env.Flush()) // otherwise the deleted rows would never reach the data file
	must(t, env.Update(func(tx *storage.WriteTx) error {
		rows, err := tx.WriteSections("raw")
		if err != nil {
			return err
		}
		for _, id := range toDelete {
			if err := rows.Delete(id); err != nil {
				return err
			}
		}
		return nil
	}))
	must(t, env.Close())
	return disk
}

// Fields returns the fields of a valid document row without a collection, for tests to modify. In
// order, they are the lowercase ID, the ID, the etag, the change vector, the modification time, the
// flags, the collection's key, the collection's name, and the body. The constants docrow.FieldKey
// to docrow.FieldData are their positions in the slice.
func Fields(id string, etag int64, body []byte) [][]byte {
	return [][]byte{
		docrow.AppendFolded(nil, id), []byte(id), binary.BigEndian.AppendUint64(nil, uint64(etag)), []byte("A:1-2ZYfAzcv8Ee+U/12oFmTJQ"),
		binary.BigEndian.AppendUint64(nil, uint64(docrow.TimeToTicks(time.Unix(1e9, 0)))), make([]byte, 4),
		[]byte("@empty\x00"), []byte("@empty"), body,
	}
}

// Row returns an encoded document row.
func Row(t testing.TB, id string, etag int64, text string) []byte {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return row.Append(nil, docrow.DocumentKind, Fields(id, etag, doc)...)
}
