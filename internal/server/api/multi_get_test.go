package api_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The inner requests are, in order: a load, a load of a missing document, a conditional load, a
// query, an invalid query, a load from another database, and a write.
func TestMultiGet_ReturnsOneResultPerRequest(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1,"@metadata":{"@collection":"Things"}}`)
	cv, _ := put.Get(t, "ChangeVector").(string)
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[
		{"Url":"/databases/db1/docs","Query":"?&id=a","Method":"GET","Headers":{}},
		{"Url":"/databases/db1/docs","Query":"?&id=missing","Method":null,"Headers":{}},
		{"Url":"/databases/db1/docs","Query":"?&id=a","Method":"GET","Headers":{"If-None-Match":"`+cv+`"}},
		{"Url":"/databases/db1/queries","Query":"?queryHash=1","Method":"POST","Headers":{},"Content":"{\"Query\":\"from Things\"}"},
		{"Url":"/databases/db1/queries","Query":"","Method":"POST","Headers":{},"Content":{"Query":"from"}},
		{"Url":"/databases/other/docs","Query":"?id=a","Method":"GET","Headers":{}},
		{"Url":"/databases/db1/docs","Query":"?id=a","Method":"DELETE","Headers":{}}]}`)
	resp.WantField(t, 1.0, "Results", 0, "Result", "Results", 0, "v")
	resp.WantField(t, `"`+cv+`"`, "Results", 0, "Headers", "ETag")
	resp.WantField(t, 404.0, "Results", 1, "StatusCode")
	resp.WantField(t, nil, "Results", 1, "Result", "Results", 0)
	resp.WantField(t, 304.0, "Results", 2, "StatusCode")
	resp.WantField(t, nil, "Results", 2, "Result")
	resp.WantField(t, 1.0, "Results", 3, "Result", "Results", 0, "v")
	resp.WantField(t, 400.0, "Results", 4, "StatusCode")
	resp.WantField(t, "Raven.Client.Exceptions.InvalidQueryException", "Results", 4, "Result", "Type")
	resp.WantField(t, 501.0, "Results", 5, "StatusCode")
	resp.WantField(t, 501.0, "Results", 6, "StatusCode")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
}

