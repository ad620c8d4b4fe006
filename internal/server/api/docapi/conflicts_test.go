package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Conflicts can be inspected and resolved with plain HTTP requests.
//
// After the two puts, the conflict gives the local and the remote version of users/1 the etags 3
// and 4. While in conflict, users/1 does not count as a document. A put with the merged change
// vector of both versions resolves the conflict.
func TestConflicts_CanBeListedAndResolved(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":1}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/2", `{"friend":"users/1"}`)
	n.AddConflict(t, "users/1")

	const conflictsPath = "/databases/db1/replication/conflicts"
	for _, path := range []string{apitest.DocsPath + "?id=USERS/1", apitest.DocsPath + "?id=users/1&id=users/2"} {
		rejected := n.Want(http.StatusConflict, "GET", path, "")
		rejected.WantError(t, "DocumentConflictException", "Conflict detected on 'users/1'")
		rejected.WantField(t, 4.0, "LargestEtag")
		rejected.WantField(t, "users/1", "DocId")
	}
	n.Want(http.StatusConflict, "PATCH", apitest.DocsPath+"?id=users/1", `{"Patch":{"Script":"this.v = 3"}}`).WantError(t, "DocumentConflictException", "")
	included := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/2&include=friend", "")
	included.WantField(t, true, "Includes", "users/1", "@metadata", "@conflict")
	mergedVector, _ := included.Get(t, "Includes", "users/1", "@metadata", "@change-vector").(string)
	list := n.Want(http.StatusOK, "GET", conflictsPath+"?docId=users/1", "")
	list.WantField(t, 1.0, "Results", 0, "Doc", "v")
	list.WantField(t, apitest.RemoteChangeVector, "Results", 1, "ChangeVector")
	n.Want(http.StatusOK, "GET", conflictsPath, "").WantField(t, 2.0, "TotalResults")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "CountOfDocumentsConflicts")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "CountOfDocuments")

	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=users/1", `{"v":3}`, "If-Match",
		`"`+apitest.RemoteChangeVector+`"`).WantError(t, "ConcurrencyException", mergedVector)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":3}`, "If-Match", `"`+mergedVector+`"`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, "HasRevisions, Resolved", "Results", 0, "@metadata", "@flags")
	n.Want(http.StatusOK, "GET", conflictsPath+"?docId=users/1", "").WantField(t, 0.0, "LargestEtag")
	n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=users/1", "").WantField(t, 2.0, "RevisionsCount")
}

// Resolving a conflict keeps revisions as configured, here none.
// TestConflicts_CanBeListedAndResolved covers the default, which keeps them.
func TestConflicts_LeaveRevisionsAsConfigured(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const configPath = "/databases/db1/admin/revisions/conflicts/config"
	n.Want(http.StatusBadRequest, "POST", configPath, `{"MinimumRevisionsToKeep":-1}`).WantError(t, "InvalidOperationException", "must not be negative")
	n.Want(http.StatusOK, "POST", configPath, `{"Disabled":true}`)
	n.Want(http.StatusOK, "GET", "/databases/db1/revisions/conflicts/config", "").WantField(t, true, "Disabled")

	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":1}`)
	n.AddConflict(t, "users/1")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":3}`)
	n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=users/1", "").WantField(t, 0.0, "RevisionsCount")
}
