package index_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

// interceptedFS calls beforeCreate before it creates the journal directory of an index.
type interceptedFS struct {
	vfs.FS
	beforeCreate func()
}

func (fs interceptedFS) MkdirAll(dir string) error {
	if strings.HasSuffix(dir, "journals") {
		fs.beforeCreate()
	}
	return fs.FS.MkdirAll(dir)
}

// A document is written when the first of two new indexes has caught up, but is not listed yet. The
// test must not call Index.Wait, which would wake the index.
func TestApplyDefinitions_IndexesWriteBeforeIndexIsListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var db *testDatabase
		created := 0
		writeBeforeSecond := func() {
			created++
			if created == 2 {
				<-db.indexes.BuiltSignal()
				db.put("Orders", map[string]string{"orders/1": `{"Total":1}`})
			}
		}
		db = openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.FS = interceptedFS{o.FS, writeBeforeSecond} })
		defer db.close()
		must(t, db.indexes.ApplyDefinitions([]byte(`{
			"A": {"Name": "A", "Maps": ["from o in docs.Orders select new { o.Total }"]},
			"B": {"Name": "B", "Maps": ["from o in docs.Orders select new { o.Total }"]}}`), nil))
		synctest.Wait()
		if got := db.indexes.MappedCount(); got != 2 {
			t.Errorf("%d indexes mapped the document, want 2", got)
		}
	})
}
