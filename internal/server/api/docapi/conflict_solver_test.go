package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/storage"
)

// awaitResolved waits until a document is no longer in conflict.
func awaitResolved(n *apitest.Node, id string) {
	n.T.Helper()
	db, err := n.Server.Database(n.T.Context(), "db1")
	if err != nil {
		n.T.Fatal(err)
	}
	for etag := int64(0); ; {
		inConflict := false
		err := db.View(func(tx *storage.ReadTx) (err error) {
			for _, err := range db.Store().Versions(tx, id) {
				if inConflict = true; err != nil {
					return err
				}
			}
			etag, err = db.Store().LastEtag(tx)
			return err
		})
		if err != nil {
			n.T.Fatal(err)
		}
		if !inConflict {
			return
		}
		if _, err := db.Await(n.T.Context(), etag); err != nil {
			n.T.Fatal(err)
		}
	}
}

// The configuration applies to existing and future conflicts. They are resolved by the script of
// their collection, or else to the latest version. At the end, the test turns both off, and a new
// conflict stays unresolved.
func TestConflictSolver_ResolvesByScriptOrToLatest(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const solverPath = "/admin/replication/conflicts/solver?name=db1"
	for _, id := range []string{"carts/1", "carts/2", "carts/3", "others/1"} {
		collection := "Carts"
		if id == "others/1" {
			collection = "Others"
		}
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"items":["a"],"@metadata":{"@collection":"`+collection+`"}}`)
	}
	n.AddConflictVersion(t, "carts/1", `{"items":["b"],"@metadata":{"@collection":"Carts"}}`)
	n.AddConflictVersion(t, "carts/2", "")
	n.AddConflictVersion(t, "carts/3", `{"items":[],"broken":true,"@metadata":{"@collection":"Carts"}}`)
	n.AddConflictVersion(t, "others/1", `{"items":["old"],"@metadata":{"@collection":"Others"}}`)

	n.Want(http.StatusInternalServerError, "POST", solverPath, `{"ResolveByCollection":{"carts":{"Script":"return ("}}}`).WantError(t, "JavaScriptException", "line 1, column 9")
	n.Want(http.StatusOK, "POST", solverPath, `{"ResolveToLatest":true,"ResolveByCollection":{"carts":{"Script":"`+strings.Join([]string{
		"if (hasTombstone) return resolveToTombstone;",
		"if (docs.some(d => d.broken)) throw new Error('broken');",
		"return { items: docs.flatMap(d => d.items).sort(), '@metadata': docs[0]['@metadata'] };",
	}, " ")+`"}}}`).WantField(t, "db1", "Key")
	for _, id := range []string{"carts/1", "carts/2", "carts/3", "others/1"} {
		awaitResolved(n, id)
	}
	items := func(id string) []any {
		list, _ := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+id, "").Get(t, "Results", 0, "items").([]any)
		return list
	}
	if got := items("carts/1"); len(got) != 2 || got[0] != "a" || got[1] != "b" {
		t.Errorf("items merged by the script = %v, want [a b]", got)
	}
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=carts/2", "")
	// The script fails for carts/3, and the collection of others/1 has no script. Both therefore
	// get their latest version, which is the local one, because AddConflictVersion dates its
	// versions in 2001.
	for _, id := range []string{"carts/3", "others/1"} {
		if got := items(id); len(got) != 1 || got[0] != "a" {
			t.Errorf("%s has %v, want its latest version", id, got)
		}
	}

	n.Want(http.StatusOK, "POST", solverPath, `{"ResolveToLatest":false}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=others/2", `{}`)
	n.AddConflictVersion(t, "others/2", `{"items":["b"]}`)
	n.Want(http.StatusConflict, "GET", apitest.DocsPath+"?id=others/2", "")
}
