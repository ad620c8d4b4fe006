package index_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// interceptedDocuments calls afterRead once, after the first View that can see orders/1. A batch
// has then read the documents, but has not committed yet.
type interceptedDocuments struct {
	*testDatabase
	afterRead func()
}

func (d *interceptedDocuments) View(fn func(tx *storage.ReadTx) error) error {
	var sawOrder bool
	err := d.testDatabase.View(func(tx *storage.ReadTx) (err error) {
		if err = fn(tx); err == nil {
			_, sawOrder, err = d.store.Get(tx, "orders/1")
		}
		return err
	})
	if sawOrder && d.afterRead != nil {
		hook := d.afterRead
		d.afterRead = nil
		hook()
	}
	return err
}

// A batch loads a company for the first time, and the company is deleted before the batch commits.
// The tombstone must not be purged, or the index would miss the deletion. Followers has to report
// this although nothing on disk records yet that the index follows Companies.
func TestFollowers_PreventTombstonePurgeDuringBatch(t *testing.T) {
	followerEtag := make(chan int64, 1)
	var db *testDatabase
	db = openDatabaseOn(t, memfs.New(), func(o *index.Options) {
		intercepted := &interceptedDocuments{testDatabase: o.Documents.(*testDatabase)}
		intercepted.afterRead = func() {
			db.put("Companies", map[string]string{"companies/1": ""})
			must(t, db.View(func(tx *storage.ReadTx) error {
				list, known, err := db.indexes.Followers(tx)
				if len(list) != 1 || !known {
					t.Errorf("Followers() = %v, %v, want one follower and true", list, known)
				}
				followerEtag <- list[0].Etag
				return err
			}))
		}
		o.Documents = intercepted
	})
	defer db.close()
	must(t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders select new { City = LoadDocument(o.Company, \"Companies\").City }"]}}`),
		nil))
	db.put("Companies", map[string]string{"companies/1": `{"City":"Rome"}`})     // etag 1
	db.put("Orders", map[string]string{"orders/1": `{"Company":"companies/1"}`}) // etag 2; the delete gets 3
	if got := <-followerEtag; got >= 3 {
		t.Errorf("the tombstone with etag 3 could be purged: the index reports etag %d", got)
	}
	x, err := db.indexes.Index("A")
	must(t, err)
	must(t, x.Wait(t.Context()))
	sn, err := x.OpenSnapshot()
	must(t, err)
	defer sn.Close()
	for city, err := range sn.Reader.Terms(t.Context(), "City", "") {
		t.Errorf("the index still has the City term %v (error %v), want no terms", city, err)
	}
}
