package docapi_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Every read with a snapshot token sees the state at the time the snapshot was opened. In that
// state, the field v is 1 in every document, the series has one entry, and users/2 exists but
// users/3 does not. In the latest state, v is 2, the series has two entries, and users/3 exists but
// users/2 does not.
func TestSnapshot_AppliesToEveryReadRoute(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":1,"@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/2", `{"v":1,"@metadata":{"@collection":"Users"}}`)
	appendEntry := func(day string) {
		t.Helper()
		n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1",
			`{"Name":"HR","Appends":[{"Timestamp":"2024-01-`+day+`T00:00:00Z","Values":[1]}]}`)
	}
	appendEntry("01")
	snapshotHeader, _ := n.LeaseSnapshot()
	appendEntry("02")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":2,"@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=users/2", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/3", `{"v":2,"@metadata":{"@collection":"Users"}}`)

	multiGetBody := `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=users/1"},{"Url":"/databases/db1/queries","Query":"?query=from Users"}]}`
	for _, useSnapshot := range []bool{true, false} {
		headers, v, count := []string(nil), 2.0, 2.0
		if useSnapshot {
			headers, v = snapshotHeader, 1.0
		}
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "", headers...).WantField(t, v, "Results", 0, "v")
		n.Want(http.StatusOK, "POST", apitest.DocsPath, `{"Ids":["users/1"]}`, headers...).WantField(t, v, "Results", 0, "v")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith=users/", "", headers...).WantField(t, v, "Results", 1, "v")
		n.Want(http.StatusOK, "GET", apitest.DocsPath, "", headers...).WantField(t, v, "Results", 0, "v")
		n.Want(http.StatusOK, "GET", "/databases/db1/queries?query=from%20Users", "", headers...).WantField(t, v, "Results", 1, "v")
		n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users"}`, headers...).WantField(t, v, "Results", 1, "v")
		n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats", "", headers...).WantField(t, count, "CountOfDocuments")
		// The number of entries equals v in both states.
		n.Want(http.StatusOK, "GET", apitest.SeriesPath+"/stats?docId=users/1", "", headers...).WantField(t, v, "TimeSeries", 0, "NumberOfEntries")
		multiGet := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", multiGetBody, headers...)
		multiGet.WantField(t, v, "Results", 0, "Result", "Results", 0, "v")
		multiGet.WantField(t, v, "Results", 1, "Result", "Results", 1, "v")
		status := http.StatusNotFound
		if useSnapshot {
			status = http.StatusOK
		}
		n.Want(status, "HEAD", apitest.DocsPath+"?id=users/2", "", headers...)
		// users/3 gets the opposite status.
		n.Want(http.StatusOK+http.StatusNotFound-status, "HEAD", apitest.DocsPath+"?id=users/3", "", headers...)
	}
}

// A token of an unknown, closed or expired snapshot is an error on every route, and never falls
// back to the latest state.
func TestSnapshot_ExpiredTokenIsAnError(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	wantSnapshotEnded := func(headers []string) {
		t.Helper()
		for _, req := range [][3]string{
			{"GET", apitest.DocsPath + "?id=a", ""},
			{"GET", apitest.DocsPath + "?id=none", ""},
			{"GET", apitest.DocsPath + "?startsWith=a", ""},
			{"PUT", apitest.SnapshotsPath, ""},
			{"DELETE", apitest.SnapshotsPath, ""},
			{"GET", "/databases/db1/queries?query=from%20@all_docs", ""},
			{"GET", "/databases/db1/revisions?id=a", ""},
			{"POST", "/databases/db1/multi_get", `{"Requests":[]}`},
			{"POST", apitest.BulkDocsPath, `{"Commands":[],"ReadSet":{}}`},
		} {
			n.Want(http.StatusPreconditionFailed, req[0], req[1], req[2], headers...).WantError(t, "SnapshotOverException", "open a new snapshot")
		}
	}
	wantSnapshotEnded([]string{"Rookery-Snapshot", "guessed"})
	n.Want(http.StatusBadRequest, "PUT", apitest.SnapshotsPath, "").WantError(t, "BadRequestException", "header Rookery-Snapshot is missing")
	n.Want(http.StatusBadRequest, "DELETE", apitest.SnapshotsPath, "").WantError(t, "BadRequestException", "header Rookery-Snapshot is missing")
	closedSnapshot, _ := n.LeaseSnapshot()
	n.Want(http.StatusNoContent, "DELETE", apitest.SnapshotsPath, "", closedSnapshot...)
	wantSnapshotEnded(closedSnapshot)

	expiringSnapshot, _ := n.LeaseSnapshot()
	n.ClockOffset.Add(int64(9 * time.Second))
	n.Want(http.StatusOK, "PUT", apitest.SnapshotsPath+"?seconds=30", "", expiringSnapshot...)
	n.ClockOffset.Add(int64(20 * time.Second))
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "", expiringSnapshot...)
	// A snapshot cannot be extended beyond 30 s after it was opened.
	n.Want(http.StatusOK, "PUT", apitest.SnapshotsPath+"?seconds=30", "", expiringSnapshot...)
	n.ClockOffset.Add(int64(time.Second))
	wantSnapshotEnded(expiringSnapshot)

	snapshotBeforeReload, _ := n.LeaseSnapshot()
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	n.Want(http.StatusOK, "POST", "/admin/databases/enable", `{"DatabaseNames":["db1"]}`)
	wantSnapshotEnded(snapshotBeforeReload)
}

