package api_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
)

const snapshots = "/databases/db1/snapshots"

// lease begins a snapshot and returns the header that names it, and its state.
func (n *node) lease() (header []string, state string) {
	n.t.Helper()
	a := n.want(http.StatusCreated, "POST", snapshots, "")
	token, _ := a.get(n.t, "Token").(string)
	state, _ = a.get(n.t, "State").(string)
	return []string{"Rookery-Snapshot", token}, state
}

// Whatever is read with the token of a snapshot is as it was when the snapshot began.
func TestSnapshot_EveryReadSeesIt(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=users/1", `{"v":1,"@metadata":{"@collection":"Users"}}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=users/2", `{"v":1,"@metadata":{"@collection":"Users"}}`)
	measure := func(day string) {
		t.Helper()
		n.want(http.StatusNoContent, "POST", seriesPath+"?docId=users/1", `{"Name":"HR","Appends":[{"Timestamp":"2024-01-`+day+`T00:00:00Z","Values":[1]}]}`)
	}
	measure("01")
	on, _ := n.lease()
	measure("02")
	n.want(http.StatusCreated, "PUT", docs+"?id=users/1", `{"v":2,"@metadata":{"@collection":"Users"}}`)
	n.want(http.StatusNoContent, "DELETE", docs+"?id=users/2", "")
	n.want(http.StatusCreated, "PUT", docs+"?id=users/3", `{"v":2,"@metadata":{"@collection":"Users"}}`)

	inner := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=users/1"},{"Url":"/databases/db1/queries","Query":"?query=from Users"}]}`
	for _, old := range []bool{true, false} {
		headers, v, count := []string(nil), 2.0, 2.0
		if old {
			headers, v = on, 1.0
		}
		n.want(http.StatusOK, "GET", docs+"?id=users/1", "", headers...).wantMember(t, v, "Results", 0, "v")
		n.want(http.StatusOK, "POST", docs, `{"Ids":["users/1"]}`, headers...).wantMember(t, v, "Results", 0, "v")
		n.want(http.StatusOK, "GET", docs+"?startsWith=users/", "", headers...).wantMember(t, v, "Results", 1, "v")
		n.want(http.StatusOK, "GET", docs, "", headers...).wantMember(t, v, "Results", 0, "v")
		n.want(http.StatusOK, "GET", "/databases/db1/queries?query=from%20Users", "", headers...).wantMember(t, v, "Results", 1, "v")
		n.want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users"}`, headers...).wantMember(t, v, "Results", 1, "v")
		n.want(http.StatusOK, "GET", "/databases/db1/collections/stats", "", headers...).wantMember(t, count, "CountOfDocuments")
		n.want(http.StatusOK, "GET", seriesPath+"/stats?docId=users/1", "", headers...).wantMember(t, v, "TimeSeries", 0, "NumberOfEntries")
		lazy := n.want(http.StatusOK, "POST", "/databases/db1/multi_get", inner, headers...)
		lazy.wantMember(t, v, "Results", 0, "Result", "Results", 0, "v")
		lazy.wantMember(t, v, "Results", 1, "Result", "Results", 1, "v")
		status := http.StatusNotFound
		if old {
			status = http.StatusOK
		}
		n.want(status, "HEAD", docs+"?id=users/2", "", headers...)
		n.want(http.StatusOK+http.StatusNotFound-status, "HEAD", docs+"?id=users/3", "", headers...)
	}
}

