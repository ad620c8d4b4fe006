package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// This test lists 30 documents with ordinary, empty, huge and invalid values of the parameters for
// paging and filtering. The default page size is 25. The last requests try such values on queries.
func TestGetDocuments_AppliesPagingParameters(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 30 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=p/%02d", apitest.DocsPath, i), `{"@metadata":{"@collection":"P"}}`)
	}
	wantCount := func(query string, want int) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+query, "")
		if got, _ := resp.Get(t, "Results").([]any); len(got) != want {
			t.Errorf("%s: %d results, want %d", query, len(got), want)
		}
	}
	wantCount("", 25)
	wantCount("?", 25)
	wantCount("?&&", 25)
	wantCount("?start=&pageSize=", 25)
	wantCount("?pageSize=0", 0)
	wantCount("?startsWith=p/&pageSize=0", 0)
	wantCount("?start=29&pageSize=25", 1)
	wantCount("?start=30", 0)
	wantCount("?start=9223372036854775807&pageSize=9223372036854775807", 0)
	wantCount("?startsWith=p/&start=9223372036854775807&pageSize=9223372036854775807", 0)
	wantCount("?startsWith=p/&pageSize=9223372036854775807", 30)
	wantCount("?pageSize=2147483647", 30)
	wantCount("?startsWith=p/&matches=*&exclude=*", 0)
	wantCount("?startsWith=p/&matches=0?|1?", 20)
	wantCount("?startsWith=p/&exclude=0*%7C%7C1*", 10)
	wantCount("?startsWith=P/&startAfter=P/28", 1)
	wantCount("?startsWith=p/&startAfter=zzz", 0)
	wantCount("?startsWith=", 25)
	wantCount("?startsWith=q&startsWith=p/", 0) // the first value wins
	wantCount("?STARTSWITH=p/&PageSize=3", 3)
	wantRejected := func(query, substring string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+query, "").WantError(t, "BadRequestException", substring)
	}
	wantRejected("?start=-1", "parameter start")
	wantRejected("?pageSize=-1", "parameter pageSize")
	wantRejected("?startsWith=p&pageSize=1.5", "parameter pageSize")
	wantRejected("?pageSize=99999999999999999999", "parameter pageSize")
	wantRejected("?pageSize=%zz", `"%zz"`)
	wantRejected("?id=a&metadataOnly=yes", "parameter metadataOnly")
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?startsWith=a&counter=x", "").WantError(t, "NotSupportedException", "not supported in this version")
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?startsWith=a&cmpxchg=x", "").WantError(t, "NotSupportedException", "not supported in this version")

	queriesPath := "/databases/db1/queries"
	n.Want(http.StatusOK, "POST", queriesPath, `{"Query":"from P","PageSize":0}`).WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusOK, "POST", queriesPath, `{"Query":"from P","Start":9223372036854775807,"PageSize":9223372036854775807}`).WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusOK, "POST", queriesPath, `{"Query":"from P limit 9223372036854775807, 9223372036854775807","Start":9223372036854775807}`)
	n.Want(http.StatusOK, "GET", queriesPath+"?&query=from+P+limit+2&start=1", "").WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusBadRequest, "GET", queriesPath+"?&query=from+P&start=1;2", "").WantError(t, "BadRequestException", `"1;2"`)
}

// Each call of wantIncludes gives the include parameters and the IDs of all documents that they
// must include. Paths that are malformed, or that lead to no ID of another existing document,
// include nothing and are not errors.
func TestGetDocuments_Includes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for id, text := range map[string]string{
		"a": `{"one":"B","many":["b","C",null,7,"a","missing",["d"]],"self":"a","deep":{"list":[{"ref":"c"},{"ref":["D"]},3]},"a.b":{"c":"d"},
			"no":null,"n":5,"empty":"","obj":{"x":"b"},"lone":"\ud800"}`,
		"b": `{"next":"c"}`, "c": `{}`, "d": `{}`,
	} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, text)
	}
	wantIncludes := func(paths string, want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&"+paths+"&id=a", "")
		got, _ := resp.Get(t, "Includes").(map[string]any)
		if len(got) != len(want) {
			t.Errorf("%s: included %v, want %v", paths, got, want)
		}
		for _, id := range want {
			resp.WantField(t, id, "Includes", id, "@metadata", "@id")
		}
	}
	wantIncludes("include=one", "b") // keyed by the stored spelling of the ID
	wantIncludes("include=many", "b", "c", "d")
	wantIncludes("include=many[]", "b", "c", "d")
	wantIncludes("include=self")
	wantIncludes("include=deep.list.ref", "c", "d")
	wantIncludes("include=deep.list[].ref", "c", "d")
	wantIncludes("include='a.b'.c", "d")
	wantIncludes("include=%27a.b%27.c&include=one&include=one", "b", "d")
	wantIncludes("include=no&include=n&include=empty&include=obj&include=lone&include=nothing&include=&include=.&include=[]&include=one.next&include")
	wantIncludes("include='&include=''&include='a&include=a.b.c&include=" + strings.Repeat("x.", 2000))
	// A missing document is still 404 when includes are requested.
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=zzz&include=one", "")
	// The ETag changes when an included document changes.
	etag := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&include=one", "").Header.Get("ETag")
	n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?id=a&include=one", "", "If-None-Match", etag)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"v":2}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&include=one", "", "If-None-Match", etag)
}

