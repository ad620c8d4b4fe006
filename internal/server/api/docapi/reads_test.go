package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestGetDocuments_Pages(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 30 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=p/%02d", apitest.DocsPath, i), `{"@metadata":{"@collection":"P"}}`)
	}
	f := func(query string, want int) {
		t.Helper()
		a := n.Want(http.StatusOK, "GET", apitest.DocsPath+query, "")
		if got, _ := a.Get(t, "Results").([]any); len(got) != want {
			t.Errorf("%s: %d results, want %d", query, len(got), want)
		}
	}
	f("", 25)
	f("?", 25)
	f("?&&", 25)
	f("?start=&pageSize=", 25)
	f("?pageSize=0", 0)
	f("?startsWith=p/&pageSize=0", 0)
	f("?start=29&pageSize=25", 1)
	f("?start=30", 0)
	f("?start=9223372036854775807&pageSize=9223372036854775807", 0)
	f("?startsWith=p/&start=9223372036854775807&pageSize=9223372036854775807", 0)
	f("?startsWith=p/&pageSize=9223372036854775807", 30)
	f("?pageSize=2147483647", 30)
	f("?startsWith=p/&matches=*&exclude=*", 0)
	f("?startsWith=p/&matches=0?|1?", 20)
	f("?startsWith=p/&exclude=0*%7C%7C1*", 10)
	f("?startsWith=P/&startAfter=P/28", 1)
	f("?startsWith=p/&startAfter=zzz", 0)
	f("?startsWith=", 25)
	f("?startsWith=q&startsWith=p/", 0) // the first value wins
	f("?STARTSWITH=p/&PageSize=3", 3)
	wantRejected := func(query, part string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+query, "").WantError(t, "BadRequestException", part)
	}
	wantRejected("?start=-1", "parameter start")
	wantRejected("?pageSize=-1", "parameter pageSize")
	wantRejected("?startsWith=p&pageSize=1.5", "parameter pageSize")
	wantRejected("?pageSize=99999999999999999999", "parameter pageSize")
	wantRejected("?pageSize=%zz", `"%zz"`)
	wantRejected("?id=a&metadataOnly=yes", "parameter metadataOnly")
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?startsWith=a&counter=x", "").WantError(t, "NotSupportedException", "not supported in this version")
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?startsWith=a&cmpxchg=x", "").WantError(t, "NotSupportedException", "not supported in this version")

	q := "/databases/db1/queries"
	n.Want(http.StatusOK, "POST", q, `{"Query":"from P","PageSize":0}`).WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusOK, "POST", q, `{"Query":"from P","Start":9223372036854775807,"PageSize":9223372036854775807}`).WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusOK, "POST", q, `{"Query":"from P limit 9223372036854775807, 9223372036854775807","Start":9223372036854775807}`)
	n.Want(http.StatusOK, "GET", q+"?&query=from+P+limit+2&start=1", "").WantField(t, 30.0, "TotalResults")
	n.Want(http.StatusBadRequest, "GET", q+"?&query=from+P&start=1;2", "").WantError(t, "BadRequestException", `"1;2"`)
}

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
	f := func(paths string, want ...string) {
		t.Helper()
		a := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?&"+paths+"&id=a", "")
		got, _ := a.Get(t, "Includes").(map[string]any)
		if len(got) != len(want) {
			t.Errorf("%s: included %v, want %v", paths, got, want)
		}
		for _, id := range want {
			a.WantField(t, id, "Includes", id, "@metadata", "@id")
		}
	}
	f("include=one", "b") // keyed by the stored spelling of the ID
	f("include=many", "b", "c", "d")
	f("include=many[]", "b", "c", "d")
	f("include=self")
	f("include=deep.list.ref", "c", "d")
	f("include=deep.list[].ref", "c", "d")
	f("include='a.b'.c", "d")
	f("include=%27a.b%27.c&include=one&include=one", "b", "d")
	f("include=no&include=n&include=empty&include=obj&include=lone&include=nothing&include=&include=.&include=[]&include=one.next&include")
	f("include='&include=''&include='a&include=a.b.c&include=" + strings.Repeat("x.", 2000))
	// A missing document is still 404 when includes are requested.
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=zzz&include=one", "")
	// The ETag changes when an included document changes.
	one := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&include=one", "").Header.Get("ETag")
	n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?id=a&include=one", "", "If-None-Match", one)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"v":2}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&include=one", "", "If-None-Match", one)
}

func TestConditions(t *testing.T) {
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
	f := func(status int, method, header, value string) {
		t.Helper()
		n.Want(status, method, apitest.DocsPath+"?id=a", `{"v":2}`, header, value)
	}
	for _, wrong := range []string{"", `""`, `" "`, "A:9-x", `"A:9-x"`, "invalidCV", `"*"`, `"`, strings.Repeat("x", 5000)} {
		f(http.StatusConflict, "PUT", "If-Match", wrong)
		f(http.StatusConflict, "DELETE", "If-Match", wrong)
	}
	f(http.StatusConflict, "PUT", "If-None-Match", "*") // requires that the document does not exist
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{}`, "If-None-Match", "*")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{}`, "If-Match", `""`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=missing", "", "If-Match", `""`)
	for _, method := range []string{"PUT", "DELETE"} { // "If-Match: *" requires that the document exists.
		n.Want(http.StatusConflict, method, apitest.DocsPath+"?id=missing", `{}`, "If-Match", "*").WantError(t, "ConcurrencyException", "missing does not exist")
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{}`, "If-Match", "*")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=c", "", "If-Match", "*")
	f(http.StatusCreated, "PUT", "If-Match", cv)
	cv = strings.Trim(n.Want(http.StatusOK, "HEAD", apitest.DocsPath+"?id=a", "").Header.Get("ETag"), `"`)
	f(http.StatusNoContent, "DELETE", "If-Match", `"`+cv+`"`)
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a", "", "Known-Raft-Index", "x").WantError(t, "BadRequestException", "Known-Raft-Index")
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a", "", "Known-Raft-Index", "-1")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=b", "", "Known-Raft-Index", `"1"`)
}

// HEAD returns the same headers as GET, for both existing and missing resources.
func TestHead_HasTheHeadersOfGet(t *testing.T) {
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
				t.Errorf("HEAD %s: %s is %q, and %q for GET", path, name, head.Get(name), get.Get(name))
			}
		}
	}
}
