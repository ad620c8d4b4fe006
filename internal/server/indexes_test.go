package server_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server"
)

// queryAutoIndex finds or creates the auto-index for the given fields of a collection, waits until
// it is up to date, and reads from it.
func queryAutoIndex(t *testing.T, s *server.Server, db *database.DB, collection string, paths ...string) {
	t.Helper()
	n := index.Requirements{Collection: collection}
	for _, path := range paths {
		n.Fields = append(n.Fields, index.RequiredField{Path: path})
	}
	x, missing := db.Indexes().Find(n)
	if x == nil {
		text, err := json.Marshal(map[string]json.RawMessage{missing.Name: missing.JSON()})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.PutIndexes(t.Context(), "", state.PutIndexes{Name: db.Name(), Automatic: text}); err != nil {
			t.Fatal(err)
		}
		x, _ = db.Indexes().Find(n)
	}
	if err := x.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := x.OpenSnapshot()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
}

func wantIndexes(t *testing.T, db *database.DB, want ...string) {
	t.Helper()
	synctest.Wait()
	var got []string
	for _, x := range db.Indexes().All() {
		got = append(got, x.Name())
	}
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("indexes (-want +got):\n%s", diff)
	}
}

// An auto-index is removed 15 seconds after an index with more fields has superseded it.
func TestServer_RemovesSupersededAutoIndexes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := options(memfs.New(memfs.WithoutCrashes()))
		o.Now = time.Now
		s := open(t, o)
		db := create(t, s, "Shop")
		queryAutoIndex(t, s, db, "Users", "name")
		queryAutoIndex(t, s, db, "Users", "age")
		advanceSeconds(14)
		wantIndexes(t, db, "Auto/Users/ByageAndname", "Auto/Users/Byname")
		advanceSeconds(2)
		wantIndexes(t, db, "Auto/Users/ByageAndname")
		mustClose(t, s)
	})
}

// The indexes of an encrypted database reveal nothing about its documents, either in the contents
// or in the names of their files, and they are reopened with the database.
func TestIndexes_AreEncryptedWithTheirDatabase(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := open(t, options(disk, allowEncryption...))
	db := mustCreateEncrypted(t, s, "Secret")
	writeMarked(t, db, "a")
	doc, err := jsondoc.Parse([]byte(`{"sobriquet":"` + marker + `","@metadata":{"@collection":"Spies"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "spies/1", Expected: docstore.Any(), Data: doc}}); err != nil {
		t.Fatal(err)
	}
	queryAutoIndex(t, s, db, "Spies", "sobriquet")
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(marker), []byte(marker[:12]))
	for _, name := range disk.Files() {
		if strings.Contains(name, "sobriquet") {
			t.Errorf("the file name %s reveals a field", name)
		}
	}
	s = open(t, options(disk))
	x, _ := mustFind(t, s, "Secret").Indexes().Find(index.Requirements{Collection: "Spies", Fields: []index.RequiredField{{Path: "sobriquet"}}})
	if x == nil {
		t.Fatal("the index is missing after the restart")
	}
	if err := x.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if st, err := x.Stats(); err != nil || st.Entries != 1 || st.Attempts != 1 {
		t.Errorf("Stats() = %d entries, %d attempts, %v; want 1 and 1", st.Entries, st.Attempts, err)
	}
}
