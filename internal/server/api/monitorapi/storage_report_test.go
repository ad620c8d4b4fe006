package monitorapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestStorageReport(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 20 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=users/", i), `{"pad":"`+strings.Repeat("x", 1000*i)+`"}`)
	}
	for _, path := range []string{"/databases/db1/debug/storage/report", "/databases/db1/debug/storage/all-environments/report"} {
		a := n.Want(http.StatusOK, "GET", path, "")
		a.WantField(t, "documents", "Results", 0, "Name")
		a.WantField(t, "Documents", "Results", 0, "Type")
		a.WantField(t, "@catalog", "Results", 0, "Report", "Structures", 0, "Name")
		number := func(name string) float64 {
			v, _ := a.Get(t, "Results", 0, "Report", "DataFile", name).(float64)
			return v
		}
		parts := number("UsedSpaceInBytes") + number("FreeSpaceInBytes") + number("PreallocatedSpaceInBytes")
		if total := number("AllocatedSpaceInBytes") + number("BeyondFileInBytes"); parts != total || total == 0 {
			t.Errorf("used, free and preallocated space = %v bytes, want the nonzero total %v: %s", parts, total, a.Body)
		}
		if strings.Contains(a.Body, "Density") {
			t.Errorf("got details without requesting them: %s", a.Body)
		}
		d := n.Want(http.StatusOK, "GET", path+"?details=true", "")
		for _, want := range []string{`"Density":`, `"RowBytes":`, `"documents.etag"`} {
			if !strings.Contains(d.Body, want) {
				t.Errorf("%s is missing from the detailed report %s", want, d.Body)
			}
		}
	}
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/debug/storage/report?details=perhaps", "")
}

// Each index has its own storage environment. It appears wherever environments are listed, and its
// report can be requested by name.
func TestEnvironments_IncludeIndexes(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	next := n.OpenSocket(livePath)
	apitest.PutUsers(n, "Ada", "Bob")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	apitest.WaitForIndex(n, "Users/ByName")
	apitest.ReadUntil(next, `"Name":"Users/ByName","Type":"Index"`)
	const report, io = "/databases/db1/debug/storage/report", "/databases/db1/debug/io-metrics"
	n.Want(http.StatusOK, "GET", io, "").WantField(t, "Users/ByName", "Environments", 1, "Name")
	all := n.Want(http.StatusOK, "GET", report, "")
	all.WantField(t, "documents", "Results", 0, "Name")
	all.WantField(t, "Index", "Results", 1, "Type")
	stats := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "")
	stat := func(path ...any) float64 {
		v, _ := stats.Get(t, path...).(float64)
		return v
	}
	if total, documents := stat("SizeOnDisk", "SizeInBytes"), stat("Storage", "DataFileBytes")+stat("Storage", "JournalFileBytes"); total <= documents || documents == 0 {
		t.Errorf("size on disk = %v, want more than the %v bytes of the documents environment", total, documents)
	}
	one := n.Want(http.StatusOK, "GET", report+"?name=users/byname&details=true", "")
	one.WantField(t, "Users/ByName", "Results", 0, "Name")
	if !strings.Contains(one.Body, `"Density":`) || strings.Contains(one.Body, "documents.etag") {
		t.Errorf("report of the index = %s, want details and no structures of documents", one.Body)
	}
	if got := n.Want(http.StatusOK, "GET", report+"?name=none", "").Body; got != `{"Results":[]}` {
		t.Errorf("report of an unknown environment = %s, want no results", got)
	}
}
