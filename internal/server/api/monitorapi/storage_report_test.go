package monitorapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The used, free and preallocated space in the report must add up to the size of the data file. The
// documents range from a few bytes to more than two pages.
func TestStorageReport_AccountsForDataFile(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 20 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=users/", i), `{"pad":"`+strings.Repeat("x", 1000*i)+`"}`)
	}
	for _, path := range []string{"/databases/db1/debug/storage/report", "/databases/db1/debug/storage/all-environments/report"} {
		resp := n.Want(http.StatusOK, "GET", path, "")
		resp.WantField(t, "documents", "Results", 0, "Name")
		resp.WantField(t, "Documents", "Results", 0, "Type")
		resp.WantField(t, "@catalog", "Results", 0, "Report", "Structures", 0, "Name")
		dataFileField := func(name string) float64 {
			v, _ := resp.Get(t, "Results", 0, "Report", "DataFile", name).(float64)
			return v
		}
		parts := dataFileField("UsedSpaceInBytes") + dataFileField("FreeSpaceInBytes") + dataFileField("PreallocatedSpaceInBytes")
		if total := dataFileField("AllocatedSpaceInBytes") + dataFileField("BeyondFileInBytes"); parts != total || total == 0 {
			t.Errorf("used, free and preallocated space = %v bytes, want the nonzero total %v: %s", parts, total, resp.Body)
		}
		if strings.Contains(resp.Body, "Density") {
			t.Errorf("got details without requesting them: %s", resp.Body)
		}
		detailed := n.Want(http.StatusOK, "GET", path+"?details=true", "")
		// documents.etag is the tree that orders documents by etag.
		for _, want := range []string{`"Density":`, `"RowBytes":`, `"documents.etag"`} {
			if !strings.Contains(detailed.Body, want) {
				t.Errorf("%s is missing from the detailed report %s", want, detailed.Body)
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
	nextMessage := n.OpenSocket(liveIOPath)
	apitest.PutUsers(n, "Ada", "Bob")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	apitest.WaitForIndex(n, "Users/ByName")
	apitest.ReadUntil(nextMessage, `"Name":"Users/ByName","Type":"Index"`)
	const reportPath, ioPath = "/databases/db1/debug/storage/report", "/databases/db1/debug/io-metrics"
	n.Want(http.StatusOK, "GET", ioPath, "").WantField(t, "Users/ByName", "Environments", 1, "Name")
	all := n.Want(http.StatusOK, "GET", reportPath, "")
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
	indexOnly := n.Want(http.StatusOK, "GET", reportPath+"?name=users/byname&details=true", "")
	indexOnly.WantField(t, "Users/ByName", "Results", 0, "Name")
	if !strings.Contains(indexOnly.Body, `"Density":`) || strings.Contains(indexOnly.Body, "documents.etag") {
		t.Errorf("report of the index = %s, want details and no structures of documents", indexOnly.Body)
	}
	if got := n.Want(http.StatusOK, "GET", reportPath+"?name=none", "").Body; got != `{"Results":[]}` {
		t.Errorf("report of an unknown environment = %s, want no results", got)
	}
}
