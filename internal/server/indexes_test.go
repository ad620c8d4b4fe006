package server_test

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server"
)

// queryAutoIndex uses an auto-index as a query does. It finds or creates the auto-index for the
// given fields of a collection, waits until it is up to date, and opens and closes a snapshot of
// it.
func queryAutoIndex(t *testing.T, s *server.Server, db *database.DB, collection string, paths ...string) {
	t.Helper()
	requirements := index.Requirements{Collection: collection}
	for _, path := range paths {
		requirements.Fields = append(requirements.Fields, index.RequiredField{Path: path})
	}
	idx, definition := db.Indexes().Find(requirements)
	if idx == nil {
		text, err := json.Marshal(map[string]json.RawMessage{definition.Name: definition.JSON()})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.PutIndexes(t.Context(), "", state.PutIndexes{Name: db.Name(), Automatic: text}); err != nil {
			t.Fatal(err)
		}
		idx, _ = db.Indexes().Find(requirements)
	}
	if err := idx.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	snapshot, err := idx.OpenSnapshot()
	if err != nil {
		t.Fatal(err)
	}
	snapshot.Close()
}

func wantIndexes(t *testing.T, db *database.DB, want ...string) {
	t.Helper()
	synctest.Wait()
	var got []string
	for _, idx := range db.Indexes().All() {
		got = append(got, idx.Name())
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
		o := testOptions(memfs.New(memfs.WithoutCrashTracking()))
		o.Now = time.Now
		s := mustOpen(t, o)
		db := mustCreate(t, s, "Shop")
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
// or in the names of their files, and they are reopened with the database. The test also searches
// the files for the first 12 bytes of plaintextMarker, so that it would find a part of the value
// too.
func TestIndexes_AreEncryptedWithTheirDatabase(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	db := mustCreateEncrypted(t, s, "Secret")
	writeMarkedDocument(t, db, "a")
	doc, err := jsondoc.Parse([]byte(`{"sobriquet":"` + plaintextMarker + `","@metadata":{"@collection":"Spies"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "spies/1", Expected: docstore.Any(), Data: doc}}); err != nil {
		t.Fatal(err)
	}
	queryAutoIndex(t, s, db, "Spies", "sobriquet")
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(plaintextMarker), []byte(plaintextMarker[:12]))
	for _, name := range disk.Files() {
		if strings.Contains(name, "sobriquet") {
			t.Errorf("the file name %s reveals a field", name)
		}
	}
	s = mustOpen(t, testOptions(disk))
	idx, _ := mustDatabase(t, s, "Secret").Indexes().Find(index.Requirements{Collection: "Spies", Fields: []index.RequiredField{{Path: "sobriquet"}}})
	if idx == nil {
		t.Fatal("the index is missing after the restart")
	}
	if err := idx.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if st, err := idx.Stats(); err != nil || st.Entries != 1 || st.Attempts != 1 {
		t.Errorf("Stats() = %d entries, %d attempts, %v; want 1 and 1", st.Entries, st.Attempts, err)
	}
}

// While one database waits for the disk to create an index, commands on other databases take
// effect.
func TestPutIndexes_DoesNotDelayOtherDatabases(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		s := mustOpen(t, testOptions(disk))
		slow := mustCreate(t, s, "Slow")
		putIndex := func(db *database.DB, name string) {
			text := `{"` + name + `":{"Name":"` + name + `","Maps":["from o in docs.Orders select new { o.N }"]}}`
			_, err := s.PutIndexes(t.Context(), "", state.PutIndexes{Name: db.Name(), Static: []byte(text)})
			if err == nil {
				_, err = db.Indexes().Index(name)
			}
			if err != nil {
				t.Errorf("put index %s: %v", name, err)
			}
		}
		gate := disk.BlockNext(func(op errorfs.Op) bool { return strings.Contains(op.Name, "Indexes") })
		var puts sync.WaitGroup
		for _, name := range []string{"A", "B", "C"} {
			puts.Go(func() { putIndex(slow, name) })
			synctest.Wait()
		}
		<-gate.Reached

		if _, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "Other"}); err != nil {
			t.Error(err)
		} else {
			putIndex(mustDatabase(t, s, "Other"), "A")
		}
		for _, cmd := range []state.Command{state.SuspendObserver{Suspended: true}, state.ResumeTasks{Name: "Other"}} {
			if _, err := s.Propose(t.Context(), "", cmd); err != nil {
				t.Error(err)
			}
		}
		gate.Release <- nil
		puts.Wait()
		wantIndexes(t, slow, "A", "B", "C")
		mustClose(t, s)
	})
}
