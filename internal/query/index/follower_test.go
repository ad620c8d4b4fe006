package index_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// interceptedDocuments runs a hook once, after a batch has read the documents and before it
// commits.
type interceptedDocuments struct {
	*shop
	afterRead func()
}

func (d *interceptedDocuments) View(fn func(tx *storage.ReadTx) error) error {
	var sawOrder bool
	err := d.shop.View(func(tx *storage.ReadTx) (err error) {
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

// A batch that loads a document from another collection for the first time must learn of its later
// deletion, although nothing on disk records yet that the index follows that collection.
func TestFollowers_HoldTombstonesDuringBatch(t *testing.T) {
	horizon := make(chan int64, 1)
	var s *shop
	s = openShopOn(t, memfs.New(), func(o *index.Options) {
		m := &interceptedDocuments{shop: o.Documents.(*shop)}
		m.afterRead = func() {
			s.put("Companies", map[string]string{"companies/1": ""})
			must(t, s.View(func(tx *storage.ReadTx) error {
				list, known, err := s.indexes.Followers(tx)
				if len(list) != 1 || !known {
					t.Errorf("Followers() = %v, %v, want one follower and true", list, known)
				}
				horizon <- list[0].Etag
				return err
			}))
		}
		o.Documents = m
	})
	defer s.close()
	must(t, s.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders select new { City = LoadDocument(o.Company, \"Companies\").City }"]}}`),
		nil))
	s.put("Companies", map[string]string{"companies/1": `{"City":"Rome"}`})     // etag 1
	s.put("Orders", map[string]string{"orders/1": `{"Company":"companies/1"}`}) // etag 2; the delete gets 3
	if got := <-horizon; got >= 3 {
		t.Errorf("the tombstone with etag 3 could be purged: the index reports etag %d", got)
	}
	x, err := s.indexes.Index("A")
	must(t, err)
	must(t, x.Wait(t.Context()))
	r, err := x.OpenSnapshot()
	must(t, err)
	defer r.Close()
	for city, err := range r.Reader.Terms(t.Context(), "City", "") {
		t.Errorf("the index still has the City term %v (error %v), want no terms", city, err)
	}
}
