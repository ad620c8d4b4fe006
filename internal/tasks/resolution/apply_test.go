package resolution_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// addConflict adds a conflicting version to an existing document. The version has the given JSON
// body, or is a delete if the body is empty. It is dated 1970, so it is never the latest version.
func addConflict(t *testing.T, db *databasetest.DB, id, text string) {
	t.Helper()
	v := docstore.Version{
		ID: id, ChangeVector: "Z:1-AAAAAAAAAAAAAAAAAAAAAA", LastModified: time.Unix(1, 0), Collection: "Carts",
		Deleted: text == "",
	}
	if text != "" {
		var err error
		if v.Data, err = jsondoc.Parse([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	cmd := &database.AddConflict{In: v}
	if db.MustDo(cmd); !cmd.Added {
		t.Fatalf("%s is not in conflict", id)
	}
}

// Adding a counter later does not make a version's body the latest one, not even in the
// @last-modified that scripts see. The conflicting version is built as if it had received a
// counter: its LastModified is later than the local version's, but its Origin, the write of its
// body, is earlier.
func TestPass_ComparesModificationTimesOfBodies(t *testing.T) {
	engine := script.New(script.Options{})
	defer engine.Close()
	const newest = `const at = d => d['@metadata']['@last-modified']; return at(docs[0]) > at(docs[1]) ? docs[0] : docs[1];`
	for _, scripts := range []map[string]resolution.Script{nil, {"Carts": {Script: newest}}} {
		db := databasetest.OpenWith(t, time.Unix(1e9, 0), engine)
		db.Store().Configure(func(cfg *docpolicy.Config) { cfg.StoresOrigins = true })
		db.MustPut("carts/1", `{"items":["new"],"@metadata":{"@collection":"Carts"}}`)
		data, err := jsondoc.Parse([]byte(`{"items":["old"],"@metadata":{"@collection":"Carts"}}`))
		if err != nil {
			t.Fatal(err)
		}
		db.MustDo(&database.AddConflict{In: docstore.Version{
			Document: docstore.Document{
				ID: "carts/1", ChangeVector: "Z:2-AAAAAAAAAAAAAAAAAAAAAA", LastModified: time.Unix(2e9, 0), Data: data,
			},
			Origin: docstore.Origin{Vector: "Z:1-AAAAAAAAAAAAAAAAAAAAAA", Ticks: 1},
		}})
		r := resolution.Resolver{DB: db.DB, Config: &resolution.Configuration{ResolveByCollection: scripts}}
		if _, err := r.Pass(t.Context()); err != nil {
			t.Error(err)
		}
		db.MustView(func(tx *storage.ReadTx) error {
			d, ok, err := db.Store().Get(tx, "carts/1")
			if !ok || !strings.Contains(string(d.Data.Text()), "new") {
				t.Errorf("with scripts %v, the older body won, want the newer one", scripts)
			}
			return err
		})
		db.MustClose()
	}
}

// Each case gives a configuration, the version that conflicts with items ["a"] (empty for a
// delete), and the expected outcome: the items array without its closing bracket, "deleted" or "in
// conflict". The suffix ", failed" means that Pass returns an error.
func TestPass_ResolvesAccordingToConfiguration(t *testing.T) {
	engine := script.New(script.Options{})
	defer engine.Close()
	check := func(configuration, otherVersion, want string) {
		t.Helper()
		db := databasetest.OpenWith(t, time.Unix(1e9, 0), engine)
		defer db.MustClose()
		db.MustPut("carts/1", `{"items":["a"],"@metadata":{"@collection":"Carts"}}`)
		addConflict(t, db, "carts/1", otherVersion)
		c, err := resolution.Parse([]byte(configuration))
		if err != nil {
			t.Fatal(err)
		}
		r := resolution.Resolver{DB: db.DB, Config: c}
		_, passErr := r.Pass(t.Context())
		if n, err := r.Pass(t.Context()); n != 0 || err != nil {
			t.Errorf("%s: second Pass() = %d, %v; want 0, nil", configuration, n, err)
		}
		got := "deleted"
		db.MustView(func(tx *storage.ReadTx) error {
			for _, err := range db.Store().Versions(tx, "carts/1") {
				if got = "in conflict"; err != nil {
					return err
				}
			}
			d, ok, err := db.Store().Get(tx, "carts/1")
			if ok {
				_, rest, _ := strings.Cut(string(d.Data.Text()), `"items":`)
				got, _, _ = strings.Cut(rest, "]")
			}
			if got == "in conflict" {
				return nil
			}
			return err
		})
		if passErr != nil {
			got += ", failed"
		}
		if got != want {
			t.Errorf("%s with %q: got %s, want %s", configuration, otherVersion, got, want)
		}
	}
	byScript := func(text string) string { return fmt.Sprintf(`{"ResolveByCollection":{"carts":{"Script":%q}}}`, text) }
	const versionB = `{"items":["b"],"@metadata":{"@collection":"Carts"}}`
	check(`{}`, versionB, `["a"`)
	check(`{"ResolveToLatest":true}`, "", `["a"`)
	check(`{"ResolveToLatest":false}`, versionB, "in conflict")
	check(byScript("return { items: docs.flatMap(d => d.items).sort(), '@metadata': docs[0]['@metadata'] };"), versionB, `["a","b"`)
	check(byScript("if (hasTombstone) return resolveToTombstone; return docs[0];"), "", "deleted")
	check(byScript("return docs[1];"), versionB, `["b"`)
	check(byScript("return docs.sort((a, b) => lastModified(a) - lastModified(b))[0];"), versionB, `["b"`)
	check(byScript("return {items: [typeof id(docs[0]), getMetadata(docs[1])['@collection']]};"), versionB, `["string","Carts"`)
	check(byScript("return null;"), versionB, `["a"`)
	check(byScript("throw new Error('no');"), versionB, `["a", failed`)
	check(byScript("return 7;"), versionB, `["a", failed`)
	check(byScript("return {items: [1], '@metadata': null};"), versionB, `[1`)
	check(`{"ResolveToLatest":false,"ResolveByCollection":{"CARTS":{"Script":"return docs.missing.items;"}}}`, versionB, "in conflict, failed")
}
