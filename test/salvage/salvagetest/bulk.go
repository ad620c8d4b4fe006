package salvagetest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// BuildBulkDocuments creates a database in dir with a data file of at least the given size, filled
// with orders of about 1 KB. It returns the number of documents.
func BuildBulkDocuments(t testing.TB, fs vfs.FS, dir string, megabytes int) (documents int) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	now := func() time.Time { return time.Unix(1_900_000_000, 0) }
	env, err := storage.Open(storage.Options{FS: fs, Dir: dir, Now: now, Rand: random, ManualFlush: true})
	must(t, err)
	store := docstore.New(docstore.Options{NodeTag: "A", DatabaseID: "2ZYfAzcv8Ee+U/12oFmTJQ", Now: now, Rand: random})
	for written := 0; written < megabytes<<20; {
		must(t, env.Update(func(tx *storage.WriteTx) error {
			for range 5000 {
				text := randomOrder(random, documents)
				doc, err := jsondoc.Parse(text)
				if err != nil {
					return err
				}
				if _, err := store.Put(tx, docstore.Put{ID: fmt.Sprintf("orders/%d-A", documents), Data: doc}); err != nil {
					return err
				}
				documents++
				// 200 bytes is an estimate for the row's other fields, its keys in the table's
				// B+trees, and free space in pages.
				written += len(doc) + 200
			}
			return nil
		}))
		must(t, env.Flush())
		must(t, env.Sync())
	}
	must(t, env.Close())
	return documents
}

// randomOrder returns a document of about 1 KB.
func randomOrder(random *rand.Rand, n int) []byte {
	b := fmt.Appendf(nil, `{"Company":"companies/%d-A","Employee":"employees/%d-A","OrderedAt":"2031-02-03T04:05:06.0000000","Lines":[`,
		random.IntN(1000), random.IntN(100))
	for i := range 7 {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{"Product":"products/%d-A","ProductName":"Product number %d","PricePerUnit":%d.%02d,"Quantity":%d,"Discount":0.05}`,
			random.IntN(80), random.IntN(80), random.IntN(300), random.IntN(100), random.IntN(50))
	}
	return fmt.Appendf(b, `],"ShipTo":{"City":"Hamburg","Street":"Fischmarkt %d","PostalCode":"%05d"},"Number":%d,"@metadata":{"@collection":"Orders"}}`,
		random.IntN(200), random.IntN(99999), n)
}
