package monitorapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestAlerts_ListDismissAndPostpone(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(), apitest.NewHandler, "--Storage.Dangerous.IgnoreInvalidJournalErrors=true")
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	wantHealth := func(status string) {
		t.Helper()
		n.Want(http.StatusOK, "GET", "/admin/health", "").WantField(t, status, "Status")
	}
	wantHealth("Warning")
	list := n.Want(http.StatusOK, "GET", "/admin/alerts", "")
	list.WantField(t, "UnsafeSetting", "Results", 0, "Name")
	id := fmt.Sprint("?id=", list.Get(t, "Results", 0, "Id"))

	for _, path := range []string{
		"dismiss", "dismiss" + id + "&forever=maybe", "postpone" + id, "postpone" + id + "&seconds=-1", "postpone" + id + "&seconds=31536001",
	} {
		n.Want(http.StatusBadRequest, "POST", "/admin/alerts/"+path, "")
	}
	n.Want(http.StatusNotFound, "POST", "/admin/alerts/dismiss?id=other", "")
	n.Want(http.StatusNoContent, "POST", "/admin/alerts/dismiss"+id+"&forever=true", "")
	// The administrator of a database has no say in the alerts of the node.
	n.Want(http.StatusNotFound, "POST", "/databases/db1/alerts/dismiss"+id, "")
	n.Want(http.StatusNotFound, "POST", "/databases/db1/alerts/postpone"+id+"&seconds=0", "")
	wantHealth("Ok")
	n.Want(http.StatusNoContent, "POST", "/admin/alerts/postpone"+id+"&seconds=0", "")
	wantHealth("Warning")
	n.Want(http.StatusNoContent, "POST", "/admin/alerts/postpone"+id+"&seconds=3600", "")
	wantHealth("Ok")
}

func TestAlerts_LiveSendsChanges(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	cluster, database := n.OpenSocket("/admin/alerts/live"), n.OpenSocket("/databases/db1/alerts/live")
	n.Server.Alerts().RecordLargeResult("db1", "from Users", 5000)
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	apitest.ReadUntil(database, "returned 5000 results")
	id := fmt.Sprint("?id=", n.Want(http.StatusOK, "GET", "/databases/DB1/alerts", "").Get(t, "Results", 0, "Id"))
	n.Want(http.StatusNoContent, "POST", "/databases/db1/alerts/dismiss"+id+"&forever=false", "")
	apitest.ReadUntil(cluster, `"Dismissed":true`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/alerts/postpone"+id+"&seconds=3600", "")
	apitest.ReadUntil(database, `"PostponedUntil":"`)
}

func TestHints_ComeFromWritesIndexesAndQueries(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(), apitest.NewHandler, "--PerformanceHints.MaxNumberOfResults=1",
		"--PerformanceHints.Documents.HugeDocumentSizeInMb=1", "--PerformanceHints.Indexing.MaxIndexOutputsPerDocument=2")
	const document = `{"Tags":%s,"Text":%q,"@metadata":{"@collection":"Users"}}`
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=small", fmt.Sprintf(document, "[1,2]", ""))
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=large", fmt.Sprintf(document, "[1,2,3]", strings.Repeat("x", 1<<20)))
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes",
		`{"Indexes":[{"Name":"Tags","Maps":["from u in docs.Users from t in u.Tags select new { Tag = t }"]}]}`)
	apitest.WaitForIndex(n, "Tags")
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Users select Tags"}`)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Users limit 1"}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/streams/queries", `{"Query":"from Users select Name"}`)
	n.Server.Monitor().Sampler().SampleNow(t.Context())

	got := map[alert.Name]string{}
	for _, a := range n.Server.Alerts().ListDatabase("db1").Results {
		for _, e := range a.Examples {
			got[a.Name] += e.Key + " | " + e.Text
		}
	}
	for name, want := range map[alert.Name]string{
		alert.LargeDocument: "large | A document of 1.0 MiB was written to collection Users of database db1.",
		alert.IndexFanout:   "Tags: large | Index Tags of database db1 made 3 entries for one document.",
		alert.LargeResult:   "from Users select Tags | A query on database db1 returned 2 results in one response.",
	} {
		if !strings.Contains(got[name], want) || strings.Contains(got[name], "small") || strings.Contains(got[name], "select Name") {
			t.Errorf("%s: got %q, want %q", name, got[name], want)
		}
	}
}
