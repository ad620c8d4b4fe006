package database_test

import (
	"context"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

// Reduce results become documents, which other indexes can index: index A sums the collection Sales
// into Days, and index B sums Days into Months. The output documents get no revisions although
// revisions are enabled, so the expected flags do not include HasRevisions.
func TestIndexes_OutputReduceToCollection(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	policies, err := docpolicy.ParseRevisionConfig([]byte(`{"Default":{}}`))
	must(t, err)
	db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Revisions = policies })
	watch := watchAll(t, db)
	definition := func(name, collection, groupBy, output string) string {
		return `"` + name + `":{"Name":"` + name + `","OutputReduceToCollection":"` + output + `",
			"Maps":["from o in docs.` + collection + ` select new { Day = o.Day, Month = o.Month, N = o.N }"],
			"Reduce":"from r in results group r by r.` + groupBy +
			` into g select new { Day = g.Max(x => x.Day), Month = g.Max(x => x.Month), N = g.Sum(x => x.N) }"}`
	}
	must(t, db.Indexes().ApplyDefinitions([]byte("{"+definition("A", "Sales", "Day", "Days")+","+definition("B", "Days", "Month", "Months")+"}"), nil))
	putSale := func(id, text string) {
		must(t, db.Do(t.Context(), newPut(id, `{`+text+`,"@metadata":{"@collection":"Sales"}}`)))
	}
	putSale("s/1", `"Day":1,"Month":1,"N":1`)
	putSale("s/2", `"Day":2,"Month":1,"N":2`)
	putSale("s/3", `"Day":2,"Month":1,"N":4`)

	readMonths := func() (text string) {
		must(t, db.View(func(tx *storage.ReadTx) error {
			for d, err := range db.Store().InCollection(tx, "Months", 0) {
				must(t, err)
				text += string(d.Data.Text()) + " " + string(d.Flags.Append(nil))
			}
			return nil
		}))
		return text
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for want := `{"Day":2,"Month":1,"N":7,"@metadata":{"@collection":"Months"}} Artificial, FromIndex`; readMonths() != want; {
		select {
		case <-watch.Ready():
			_, err := watch.Take(nil)
			must(t, err)
		case <-ctx.Done():
			t.Fatalf("output documents = %s, want %s", readMonths(), want)
		}
	}
}
