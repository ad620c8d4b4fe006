package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const cmpxchgPath = "/databases/db1/cmpxchg"

// The index of a compare-exchange value is the Raft index of its last change. A put or delete whose
// index does not match is not an HTTP error: the response has Successful set to false, and the
// current value. The delete of a missing key also fails, and reports a newer index than any earlier
// put. Values of every JSON type are returned unchanged; the loop derives a key for each from its
// text.
func TestCompareExchange_PutGetDelete(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key=emails%2Fa+b&index=0&raft-request-id=r1", ` {"Object": {"n": 1.50, "s":"<&>"}, "@metadata":{"x":[1]}} `)
	resp.WantField(t, true, "Successful")
	index, _ := resp.Get(t, "Index").(float64)
	if want := fmt.Sprintf(`{"Index":%v,"Value":{"Object":{"n":1.50,"s":"<&>"},"@metadata":{"x":[1]}},"Successful":true}`, index); resp.Body != want {
		t.Errorf("got  %s\nwant %s", resp.Body, want)
	}
	if retried := n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key=emails%2Fa+b&index=0&raft-request-id=r1",
		`{"Object":{"n":1.50,"s":"<&>"},"@metadata":{"x":[1]}}`); retried.Body != resp.Body {
		t.Errorf("retry with the same request ID = %s, want the first response", retried.Body)
	}
	conflict := n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key=emails%2Fa+b&index=0", `{"Object":null}`)
	conflict.WantField(t, false, "Successful")
	conflict.WantField(t, index, "Index")
	conflict.WantField(t, 1.5, "Value", "Object", "n")

	for _, object := range []string{`null`, `7`, `"x"`, `[1]`, `false`} {
		key := cmpxchgPath + "?key=" + strings.NewReplacer(`"`, "q", "[", "l", "]", "l").Replace(object)
		n.Want(http.StatusOK, "PUT", key+"&index=0", `{"Object":`+object+`}`).WantField(t, true, "Successful")
		if resp := n.Want(http.StatusOK, "GET", key, ""); !strings.Contains(resp.Body, `"Value":{"Object":`+object+`}`) {
			t.Errorf("%s came back as %s", object, resp.Body)
		}
	}
	n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key=none&index=0", `{}`).WantField(t, nil, "Value", "Object")

	got := n.Want(http.StatusOK, "GET", cmpxchgPath+"?&key=nope&key=EMAILS%2Fa%20b", "")
	got.WantField(t, "emails/a b", "Results", 1, "Key")
	got.WantField(t, index, "Results", 1, "Index")
	if cv, _ := got.Get(t, "Results", 1, "ChangeVector").(string); !strings.HasPrefix(cv, fmt.Sprintf("RAFT:%v-", index)) {
		t.Errorf("change vector = %q, want RAFT: and the index of the value", cv)
	}
	if resp := n.Want(http.StatusOK, "GET", cmpxchgPath+"?key=nope", ""); resp.Body != `{"Results":[]}` {
		t.Errorf("GET of a missing key = %s, want no results", resp.Body)
	}
	missing := n.Want(http.StatusOK, "DELETE", cmpxchgPath+"?key=nope&index=0", "")
	missing.WantField(t, false, "Successful")
	if i, _ := missing.Get(t, "Index").(float64); i <= index {
		t.Errorf("index of a failed delete = %v, want more than the index of the first put", i)
	}
	missing.WantField(t, nil, "Value", "Object")
	n.Want(http.StatusOK, "DELETE", cmpxchgPath+"?key=emails%2Fa+b&index=1", "").WantField(t, false, "Successful")
	deleted := n.Want(http.StatusOK, "DELETE", fmt.Sprintf("%s?key=emails%%2Fa+b&index=%v", cmpxchgPath, index), "")
	deleted.WantField(t, true, "Successful")
	deleted.WantField(t, 1.5, "Value", "Object", "n")
}

