package index_test

import (
	"path"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

// buildWithOtherVersion returns the files of a closed database whose index A appears to have been
// built by a server with another entry.Version. It also returns that index, which is closed too.
func buildWithOtherVersion(t *testing.T) (*memfs.FS, *index.Index) {
	t.Helper()
	fs := memfs.New()
	db := openDatabaseOn(t, fs)
	db.put("Orders", map[string]string{"o/1": `{"N":1}`})
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}`)
	must(t, x.Wait(t.Context()))
	db.close()

	const dir = "db/Indexes"
	found, err := fs.List(dir)
	must(t, err)
	parts := strings.Split(found[0], ".")
	parts[1] = strings.Repeat("0", len(parts[1])) // a different fingerprint hash
	must(t, fs.Rename(path.Join(dir, found[0]), path.Join(dir, strings.Join(parts, "."))))
	must(t, fs.SyncDir(dir))
	return fs, x
}

// An index of another entry.Version that is disabled stays disabled, and is rebuilt once it is
// enabled.
func TestOpen_KeepsIndexesOfOtherVersionsDisabled(t *testing.T) {
	tiertest.MediumUnderRace(t)
	fs, _ := buildWithOtherVersion(t)
	db := openDatabaseOn(t, fs)
	defer db.close()
	must(t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","State":"Disabled","Maps":["from o in docs.Orders select new { o.N }"]}}`), nil))
	for _, x := range db.indexes.All() {
		if got := x.Definition().State; got != index.StateDisabled {
			t.Errorf("state of %s = %q, want Disabled", x.Name(), got)
		}
	}
	db.wantLines(listedNames(t, db.indexes.All()), "A")
	db.indexes.Pause()
	must(t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`), nil))
	db.wantLines(listedNames(t, db.indexes.All()), "A", "ReplacementOf/A")
}

// An index that was built with another entry.Version serves queries until it has been rebuilt.
func TestOpen_RebuildsIndexesOfOtherVersions(t *testing.T) {
	tiertest.MediumUnderRace(t)
	const record = `{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`
	fs, x := buildWithOtherVersion(t)
	db := openDatabaseOn(t, fs)
	defer func() { db.close() }()
	db.indexes.Pause()
	must(t, db.indexes.ApplyDefinitions([]byte(record), nil))
	db.wantLines(listedNames(t, db.indexes.All()), "A", "ReplacementOf/A")
	replacement, err := db.indexes.Index(index.ReplacementPrefix + "A")
	must(t, err)
	db.indexes.Resume()
	for current := x; current != replacement; {
		current, err = db.indexes.Index("A")
		must(t, err)
	}
	must(t, replacement.Wait(t.Context()))
	db.wantLines(listedNames(t, db.indexes.All()), "A")
}