// Reads honor If-None-Match, including weak ETags and lists. Writes honor If-Match, in which an
// empty change vector requires that the document does not exist, and only an unquoted * is the
// wildcard. The test ends with Known-Raft-Index, the Raft index that the node must have applied
// before it serves the request.
func TestDocuments_HonorConditionalHeaders(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	cv, _ := put.Get(t, "ChangeVector").(string)
	for _, matching := range []string{cv, `"` + cv + `"`, `W/"` + cv + `"`, "*", `"x", "` + cv + `"`, `W/"x,y",W/"` + cv + `", "z"`} {
		n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?id=a", "", "If-None-Match", matching)
		n.Want(http.StatusNotModified, "HEAD", apitest.DocsPath+"?id=a", "", "If-None-Match", matching)
	}
	for _, nonMatching := range []string{"", `""`, `"`, `"A:9-x"`, "404 response", strings.ToLower(cv), `"x", "y"`, `"x", "` + cv} {
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "", "If-None-Match", nonMatching)
	}
	wantStatus := func(status int, method, header, value string) {
		t.Helper()
		n.Want(status, method, apitest.DocsPath+"?id=a", `{"v":2}`, header, value)
	}
	for _, wrong := range []string{"", `""`, `" "`, "A:9-x", `"A:9-x"`, "invalidCV", `"*"`, `"`, strings.Repeat("x", 5000)} {
		wantStatus(http.StatusConflict, "PUT", "If-Match", wrong)
		wantStatus(http.StatusConflict, "DELETE", "If-Match", wrong)
	}
	wantStatus(http.StatusConflict, "PUT", "If-None-Match", "*") // requires that the document does not exist
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{}`, "If-None-Match", "*")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{}`, "If-Match", `""`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=missing", "", "If-Match", `""`)
	for _, method := range []string{"PUT", "DELETE"} { // "If-Match: *" requires that the document exists.
		n.Want(http.StatusConflict, method, apitest.DocsPath+"?id=missing", `{}`, "If-Match", "*").WantError(t, "ConcurrencyException", "missing does not exist")
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{}`, "If-Match", "*")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=c", "", "If-Match", "*")
	wantStatus(http.StatusCreated, "PUT", "If-Match", cv)
	cv = strings.Trim(n.Want(http.StatusOK, "HEAD", apitest.DocsPath+"?id=a", "").Header.Get("ETag"), `"`)
	wantStatus(http.StatusNoContent, "DELETE", "If-Match", `"`+cv+`"`)
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a", "", "Known-Raft-Index", "x").WantError(t, "BadRequestException", "Known-Raft-Index")
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a", "", "Known-Raft-Index", "-1")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=b", "", "Known-Raft-Index", `"1"`)
}

// HEAD returns the same headers as GET, for both existing and missing resources.
func TestHead_ReturnsSameHeadersAsGet(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/attachments?id=a&name=b", "content")
	for path, status := range map[string]int{
		apitest.DocsPath + "?id=a": http.StatusOK, apitest.DocsPath + "?id=none": http.StatusNotFound, "/databases/db1/debug/identities": http.StatusOK,
		"/databases/db1/attachments?id=a&name=b": http.StatusOK, "/databases/db1/attachments?id=a&name=none": http.StatusNotFound,
	} {
		get, head := n.Want(status, "GET", path, "").Header, n.Want(status, "HEAD", path, "").Header
		for _, name := range []string{"Content-Length", "Content-Type", "ETag"} {
			if get.Get(name) != head.Get(name) || name == "Content-Length" && head.Get(name) == "" {
				t.Errorf("HEAD %s: %s = %q, want %q as for GET (and Content-Length must be present)", path, name, head.Get(name), get.Get(name))
			}
		}
	}
}
