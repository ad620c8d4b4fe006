package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Each command has one result, with the properties that clients expect. The server completes the ID
// "users/" with the etag of the write, here 2, and the node's tag.
func TestBulkDocs_RespondsInClientFormat(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath+"?", `{"Commands":[
		{"Id":"users/1-A","Document":{"name":"x","@metadata":{"@collection":"Users","Raven-Node-Type":"User","@nested-object-types":{}}},"Type":"PUT"},
		{"ChangeVector":null,"Id":"users/","Document":{"@metadata":{"@collection":"Users"}},"Type":"PUT"},
		{"Id":"users/1-A","ChangeVector":null,"Type":"DELETE"},
		{"Id":"nobody","Type":"DELETE"}]}`)
	resp.WantField(t, "PUT", "Results", 0, "Type")
	resp.WantField(t, "users/1-A", "Results", 0, "@id")
	resp.WantField(t, "Users", "Results", 0, "@collection")
	resp.WantField(t, "users/0000000000000000002-A", "Results", 1, "@id")
	resp.WantField(t, "users/1-A", "Results", 2, "Id")
	resp.WantField(t, true, "Results", 2, "Deleted")
	resp.WantField(t, false, "Results", 3, "Deleted")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=users/1-A", "")
}

func TestBulkDocs_IsAllOrNothing(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	wantRejected := func(status int, class, commands string) {
		t.Helper()
		n.Want(status, "POST", apitest.BulkDocsPath, `{"Commands":[`+commands+`]}`).WantError(t, class, "")
		n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
	}
	putB := `{"Type":"PUT","Id":"b","Document":{}}`
	wantRejected(409, "ConcurrencyException", putB+`,{"Type":"PUT","Id":"a","ChangeVector":"","Document":{"v":2}}`)
	wantRejected(409, "ConcurrencyException", putB+`,{"Type":"DELETE","Id":"a","ChangeVector":"A:99-x"}`)
	wantRejected(400, "BadRequestException", putB+`,{"Type":"PUT","Id":"a"}`)
	wantRejected(400, "BadRequestException", putB+`,{"Type":"Fly","Id":"a"}`)
	wantRejected(500, "JavaScriptException", putB+`,{"Type":"PATCH","Id":"a","Patch":{"Script":"this.v=2; throw 5"}}`)
	n.Want(400, "POST", apitest.BulkDocsPath, `{"Commands":[`+putB+`],"TransactionMode":"Wider"}`).WantError(t, "BadRequestException", "ClusterWide")
	n.Want(400, "POST", apitest.BulkDocsPath, `{"commands":[]}`).WantError(t, "BadRequestException", "Commands")
}

func TestBulkDocs_DeletesByPrefix(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 10 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=users/%d", apitest.DocsPath, i), `{}`)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=other", `{}`)
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[{"Id":"USERS/","IdPrefixed":true,"Type":"DELETE"}]}`).
		WantField(t, true, "Results", 0, "Deleted")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "CountOfDocuments")
}

// When one of many concurrent batches is rejected, the others that were merged into the same
// transaction are still stored. Writer 37 sends the rejected batch, in which a put expects a wrong
// change vector.
func TestBulkDocs_RejectedBatchDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=taken", `{}`)
	const writers = 100
	status := make([]int, writers)
	var wg sync.WaitGroup
	for i := range writers {
		wg.Go(func() {
			id, changeVector := fmt.Sprintf("doc/%d", i), "null"
			if i == 37 {
				id, changeVector = "taken", `"A:99-x"`
			}
			// The first put of each batch is valid, so that the rejected batch fails after it has
			// made a change.
			body := fmt.Sprintf(`{"Commands":[{"Type":"PUT","Id":"first/%d","Document":{}},{"Type":"PUT","Id":%q,"ChangeVector":%s,"Document":{}}]}`,
				i, id, changeVector)
			req, err := http.NewRequestWithContext(t.Context(), "POST", n.URL+apitest.BulkDocsPath, strings.NewReader(body))
			if err != nil {
				t.Error(err)
				return
			}
			resp, err := n.Client.Do(req)
			if err != nil {
				t.Error(err)
				return
			}
			_ = resp.Body.Close()
			status[i] = resp.StatusCode
		})
	}
	wg.Wait()
	for i, s := range status {
		want := http.StatusCreated
		if i == 37 {
			want = http.StatusConflict
		}
		if s != want {
			t.Errorf("writer %d: status %d, want %d", i, s, want)
		}
	}
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=first/37", "")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, float64(1+2*(writers-1)), "CountOfDocuments")
}

func TestBulkDocs_ClusterWidePutKeepsExtensionsOnlyInTheSameCollection(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(collection string, want bool) {
		storeWithExtensions(n, collection, "a", "1")
		n.Want(201, "PUT", "/databases/db1/attachments?name=a&id="+collection, "text")
		put := `{"Type":"PUT","Id":"` + collection + `","Document":{"@metadata":{"@collection":"` + collection + `"}}}`
		n.Want(201, "POST", apitest.BulkDocsPath, `{"Commands":[`+put+`],"TransactionMode":"ClusterWide"}`)
		body := n.Want(200, "GET", apitest.DocsPath+"?id="+collection, "").Body
		for _, name := range []string{"@attachments", "@counters", "@timeseries"} {
			if got := strings.Contains(body, name); got != want {
				t.Errorf("%s has %s = %v, want %v", body, name, got, want)
			}
		}
	}
	f("Users", true)
	f("Orders", false)
}

func TestBulkDocs_ClusterWidePut(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath,
		`{"Commands":[{"Type":"PUT","Id":"users/1","Document":{"Name":"Ada"}}],"TransactionMode":"ClusterWide"}`).
		WantField(t, "users/1", "Results", 0, "@id")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, "Ada", "Results", 0, "Name")
}
