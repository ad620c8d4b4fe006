package index_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

// openOrdersIndex opens a database with one index, and waits for the index.
func openOrdersIndex(t *testing.T, fs *memfs.FS, configure ...func(*index.Options)) (*testDatabase, *index.Index) {
	t.Helper()
	db := openDatabaseOn(t, fs, append(configure, func(o *index.Options) { o.Now = time.Now })...)
	must(t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`), nil))
	x, err := db.indexes.Index("A")
	must(t, err)
	must(t, x.Wait(t.Context()))
	return db, x
}

func rowsAndEtag(t *testing.T, x *index.Index) (rows int, etag int64) {
	t.Helper()
	must(t, x.Wait(t.Context()))
	snapshot, err := x.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	return snapshot.Reader.RowCount(), snapshot.Etag
}

func TestIndex_RepeatsOnlyDeferredBatchesAfterPowerCut(t *testing.T) {
	for _, test := range []struct {
		name               string
		beforeCut          func(*testDatabase, *index.Index)
		wantRows, remapped int
	}{
		{"immediately", func(*testDatabase, *index.Index) {}, 3, 2},
		{"after a pause", func(*testDatabase, *index.Index) { <-time.After(3 * time.Second) }, 3, 0},
		// The tombstone may be purged as soon as the index has processed it.
		{"after a delete", func(db *testDatabase, x *index.Index) {
			db.put("Orders", map[string]string{"orders/0": ""})
			must(db.t, x.Wait(db.t.Context()))
		}, 2, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			fs := memfs.New()
			db, x := openOrdersIndex(t, fs)
			defer db.close()
			db.put("Orders", map[string]string{"orders/0": `{"N":0}`})
			<-time.After(3 * time.Second)
			etags := map[int64]bool{}
			for _, id := range []string{"orders/1", "orders/2"} {
				db.put("Orders", map[string]string{id: `{"N":1}`})
				_, etag := rowsAndEtag(t, x)
				etags[etag] = true
			}
			test.beforeCut(db, x)

			recovered, x := openOrdersIndex(t, fs.AfterCrash(memfs.SyncedOnly, 0))
			defer recovered.close()
			rows, etag := rowsAndEtag(t, x)
			if got := int(recovered.indexes.MappedCount()); rows != test.wantRows || got != test.remapped {
				t.Errorf("%s: %d rows and %d mapped documents, want %d and %d", test.name, rows, got, test.wantRows, test.remapped)
			}
			if etags[etag] = true; len(etags) != 3 {
				t.Errorf("%s: %d distinct etags, want 3", test.name, len(etags))
			}
		})
	}
}

func TestIndex_FlushesLaterWithMoreMemory(t *testing.T) {
	tiertest.Medium(t)
	for flushAboveBytes, wantFlush := range map[int64]bool{16 << 20: true, 256 << 20: false} {
		synctest.Test(t, func(t *testing.T) {
			db, x := openOrdersIndex(t, memfs.New(), func(o *index.Options) {
				o.Storage = index.StorageOptions{FlushAboveBytes: flushAboveBytes}
			})
			defer db.close()
			synctest.Wait()
			before := x.FlushCount()
			for i := range 24 {
				value := strings.Repeat("x", 1<<20)
				db.put("Orders", map[string]string{fmt.Sprint("orders/", i): `{"N":"` + value + `"}`})
				synctest.Wait()
			}
			if got := x.FlushCount() > before; got != wantFlush {
				t.Errorf("threshold %d: flushed = %v, want %v", flushAboveBytes, got, wantFlush)
			}
			before = x.FlushCount()
			db.indexes.Trim()
			synctest.Wait()
			if x.FlushCount() == before {
				t.Errorf("threshold %d: Trim did not flush", flushAboveBytes)
			}
		})
	}
}