// Each invalid element of Requests gets its own error response, and the others succeed. The list of
// statuses has one entry for each element, in order: a load, six malformed elements, two routes
// that are not allowed inside multi_get, two unknown paths, an unknown method, two valid loads in
// unusual forms, two invalid bodies, and a load of a missing document.
//
// Package apitest exempts this test from its contract check by name, so a rename must be repeated
// there.
func TestMultiGet_BrokenElementsFailAlone(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=big", `{"s":"`+strings.Repeat("x", 400_000)+`"}`)
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[
		{"Url":"/databases/db1/docs","Query":"?id=big"},
		null, 5, [], {}, {"Url":7}, {"Url":"/databases/db1/docs","Query":["id=a"]},
		{"Url":"/databases/db1/multi_get","Method":"POST","Content":{"Requests":[]}},
		{"Url":"/databases/db1/bulk_docs","Method":"POST","Content":{"Commands":[]}},
		{"Url":"/databases/db1/nothing"}, {"Url":"/nothing"}, {"Url":"/databases/db1/docs","Method":"FLY"},
		{"Url":"/databases/db1/docs?id=big&metadataOnly=true","Query":null},
		{"Url":"/databases/db1/docs","Method":"post","Content":"{\"Ids\":[\"none\",\"big\"]}","Query":"?metadataOnly=true","Headers":{"If-None-Match":5,"":"x"}},
		{"Url":"/databases/db1/docs","Method":"POST","Content":"{\"Ids\":7}"},
		{"Url":"/databases/db1/queries","Method":"POST","Content":"","Headers":[]},
		{"Url":"/DATABASES/DB1/docs","Query":"?&id=none"}]}`)
	if s, _ := resp.Get(t, "Results", 0, "Result", "Results", 0, "s").(string); len(s) != 400_000 {
		t.Errorf("the large document's property has %d bytes, want 400000", len(s))
	}
	for i, want := range []float64{200, 400, 400, 400, 400, 400, 400, 501, 501, 400, 400, 405, 200, 200, 400, 400, 404} {
		resp.WantField(t, want, "Results", i, "StatusCode")
		if want >= 400 && want != 404 {
			for _, property := range []string{"Url", "Type", "Message", "Error"} {
				if _, ok := resp.Get(t, "Results", i, "Result", property).(string); !ok {
					t.Errorf("error result %d lacks the property %s", i, property)
				}
			}
		}
	}
	wantBadRequest := func(wantMessage, body string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "POST", "/databases/db1/multi_get", body).WantError(t, "BadRequestException", wantMessage)
	}
	wantBadRequest("property Requests is missing", `{}`)
	wantBadRequest("property Requests is {}", `{"Requests":{}}`)
	wantBadRequest("at most 1024", `{"Requests":[`+strings.Repeat("{},", 1024)+`{}]}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[]}`)
}

// All inner requests read the same snapshot, even if a write commits between two of them. The first
// response is so large that it is sent before the second inner request runs, and the write commits
// at that moment.
func TestMultiGet_ReadsOneSnapshot(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=large", `{"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	body := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=large"},{"Url":"/databases/db1/docs","Query":"?id=a"}]}`
	w := &hookRecorder{ResponseRecorder: httptest.NewRecorder(), beforeWrite: sync.OnceFunc(func() {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	})}
	n.Handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/databases/db1/multi_get", strings.NewReader(body)))
	apitest.Response{Body: w.Body.String()}.WantField(t, 1.0, "Results", 1, "Result", "Results", 0, "v")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 2.0, "Results", 0, "v")
}

// Inner queries read the same snapshot as the other inner requests. They also share one snapshot of
// each index, which is opened before the snapshot of the documents.
//
// While the large first response is being sent, two documents are written and indexed, which the
// next two queries must not see. The remaining requests are an invalid query, a query on a missing
// index, and a request for an explanation.
func TestMultiGet_QueriesShareTheSnapshot(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := func(id, v string) {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"v":`+v+`,"@metadata":{"@collection":"Letters"}}`)
	}
	put("a", "1")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=large", `{"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	const waitForNonStale = `,"WaitForNonStaleResults":true}`
	body := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=large"},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from Letters where v > 0 order by id()"` + waitForNonStale + `},
		{"Url":"/databases/db1/queries","Query":"?query=from Letters where v = 1"},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from Letters where"}},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from index 'None'"}},
		{"Url":"/databases/db1/queries","Query":"?debug=explain","Method":"POST","Content":{"Query":"from Letters where other = 1"}}]}`
	w := &hookRecorder{ResponseRecorder: httptest.NewRecorder(), beforeWrite: sync.OnceFunc(func() {
		put("a", "2")
		put("b", "3")
		n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Letters where v > 0"`+waitForNonStale).WantField(t, 2.0, "TotalResults")
	})}
	n.Handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/databases/db1/multi_get", strings.NewReader(body)))
	resp := apitest.Response{Body: w.Body.String()}
	for i := 1; i <= 2; i++ {
		resp.WantField(t, 1.0, "Results", i, "Result", "TotalResults")
		resp.WantField(t, 1.0, "Results", i, "Result", "Results", 0, "v")
		resp.WantField(t, false, "Results", i, "Result", "IsStale")
	}
	resp.WantField(t, 400.0, "Results", 3, "StatusCode")
	resp.WantField(t, 404.0, "Results", 4, "StatusCode")
	resp.WantField(t, 200.0, "Results", 5, "StatusCode")
}

// hookRecorder is a ResponseRecorder that calls beforeWrite each time a part of the response is
// sent.
type hookRecorder struct {
	*httptest.ResponseRecorder

	beforeWrite func()
}

func (r *hookRecorder) Write(b []byte) (int, error) {
	r.beforeWrite()
	return r.ResponseRecorder.Write(b)
}
