package transfer

import (
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestExtensionGuard_RefusesRevisionsBeyondItsLimits(t *testing.T) {
	db, err := database.Open(database.Options{
		Name: "db1", Dir: "/db", FS: memfs.New(), NodeTag: "A", DatabaseID: "0123456789012345678901",
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	doc, _ := jsondoc.Parse([]byte(`{}`))
	for _, id := range []string{"listed", "unlisted"} {
		if err := db.Do(t.Context(), &database.Put{In: docstore.Put{ID: id, Data: doc}}); err != nil {
			t.Fatal(err)
		}
	}
	f := func(name string, guard *extensionGuard) {
		t.Helper()
		guard.listed.add("listed")
		guard.listed.add("last")
		for id, wantRefusal := range map[string]bool{"listed": false, "absent": false, "unlisted": true} {
			e := entry{kind: dump.RevisionDocuments, id: id, command: &database.RestoreRevision{}}
			err := guard.checkExtension(&batch{}, &e)
			if isRefused := err != nil && fault.Of(err) == fault.TooLarge; isRefused != wantRefusal || e.command == nil {
				t.Errorf("%s: the revision of %q has the command %v and the error %v", name, id, e.command, err)
			}
		}
	}
	f("too many documents", &extensionGuard{db: db, kinds: dump.KindsDefault, listed: idSet{count: idSetMax - 1}})
	f("too many deferred revisions", &extensionGuard{db: db, kinds: dump.KindsAll, deferredBytes: deferredBytesMax})
}
