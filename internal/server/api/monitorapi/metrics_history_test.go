package monitorapi_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func TestMetricsHistory_SelectsSeriesAndSamples(t *testing.T) {
	t.Parallel()
	const path = "/admin/metrics/history"
	n := apitest.StartWithFastFeeds(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	since := n.Server.Monitor().Sampler().SampleNow(t.Context()).Latest().At.UTC().Format(time.RFC3339Nano)

	resp := n.Want(http.StatusOK, "GET", path+"?name=rookery_database_documents&database=DB1&since="+since, "")
	resp.WantField(t, "db1", "Results", 0, "Labels", "database")
	resp.WantField(t, 1.0, "Results", 0, "Value")
	resp.WantField(t, since, "Times", 0)
	resp.WantField(t, 1.0, "Results", 0, "Values", 0)
	n.Want(http.StatusOK, "GET", path+"?since=5m", "")
	n.Want(http.StatusOK, "GET", path, "").WantField(t, "build_info", "Results", 0, "Name")

	n.Want(http.StatusBadRequest, "GET", path+"?name=weather", "").WantError(t, "BadRequestException", "weather")
	n.Want(http.StatusBadRequest, "GET", path+"?since=-5m", "").WantError(t, "BadRequestException", "-5m")
	n.Want(http.StatusServiceUnavailable, "GET", path+"?database=none", "")
}

func TestMetrics_CountRequestsByClass(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from @all_docs"}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=a"}]}`)
	latest := n.Server.Monitor().Sampler().SampleNow(t.Context()).Latest()
	for _, labels := range []metrics.Labels{{"write", "2xx"}, {"read", "4xx"}, {"query", "2xx"}, {"read", "2xx"}} {
		if got, _ := latest.Find(metrics.RequestsTotal, labels); got.Value != 1 {
			t.Errorf("requests %q = %v, want 1", labels, got.Value)
		}
	}
	if running, queries := latest.Sum(metrics.RequestsRunning), latest.Sum(metrics.DatabaseQueriesTotal); running != 0 || queries != 1 {
		t.Errorf("%v running requests and %v queries, want 0 and 1", running, queries)
	}
}

func TestMetrics_ReportCertificatesAndRefusals(t *testing.T) {
	t.Parallel()
	n := startWithMonitoringToken(t, memfs.New())
	n.NewRemoteClient(t).Want(http.StatusForbidden, "GET", "/admin/stats", "")
	latest := n.Server.Monitor().Sampler().SampleNow(t.Context()).Latest()
	if got := latest.Sum(metrics.AuthRefusalsTotal); got != 1 {
		t.Errorf("%v refusals, want 1", got)
	}
	for kind, wantRenews := range map[string]float64{"node": 1, "authority": 0} {
		expiry, _ := latest.Find(metrics.CertificateExpiry, metrics.Labels{kind})
		renews, _ := latest.Find(metrics.CertificateRenews, metrics.Labels{kind})
		if expiry.Value <= metrics.Timestamp(latest.At) || expiry.Note == "" || renews.Value != wantRenews {
			t.Errorf("expiry %v, renewal %v; want a future time, a name and %v", expiry, renews, wantRenews)
		}
	}
}