// Routes that cannot read from a snapshot reject the header.
func TestSnapshot_RejectedOnUnsupportedRoutes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	snapshotHeader, _ := n.LeaseSnapshot()
	for _, req := range [][3]string{
		{"PUT", apitest.DocsPath + "?id=a", `{}`},
		{"DELETE", apitest.DocsPath + "?id=a", ""},
		{"POST", apitest.BulkDocsPath, `{"Commands":[]}`},
		{"GET", "/databases/db1/stats", ""},
		{"POST", apitest.SnapshotsPath, ""},
		{"GET", "/databases", ""},
		{"GET", "/databases/db1/hilo/next?tag=users", ""},
		{"GET", "/databases/db1/cmpxchg", ""},
	} {
		n.Want(http.StatusBadRequest, req[0], req[1], req[2], snapshotHeader...).WantError(t, "BadRequestException", "Rookery-Snapshot")
	}
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?id=a&cmpxchg=x", "", snapshotHeader...)
	n.Want(http.StatusNotImplemented, "GET", apitest.DocsPath+"?id=a&txMode=ClusterWide", "", snapshotHeader...)
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a", "", "Rookery-Snapshot", "")
	n.Want(http.StatusBadRequest, "POST", apitest.SnapshotsPath+"?seconds=31", "")
	n.Want(http.StatusBadRequest, "POST", apitest.SnapshotsPath+"?seconds=0", "")
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/stats"}]}`, snapshotHeader...)
	resp.WantField(t, 400.0, "Results", 0, "StatusCode")
	resp = n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/docs","Headers":{"Rookery-Snapshot":"x"}}]}`)
	resp.WantField(t, 400.0, "Results", 0, "StatusCode")
}

// A batch commits only if nothing has changed in its read set: the documents, ID prefixes and
// collections that the client declares to have read. Otherwise, the error's property Moved lists
// everything that has changed.
//
// The State of a read set is "<etag>-<database ID>". A State with the database ID of another
// replica is refused with 412, like an expired snapshot.
func TestBulkDocs_RejectsBatchIfReadSetChanged(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"a", "b", "c"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"@metadata":{"@collection":"Letters"}}`)
	}
	_, state := n.LeaseSnapshot()
	vector := func(id string) string {
		t.Helper()
		v, _ := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+id, "").Get(t, "Results", 0, "@metadata", "@change-vector").(string)
		return v
	}
	vectorA, vectorB := vector("a"), vector("b")
	save := func(status int, reads string) apitest.Response {
		t.Helper()
		return n.Want(status, "POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"PUT","Id":"out","Document":{}}],"ReadSet":`+reads+`}`)
	}
	documentReads := `{"Documents":[{"Id":"A","ChangeVector":"` + vectorA + `"},{"Id":"b","ChangeVector":"` + vectorB + `"},{"Id":"new"}]}`
	save(http.StatusCreated, documentReads)
	rangeReads := `"State":"` + state + `","Prefixes":["x/"],"Collections":["letters"]`
	save(http.StatusCreated, `{`+rangeReads+`}`)

	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{"@collection":"Letters"}}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=b", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=new", `{}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=out", "")
	resp := save(http.StatusConflict, documentReads)
	resp.WantError(t, "ConcurrencyException", "and 2 more")
	resp.WantField(t, "A", "Id")
	resp.WantField(t, vectorA, "Moved", "Documents", 0, "ExpectedChangeVector")
	resp.WantField(t, "", "Moved", "Documents", 1, "ActualChangeVector")
	resp.WantField(t, vector("new"), "Moved", "Documents", 2, "ActualChangeVector")
	resp = save(http.StatusConflict, `{`+rangeReads+`}`)
	resp.WantField(t, "letters", "Moved", "Collections", 0)
	if list, _ := resp.Get(t, "Moved", "Prefixes").([]any); len(list) != 0 {
		t.Errorf("nothing is under x/, but %v is reported as changed", list)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=X/1", `{}`)
	save(http.StatusConflict, `{"State":"`+state+`","Prefixes":["x/"]}`).WantField(t, "x/", "Moved", "Prefixes", 0)
	// None of the rejected batches wrote anything.
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=out", "")

	_, databaseID, _ := strings.Cut(state, "-")
	// The state is ahead of the database, as if the replica's files had been replaced by an older
	// copy since the read.
	resp = save(http.StatusConflict, `{"State":"999-`+databaseID+`","Prefixes":["y/"],"Collections":["none"]}`)
	resp.WantField(t, "y/", "Moved", "Prefixes", 0)
	resp.WantField(t, "none", "Moved", "Collections", 0)

	for _, invalid := range []string{
		`[]`, `{"Documents":{}}`, `{"Documents":[1]}`, `{"Documents":[{"ChangeVector":"x"}]}`, `{"Prefixes":["x"]}`,
		`{"Prefixes":[""],"State":"` + state + `"}`,
		`{"Collections":["x"],"State":"1"}`, `{"Collections":[1],"State":"` + state + `"}`,
		`{"Documents":[` + strings.Repeat(`{"Id":"a"},`, 10_000) + `{"Id":"a"}]}`,
	} {
		save(http.StatusBadRequest, invalid)
	}
	save(http.StatusPreconditionFailed, `{"Collections":["x"],"State":"1-0123456789012345678901"}`)
	snapshotHeader, _ := n.LeaseSnapshot()
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[],"ReadSet":{"Documents":[{"Id":"none"}]}}`, snapshotHeader...)
	n.CheckStorage()
}

// Snapshots behave the same when pages are read into memory instead of being mapped.
func TestSnapshot_KeepsOldStateWithoutMmap(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Storage.ForceUsing32BitsPager=true")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	snapshotHeader, _ := n.LeaseSnapshot()
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "", snapshotHeader...).WantField(t, 1.0, "Results", 0, "v")
}
