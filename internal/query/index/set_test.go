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

// The calls run while ApplyDefinitions waits for the disk, so they would deadlock if they needed it
// to finish.
func TestApplyDefinitions_DoesNotBlockReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		onCreate := func() {}
		db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.FS = interceptedFS{o.FS, func() { onCreate() }} })
		defer db.close()
		db.define("A", indexOnN)
		const textB = `{"Name":"B","Maps":["from o in docs.Orders select new { o.Total }"]}`
		a, b := parseDefinition(t, indexOnN), parseDefinition(t, textB)
		called := false
		onCreate = func() {
			called = true
			must(t, db.indexes.Check(b))
			must(t, db.indexes.DryRun(t.Context(), b, index.Sample{}, func(*index.DryRun) error { return nil }))
			_, _, err := db.indexes.DesiredDefinition("A")
			must(t, err)
			// A caller that puts B again must not be told that it exists before it can be queried.
			changed, err := db.indexes.FilterChanged([]*index.Definition{a, b})
			if err != nil || len(changed) != 1 || changed[0] != b {
				t.Errorf("FilterChanged = %v, %v; want only B", changed, err)
			}
		}
		must(t, db.indexes.ApplyDefinitions([]byte(`{"A":`+indexOnN+`,"B":`+textB+`}`), nil))
		if !called {
			t.Error("no index was created")
		}
	})
}
