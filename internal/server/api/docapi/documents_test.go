package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestPutDocument_RoundTrips(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users%2F1",
		`{"name":"Ada","n":1.50,"big":12345678901234567890,"@metadata":{"@collection":"Users","x":null}}`)
	put.WantField(t, "users/1", "Id")
	cv, _ := put.Get(t, "ChangeVector").(string)

	got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=USERS/1", "")
	if !strings.Contains(got.Body, `"name":"Ada","n":1.50,"big":12345678901234567890`) {
		t.Errorf("body is not as written: %s", got.Body)
	}
	got.WantField(t, "users/1", "Results", 0, "@metadata", "@id")
	got.WantField(t, "Users", "Results", 0, "@metadata", "@collection")
	got.WantField(t, cv, "Results", 0, "@metadata", "@change-vector")
	if etag := got.Header.Get("ETag"); etag != `"`+cv+`"` {
		t.Errorf("ETag = %s, want the quoted change vector %s", etag, cv)
	}
	if v := got.Header.Get("Raven-Server-Version"); v == "" {
		t.Error("the response has no Raven-Server-Version header")
	}
}

// This test covers loads of one and of several IDs, their ETags, and includes.
func TestGetDocuments_ByID(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"v":2,"ref":"a","list":[{"r":"c"},{"r":"missing"},{"r":7}]}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{"v":3}`)

	single := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?id=a", "", "If-None-Match", single.Header.Get("ETag"))
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=zzz", "")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=", "")
	// Clients send this ETag when they have cached an earlier 404.
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=zzz", "", "If-None-Match", `"404 Response"`)

	many := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&id=c&id=zzz&id=a&id=", "")
	many.WantField(t, 3.0, "Results", 0, "v")
	many.WantField(t, nil, "Results", 1)
	many.WantField(t, 1.0, "Results", 2, "v")
	many.WantField(t, nil, "Results", 3)
	n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?&id=c&id=zzz&id=a&id=", "", "If-None-Match", many.Header.Get("ETag"))
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=zzz", `{}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&id=c&id=zzz&id=a&id=", "", "If-None-Match", many.Header.Get("ETag"))

	posted := n.Want(http.StatusOK, "POST", apitest.DocsPath+"?&loadHash=1", `{"Ids":["b",null,"a"]}`)
	posted.WantField(t, 2.0, "Results", 0, "v")
	posted.WantField(t, nil, "Results", 1)

	withIncludes := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&include=ref&include=list[].r&id=b", "")
	withIncludes.WantField(t, 1.0, "Includes", "a", "v")
	withIncludes.WantField(t, 3.0, "Includes", "c", "v")
	// A document that was requested directly is not included again.
	both := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&include=ref&id=b&id=a", "")
	both.WantField(t, nil, "Includes", "a")

	meta := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=b&metadataOnly=true", "")
	meta.WantField(t, nil, "Results", 0, "v")
	meta.WantField(t, "b", "Results", 0, "@metadata", "@id")
}

func TestGetDocuments_ByPrefix(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"users/1", "users/10", "users/2", "Users/3", "orders/1"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{}`)
	}
	wantIDs := func(query string, want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?"+query, "")
		results, _ := resp.Get(t, "Results").([]any)
		if len(results) != len(want) {
			t.Fatalf("%s: %d results, want %d: %s", query, len(results), len(want), resp.Body)
		}
		for i, id := range want {
			resp.WantField(t, id, "Results", i, "@metadata", "@id")
		}
	}
	wantIDs("startsWith=users%2F", "users/1", "users/10", "users/2", "Users/3")
	wantIDs("startsWith=users%2F&start=1&pageSize=2", "users/10", "users/2")
	wantIDs("startsWith=users%2F&matches=1*%7C3", "users/1", "users/10", "Users/3")
	wantIDs("startsWith=users%2F&matches=&exclude=1*&start=0&pageSize=25&startAfter=", "users/2", "Users/3")
	wantIDs("startsWith=users%2F&startAfter=users/10", "users/2", "Users/3")
	wantIDs("startsWith=nothing")
	wantIDs("startsWith=users%2F&pageSize=0")
	// Without IDs or a prefix, the most recently written documents come first.
	wantIDs("start=0&pageSize=2", "orders/1", "Users/3")
	wantIDs("start=4&pageSize=2", "users/1")
}

func TestHeadDocument_ReturnsChangeVectorAsETag(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	resp := n.Want(http.StatusOK, "HEAD", apitest.DocsPath+"?id=a", "")
	cv := strings.Trim(resp.Header.Get("ETag"), `"`)
	if cv == "" {
		t.Fatal("the HEAD response has no ETag")
	}
	n.Want(http.StatusNotModified, "HEAD", apitest.DocsPath+"?id=a", "", "If-None-Match", cv)
	n.Want(http.StatusNotFound, "HEAD", apitest.DocsPath+"?id=b", "")
}

func TestPutDocument_ChecksIfMatch(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	cv, _ := put.Get(t, "ChangeVector").(string)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`, "If-Match", `"`+cv+`"`)
	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=a", `{"v":3}`, "If-Match", `"`+cv+`"`).WantError(t, "ConcurrencyException", "a")
	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=a", `{"v":3}`, "If-Match", `"invalidCV"`).WantError(t, "ConcurrencyException", "invalidCV")
	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=new", `{"v":3}`, "If-Match", `"`+cv+`"`)
	n.Want(http.StatusConflict, "DELETE", apitest.DocsPath+"?id=a", "", "If-Match", `"`+cv+`"`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 2.0, "Results", 0, "v")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=a", "")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=a", "")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=a", "")
}

// The server completes an ID that ends in "/" with the etag of the write and the node's tag, and
// replaces an empty ID with a GUID.
func TestPutDocument_CompletesIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/", `{}`)
	resp.WantField(t, "users/0000000000000000001-A", "Id")
	guid, _ := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=", `{}`).Get(t, "Id").(string)
	if len(guid) != 36 || strings.Count(guid, "-") != 4 {
		t.Errorf("generated ID %q, want a GUID", guid)
	}
}

func TestPutDocument_RejectsInvalidInput(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantError := func(id, body string, status int, class, substring string) {
		t.Helper()
		resp := n.Want(status, "PUT", apitest.DocsPath+"?id="+id, body)
		resp.WantError(t, class, substring)
	}
	wantError("a", "{\n  \"x\": }", 400, "DocumentParseException", "line 2, column 8")
	wantError("a", `{"x":1,"x":2}`, 400, "DocumentParseException", "x")
	wantError("a", `{"x":"`+"\xff"+`"}`, 400, "DocumentParseException", "UTF-8")
	wantError("a", strings.Repeat(`{"a":`, 200)+"1"+strings.Repeat("}", 200), 400, "DocumentParseException", "128")
	wantError("a", `[1]`, 400, "BadRequestException", "object")
	wantError("a", ``, 400, "DocumentParseException", "")
	wantError(strings.Repeat("x", 513), `{}`, 413, "BadRequestException", "512")
	wantError(`a%5Cb`, `{}`, 400, "BadRequestException", `\`)
	n.Want(400, "PUT", apitest.DocsPath+"?id=%7C", `{}`).WantError(t, "BadRequestException", "identity")
	n.Want(400, "PUT", apitest.DocsPath, `{}`).WantError(t, "BadRequestException", "id")
	n.Want(200, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "CountOfDocuments")
}
