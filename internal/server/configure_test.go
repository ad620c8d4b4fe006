package server_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/storage"
)

// The revisions configuration is in effect when PutRecordFields returns, after the database is
// disabled and enabled, and after a restart.
//
// Each write adds one revision while revisions are enabled. The first write after they are enabled
// adds two, because the existing version of the document has no revision yet.
func TestServer_AppliesRevisionsConfiguration(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s, err := server.Open(testOptions(disk))
	if err != nil {
		t.Fatal(err)
	}
	mustCreate(t, s, "db")
	putAndWantRevisions := func(db *database.DB, count int64) {
		t.Helper()
		data, err := jsondoc.Parse([]byte(`{}`))
		if err != nil {
			t.Fatal(err)
		}
		if err := db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "a", Data: data}}); err != nil {
			t.Fatal(err)
		}
		if err := db.View(func(tx *storage.ReadTx) error {
			if n, err := db.Store().Revisions().Count(tx, "a"); n != count || err != nil {
				t.Errorf("%d revisions, %v, want %d", n, err, count)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	configureRevisions := func(s *server.Server, value string) {
		t.Helper()
		_, err := s.PutRecordFields(t.Context(), "", state.PutRecordFields{Name: "db", Fields: fmt.Appendf(nil, `{"Revisions":%s}`, value)})
		if err != nil {
			t.Fatal(err)
		}
	}
	putAndWantRevisions(mustDatabase(t, s, "db"), 0)
	configureRevisions(s, `{"Default":{}}`) // the next write also saves the existing version as a revision
	putAndWantRevisions(mustDatabase(t, s, "db"), 2)
	configureRevisions(s, `{"Default":{"Disabled":true}}`)
	putAndWantRevisions(mustDatabase(t, s, "db"), 2)
	configureRevisions(s, `{"Default":{}}`)
	for _, disabled := range []bool{true, false} {
		if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"db"}, Disabled: disabled}); err != nil {
			t.Fatal(err)
		}
	}
	putAndWantRevisions(mustDatabase(t, s, "db"), 4)
	mustClose(t, s)
	s = mustOpen(t, testOptions(disk))
	putAndWantRevisions(mustDatabase(t, s, "db"), 5)
	configureRevisions(s, `null`)
	putAndWantRevisions(mustDatabase(t, s, "db"), 5)
}