// A token that stands for nothing any more is an error everywhere, never a read of the newest state.
func TestSnapshot_OverIsAnError(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{}`)
	over := func(headers []string) {
		t.Helper()
		for _, ask := range [][3]string{
			{"GET", docs + "?id=a", ""},
			{"GET", docs + "?id=none", ""},
			{"GET", docs + "?startsWith=a", ""},
			{"PUT", snapshots, ""},
			{"DELETE", snapshots, ""},
			{"GET", "/databases/db1/queries?query=from%20@all_docs", ""},
			{"GET", "/databases/db1/revisions?id=a", ""},
			{"POST", "/databases/db1/multi_get", `{"Requests":[]}`},
			{"POST", bulk, `{"Commands":[],"ReadSet":{}}`},
		} {
			n.want(http.StatusPreconditionFailed, ask[0], ask[1], ask[2], headers...).wantError(t, "SnapshotOverException", "open a new snapshot")
		}
	}
	over([]string{"Rookery-Snapshot", "guessed"})
	n.want(http.StatusBadRequest, "PUT", snapshots, "").wantError(t, "BadRequestException", "header Rookery-Snapshot is missing")
	n.want(http.StatusBadRequest, "DELETE", snapshots, "").wantError(t, "BadRequestException", "header Rookery-Snapshot is missing")
	ended, _ := n.lease()
	n.want(http.StatusNoContent, "DELETE", snapshots, "", ended...)
	over(ended)

	expired, _ := n.lease()
	n.ahead.Add(int64(9 * time.Second))
	n.want(http.StatusOK, "PUT", snapshots+"?seconds=30", "", expired...)
	n.ahead.Add(int64(20 * time.Second))
	n.want(http.StatusOK, "GET", docs+"?id=a", "", expired...)
	n.want(http.StatusOK, "PUT", snapshots+"?seconds=30", "", expired...) // but not beyond 30 s after it began
	n.ahead.Add(int64(time.Second))
	over(expired)

	closed, _ := n.lease()
	n.want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	n.want(http.StatusOK, "POST", "/admin/databases/enable", `{"DatabaseNames":["db1"]}`)
	over(closed)
}

// What cannot read a snapshot refuses the header.
func TestSnapshot_RefusedWhereItMeansNothing(t *testing.T) {
	n := startNode(t)
	on, _ := n.lease()
	for _, ask := range [][3]string{
		{"PUT", docs + "?id=a", `{}`},
		{"DELETE", docs + "?id=a", ""},
		{"POST", bulk, `{"Commands":[]}`},
		{"GET", "/databases/db1/stats", ""},
		{"POST", snapshots, ""},
		{"GET", "/databases", ""},
		{"GET", "/databases/db1/hilo/next?tag=users", ""},
		{"GET", "/databases/db1/cmpxchg", ""},
	} {
		n.want(http.StatusBadRequest, ask[0], ask[1], ask[2], on...).wantError(t, "BadRequestException", "Rookery-Snapshot")
	}
	n.want(http.StatusNotImplemented, "GET", docs+"?id=a&cmpxchg=x", "", on...)
	n.want(http.StatusNotImplemented, "GET", docs+"?id=a&txMode=ClusterWide", "", on...)
	n.want(http.StatusBadRequest, "GET", docs+"?id=a", "", "Rookery-Snapshot", "")
	n.want(http.StatusBadRequest, "POST", snapshots+"?seconds=31", "")
	n.want(http.StatusBadRequest, "POST", snapshots+"?seconds=0", "")
	a := n.want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/stats"}]}`, on...)
	a.wantMember(t, 400.0, "Results", 0, "StatusCode")
	a = n.want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/docs","Headers":{"Rookery-Snapshot":"x"}}]}`)
	a.wantMember(t, 400.0, "Results", 0, "StatusCode")
}

// A save happens only when all that it names as read is still so; the answer tells everything that is not.
func TestBulkDocs_ReadSet(t *testing.T) {
	n := startNode(t)
	for _, id := range []string{"a", "b", "c"} {
		n.want(http.StatusCreated, "PUT", docs+"?id="+id, `{"@metadata":{"@collection":"Letters"}}`)
	}
	_, state := n.lease()
	vector := func(id string) string {
		t.Helper()
		v, _ := n.want(http.StatusOK, "GET", docs+"?id="+id, "").get(t, "Results", 0, "@metadata", "@change-vector").(string)
		return v
	}
	va, vb := vector("a"), vector("b")
	save := func(status int, reads string) answer {
		t.Helper()
		return n.want(status, "POST", bulk, `{"Commands":[{"Type":"PUT","Id":"out","Document":{}}],"ReadSet":`+reads+`}`)
	}
	read := `{"Documents":[{"Id":"A","ChangeVector":"` + va + `"},{"Id":"b","ChangeVector":"` + vb + `"},{"Id":"new"}]}`
	save(http.StatusCreated, read)
	all := `"State":"` + state + `","Prefixes":["x/"],"Collections":["letters"]`
	save(http.StatusCreated, `{`+all+`}`)

	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"@metadata":{"@collection":"Letters"}}`)
	n.want(http.StatusNoContent, "DELETE", docs+"?id=b", "")
	n.want(http.StatusCreated, "PUT", docs+"?id=new", `{}`)
	n.want(http.StatusNoContent, "DELETE", docs+"?id=out", "")
	a := save(http.StatusConflict, read)
	a.wantError(t, "ConcurrencyException", "and 2 more")
	a.wantMember(t, "A", "Id")
	a.wantMember(t, va, "Moved", "Documents", 0, "ExpectedChangeVector")
	a.wantMember(t, "", "Moved", "Documents", 1, "ActualChangeVector")
	a.wantMember(t, vector("new"), "Moved", "Documents", 2, "ActualChangeVector")
	a = save(http.StatusConflict, `{`+all+`}`)
	a.wantMember(t, "letters", "Moved", "Collections", 0)
	if list, _ := a.get(t, "Moved", "Prefixes").([]any); len(list) != 0 {
		t.Errorf("nothing is under x/, but %v moved", list)
	}
	n.want(http.StatusCreated, "PUT", docs+"?id=X/1", `{}`)
	save(http.StatusConflict, `{"State":"`+state+`","Prefixes":["x/"]}`).wantMember(t, "x/", "Moved", "Prefixes", 0)
	n.want(http.StatusNotFound, "GET", docs+"?id=out", "") // none of those that were refused wrote anything

	_, copied, _ := strings.Cut(state, "-")
	a = save(http.StatusConflict, `{"State":"999-`+copied+`","Prefixes":["y/"],"Collections":["none"]}`) // read before an older copy was put back
	a.wantMember(t, "y/", "Moved", "Prefixes", 0)
	a.wantMember(t, "none", "Moved", "Collections", 0)

	for _, bad := range []string{
		`[]`, `{"Documents":{}}`, `{"Documents":[1]}`, `{"Documents":[{"ChangeVector":"x"}]}`, `{"Prefixes":["x"]}`, `{"Prefixes":[""],"State":"` + state + `"}`,
		`{"Collections":["x"],"State":"1"}`, `{"Collections":[1],"State":"` + state + `"}`,
		`{"Documents":[` + strings.Repeat(`{"Id":"a"},`, 10_000) + `{"Id":"a"}]}`,
	} {
		save(http.StatusBadRequest, bad)
	}
	save(http.StatusPreconditionFailed, `{"Collections":["x"],"State":"1-0123456789012345678901"}`)
	on, _ := n.lease()
	n.want(http.StatusCreated, "POST", bulk, `{"Commands":[],"ReadSet":{"Documents":[{"Id":"none"}]}}`, on...)
	n.check()
}

// What is bundled reads one state, also when somebody writes between two of the reads: here while the first answer goes out.
func TestMultiGet_IsOneSnapshot(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"v":1}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=large", `{"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	body := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=large"},{"Url":"/databases/db1/docs","Query":"?id=a"}]}`
	w := &meddler{ResponseRecorder: httptest.NewRecorder(), meddle: sync.OnceFunc(func() {
		n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"v":2}`)
	})}
	n.handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/databases/db1/multi_get", strings.NewReader(body)))
	answer{body: w.Body.String()}.wantMember(t, 1.0, "Results", 1, "Result", "Results", 0, "v")
	n.want(http.StatusOK, "GET", docs+"?id=a", "").wantMember(t, 2.0, "Results", 0, "v")
}