func TestCompareExchange_ListsByPrefixAndByKeys(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, key := range []string{"b/3", "b/1", "a", "B/2", "c"} {
		n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key="+key, `{"Object":1}`)
	}
	wantKeys := func(query, want string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", cmpxchgPath+query, "")
		list, _ := resp.Get(t, "Results").([]any)
		var keys []string
		for i := range list {
			key, _ := resp.Get(t, "Results", i, "Key").(string)
			keys = append(keys, key)
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
	wantKeys("", "a b/1 B/2 b/3 c")
	wantKeys("?startsWith=b", "b/1 B/2 b/3")
	wantKeys("?startsWith=b&start=1&pageSize=1", "B/2")
	wantKeys("?startsWith=b&pageSize=0", "")
	wantKeys("?startsWith=b&start=3", "")
	wantKeys("?startsWith=x", "")
	wantKeys("?key=c&key=a&key=c", "c a c")
	wantKeys("?key=c&key=none", "c none")
	wantKeys("?key=none", "")
	const withMissingKey = cmpxchgPath + "?key=c&key=none"
	if resp := n.Want(http.StatusOK, "GET", withMissingKey, ""); !strings.HasSuffix(resp.Body, `,{"Key":"none","Index":-1,"ChangeVector":null,"Value":null}]}`) {
		t.Errorf("response = %s, want the missing key with index -1", resp.Body)
	}
	if old := n.Want(http.StatusOK, "GET", withMissingKey, "", "Raven-Client-Version", "4.0.0"); strings.Contains(old.Body, "none") {
		t.Errorf("response to a version 4 client = %s, want the missing key omitted", old.Body)
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/detailed", "").WantField(t, 5.0, "CountOfCompareExchange")
	n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/cmpxchg","Query":"?&key=a"}]}`).
		WantField(t, "a", "Results", 0, "Result", "Results", 0, "Key")
}

func TestCompareExchange_RejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantError := func(status int, class, substring, query, body string) {
		t.Helper()
		n.Want(status, "PUT", cmpxchgPath+query, body).WantError(t, class, substring)
	}
	wantError(400, "BadRequestException", "key", "", `{"Object":1}`)
	wantError(400, "BadRequestException", "index", "?key=k&index=x", `{"Object":1}`)
	wantError(400, "BadRequestException", "index", "?key=k&index=-1", `{"Object":1}`)
	wantError(400, "BadRequestException", "object", "?key=k", `[1]`)
	wantError(400, "BadRequestException", `{"Object":{"a":1}}`, "?key=k", `{"a":1}`)
	wantError(400, "BadRequestException", "@metadata", "?key=k", `{"Object":1,"@metadata":7}`)
	wantError(400, "BadRequestException", "@expires", "?key=k", `{"Object":1,"@metadata":{"@expires":"soon"}}`)
	wantError(400, "BadRequestException", "@metadata", "?key=k", `{"Object":1,"@metadata":{"@expires":7}}`)
	wantError(400, "DocumentParseException", "", "?key=k", `{"Object":`)
	wantError(400, "CompareExchangeKeyTooBigException", "512", "?key="+strings.Repeat("k", 513), `{"Object":1}`)
	wantError(413, "BadRequestException", "16777216", "?key=k", `{"Object":"`+strings.Repeat("x", 16<<20)+`"}`)
	if resp := n.Want(http.StatusOK, "GET", cmpxchgPath, ""); resp.Body != `{"Results":[]}` {
		t.Errorf("values after rejected puts = %s, want none", resp.Body)
	}
}

// The paths in the parameter cmpxchg lead to keys in the document. Three values are included:
// emails/a (once, despite two spellings), emails/b and the missing key nope. The number 7 is not a
// key, and rvn-atomic/x is omitted because that prefix marks the atomic guard of a document.
func TestCompareExchange_IncludedWithDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, key := range []string{"emails/a", "emails/b", "rvn-atomic/x"} {
		n.Want(http.StatusOK, "PUT", cmpxchgPath+"?key="+key, `{"Object":1}`)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=u", `{"email":"EMAILS/a","all":["emails/a","emails/b","nope",7,"rvn-atomic/x"]}`)
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=u&cmpxchg=email&cmpxchg=all[]", "")
	values, _ := resp.Get(t, "CompareExchangeValueIncludes").(map[string]any)
	if len(values) != 3 {
		t.Errorf("response = %s, want 3 included values", resp.Body)
	}
	resp.WantField(t, -1.0, "CompareExchangeValueIncludes", "nope", "Index")
	resp.WantField(t, "emails/b", "CompareExchangeValueIncludes", "emails/b", "Key")
	resp.WantField(t, "EMAILS/a", "Results", 0, "email")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=nope&cmpxchg=email", "")
}

func TestIdentities_NextSeedList(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const identityPath = "/databases/db1/identity/"
	n.Want(http.StatusOK, "POST", identityPath+"next?name=users%7C&raft-request-id=i1", "").WantField(t, 1.0, "NewIdentityValue")
	n.Want(http.StatusOK, "POST", identityPath+"next?name=users%7C&raft-request-id=i1", "").WantField(t, 1.0, "NewIdentityValue")
	n.Want(http.StatusOK, "POST", identityPath+"next?name=USERS", "").WantField(t, 2.0, "NewIdentityValue")
	n.Want(http.StatusOK, "POST", identityPath+"seed?name=users%7C&value=1990", "").WantField(t, 1990.0, "NewSeedValue")
	n.Want(http.StatusOK, "POST", identityPath+"seed?name=users%7C&value=5", "").WantField(t, 1990.0, "NewSeedValue")
	n.Want(http.StatusOK, "POST", identityPath+"seed?name=users%7C&value=5&force=true", "").WantField(t, 5.0, "NewSeedValue")
	if resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/identities", ""); resp.Body != `{"users|":5}` {
		t.Errorf("identities = %s, want only users| with 5", resp.Body)
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/detailed", "").WantField(t, 1.0, "CountOfIdentities")
	n.Want(http.StatusBadRequest, "POST", identityPath+"next", "").WantError(t, "BadRequestException", "name")
	n.Want(http.StatusBadRequest, "POST", identityPath+"next?name=%7C", "").WantError(t, "BadRequestException", "empty")
	n.Want(http.StatusBadRequest, "POST", identityPath+"seed?name=u", "").WantError(t, "BadRequestException", "value")
	n.Want(http.StatusBadRequest, "POST", identityPath+"seed?name=u&value=-1", "").WantError(t, "BadRequestException", "is negative")
}

func TestIdentities_CompleteDocumentIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	putAndJoinIDs := func(body string) string {
		t.Helper()
		resp := n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+body+`]}`)
		list, _ := resp.Get(t, "Results").([]any)
		var out []string
		for i := range list {
			id, _ := resp.Get(t, "Results", i, "@id").(string)
			out = append(out, id)
		}
		return strings.Join(out, " ")
	}
	const user = `{"Type":"PUT","Id":"users|","Document":{"@metadata":{"@collection":"Users"}}}`
	before := n.Server.Cluster().State().Index
	if got := putAndJoinIDs(user + `,{"Type":"PUT","Id":"x","Document":{}},` + user +
		`,{"Type":"PUT","Id":"Orders|","Document":{}}`); got != "users/1 x users/2 Orders/1" {
		t.Errorf("IDs = %s, want users/1 x users/2 Orders/1", got)
	}
	if after := n.Server.Cluster().State().Index; after != before+1 {
		t.Errorf("the batch took %d Raft commands, want 1", after-before)
	}

	// A document that already has the next ID is not overwritten; that number is skipped.
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/3", `{"kept":true,"@metadata":{"@collection":"Users"}}`)
	if got := putAndJoinIDs(user); got != "users/4" {
		t.Errorf("ID = %s, want users/4", got)
	}
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/3", "").WantField(t, true, "Results", 0, "kept")

	// A failed batch leaves a gap in the numbers.
	n.Want(http.StatusConflict, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+user+`,{"Type":"PUT","Id":"x","ChangeVector":"","Document":{}}]}`)
	if got := putAndJoinIDs(user); got != "users/6" {
		t.Errorf("ID after a failed batch = %s, want users/6", got)
	}

	// IDs use the separator from the client configuration.
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/client", `{"IdentityPartsSeparator":":"}`)
	if got := putAndJoinIDs(user + `,{"Type":"PUT","Id":"a/","Document":{}}`); got != "users:7 a/" {
		t.Errorf("IDs = %s, want only IDs that end in '|' or ':' completed, with the separator ':'", got)
	}
	if got := putAndJoinIDs(`{"Type":"PUT","Id":"a:","Document":{}}`); !strings.HasPrefix(got, "a:000000000000000") {
		t.Errorf("IDs = %s, want only IDs that end in '|' or ':' completed, with the separator ':'", got)
	}
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/client", `{"IdentityPartsSeparator":":","Disabled":true}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users%7C", `{"@metadata":{"@collection":"Users"}}`).WantField(t, "users/8", "Id")
}

// A put tries a limited number of identity values, here users/1 to users/16. If all of these IDs
// are taken, it fails with a conflict, and no existing document is changed. The next put continues
// from users/17 and finds the free ID users/21.
func TestIdentities_GivesUpOnTakenIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := 1; i <= 20; i++ {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=users/%d", apitest.DocsPath, i), `{"kept":true}`)
	}
	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=users%7C", `{}`).WantError(t, "ConcurrencyException", "users/16")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users%7C", `{}`).WantField(t, "users/21", "Id")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/16", "").WantField(t, true, "Results", 0, "kept")
}
