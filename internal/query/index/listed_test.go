package index_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestListedIndex_ReportsStatsOfItsReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const definition = `{"Name":"A","Maps":["from o in docs.Orders select new { o.Total }"]}`
		db := openDatabaseOn(t, memfs.New())
		defer db.close()
		db.put("Orders", map[string]string{"orders/1": `{"Total":1,"Tax":2}`})
		db.define("A", definition)
		synctest.Wait()
		listed := db.indexes.All()[0]
		db.define("A", strings.Replace(definition, "Total", "Tax", 1))
		synctest.Wait()

		got, err := listed.DetailedStats()
		if err != nil || got.Entries != 1 || len(got.Collections) != 1 {
			t.Errorf("DetailedStats = %+v, %v; want one entry and one collection", got, err)
		}
	})
}