// Queries among them read that state too, and one state of each index, which are older than it.
func TestMultiGet_QueriesShareTheSnapshot(t *testing.T) {
	n := startNode(t)
	put := func(id, v string) {
		n.want(http.StatusCreated, "PUT", docs+"?id="+id, `{"v":`+v+`,"@metadata":{"@collection":"Letters"}}`)
	}
	put("a", "1")
	n.want(http.StatusCreated, "PUT", docs+"?id=large", `{"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	const fresh = `,"WaitForNonStaleResults":true}`
	body := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=large"},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from Letters where v > 0 order by id()"` + fresh + `},
		{"Url":"/databases/db1/queries","Query":"?query=from Letters where v = 1"},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from Letters where"}},
		{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"from index 'None'"}},
		{"Url":"/databases/db1/queries","Query":"?debug=explain","Method":"POST","Content":{"Query":"from Letters where other = 1"}}]}`
	w := &meddler{ResponseRecorder: httptest.NewRecorder(), meddle: sync.OnceFunc(func() {
		put("a", "2")
		put("b", "3")
		n.want(http.StatusOK, "POST", queries, `{"Query":"from Letters where v > 0"`+fresh).wantMember(t, 2.0, "TotalResults")
	})}
	n.handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/databases/db1/multi_get", strings.NewReader(body)))
	a := answer{body: w.Body.String()}
	for i := 1; i <= 2; i++ {
		a.wantMember(t, 1.0, "Results", i, "Result", "TotalResults")
		a.wantMember(t, 1.0, "Results", i, "Result", "Results", 0, "v")
		a.wantMember(t, false, "Results", i, "Result", "IsStale")
	}
	a.wantMember(t, 400.0, "Results", 3, "StatusCode")
	a.wantMember(t, 404.0, "Results", 4, "StatusCode")
	a.wantMember(t, 200.0, "Results", 5, "StatusCode")
}

// meddler does something when the first part of an answer goes out.
type meddler struct {
	*httptest.ResponseRecorder

	meddle func()
}

func (m *meddler) Write(b []byte) (int, error) {
	m.meddle()
	return m.ResponseRecorder.Write(b)
}

// Where pages are read into memory, a snapshot is the same.
func TestSnapshot_WithoutMapping(t *testing.T) {
	n := startNodeWith(t, memfs.New(memfs.WithoutCrashes()), api.New, "--Storage.ForceUsing32BitsPager=true")
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"v":1}`)
	on, _ := n.lease()
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"v":2}`)
	n.want(http.StatusOK, "GET", docs+"?id=a", "", on...).wantMember(t, 1.0, "Results", 0, "v")
}

// Handlers that read through the database would not know that a snapshot was asked for.
func TestHandlers_ReadThroughTheRequest(t *testing.T) {
	files, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), ".go") || strings.HasSuffix(f.Name(), "_test.go") || f.Name() == "snapshots.go" ||
			f.Name() == "restore_documents.go" { // it reads a backup, and the request names no database
			continue
		}
		text, err := os.ReadFile(f.Name())
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "db.View(") {
			t.Errorf("%s calls db.View: call r.view, which knows the snapshot that the request asks for", f.Name())
		}
	}
}
