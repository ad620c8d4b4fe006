package monitorapi_test

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const (
	monitoringToken = "token-of-the-scraper"
	ravenPath       = "/admin/monitoring/v1/"
)

var scrapedPaths = []string{
	"/metrics", ravenPath + "prometheus",
	ravenPath + "server", ravenPath + "databases", ravenPath + "indexes", ravenPath + "collections",
}

// startWithMonitoringToken starts a secured node, which therefore has an audit log.
func startWithMonitoringToken(t *testing.T, disk vfs.FS) *apitest.Node {
	t.Helper()
	newHandler := func(o apitest.Options) *apitest.Handler {
		files := fstest.MapFS{"token": {Data: []byte(monitoringToken)}}
		var err error
		if o.MonitoringTokens, err = export.OpenTokenFile(files, "token", o.Now, o.Logger); err != nil {
			t.Fatal(err)
		}
		return apitest.NewHandler(o)
	}
	return apitest.StartWith(t, disk, newHandler,
		"--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local")
}

func putNameIndex(n *apitest.Node, database, name string) {
	n.Want(201, "PUT", "/databases/"+database+"/admin/indexes",
		`{"Indexes":[{"Name":"`+name+`","Maps":["from u in docs.Users select new { u.name }"]}]}`)
}

func TestMonitoringToken_OpensOnlyMonitoringRoutes(t *testing.T) {
	t.Parallel()
	n := startWithMonitoringToken(t, memfs.New())
	opened := slices.Concat(scrapedPaths, []string{"/admin/metrics/history", "/admin/health"})
	for _, item := range n.Want(200, "GET", "/debug/routes", "").Get(t, "Routes").([]any) {
		route := item.(map[string]any)
		method, path := route["Method"].(string), strings.ReplaceAll(route["Path"].(string), "{db}", "db1")
		client := n.NewRemoteClient(t) // has its own address, so that refusals are not throttled
		wantRefused := func(token string) {
			if got := client.WithToken(token).Do(method, path, "").Status; got != 401 && got != 403 {
				t.Errorf("%s %s with %s: got status %d, want a refusal", method, path, token, got)
			}
		}
		if method == "GET" && slices.Contains(opened, path) {
			client.WithToken(monitoringToken).Want(200, method, path, "")
			wantRefused(monitoringToken + "x")
		} else if route["Needs"] != access.Anyone.String() {
			wantRefused(monitoringToken)
		}
	}
	if got := n.Do("GET", "/metrics", "", "Authorization", "Bearer "+monitoringToken); got.Status == 200 {
		t.Error("the token was accepted without TLS")
	}
	byPodIP := func(r *http.Request) { r.Host = "10.244.1.7:8080" } // the handler is called directly
	got := n.DoTLS(n.Handler, byPodIP, "GET", "/metrics", "", "Authorization", "Bearer "+monitoringToken)
	if got.Status != 200 {
		t.Errorf("by IP address: got %d, want 200: %s", got.Status, got.Body)
	}
}

func TestExporters_RespondWhileTheDiskHangs(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	disk := errorfs.New(memfs.New())
	n := startWithMonitoringToken(t, disk)
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	healed := make(chan error)
	blocked := make(chan string, 100)
	disk.Fail(func(op errorfs.Op) error {
		if !slices.Contains(errorfs.MutatingKinds(), op.Kind) {
			return nil
		}
		select {
		case blocked <- op.Name:
		default:
		}
		return &errorfs.WaitError{Until: healed}
	})
	var writers sync.WaitGroup
	defer writers.Wait()
	defer close(healed)
	writers.Go(func() { n.Do("PUT", apitest.DocsPath+"?id=a", "{}") })
	for !strings.Contains(<-blocked, "Databases") {
	}
	writers.Go(func() { n.Do("POST", "/admin/logs/configuration", "{}") })
	for !strings.Contains(<-blocked, "audit") {
	}

	scraper := n.NewRemoteClient(t).WithToken(monitoringToken)
	for _, path := range scrapedPaths {
		scraper.Want(200, "GET", path, "")
	}
	if got := scraper.Want(200, "GET", "/metrics", "").Body; !strings.Contains(got, `database_up{database="db1"} 1`) {
		t.Errorf("the database is missing:\n%s", got)
	}
}

func TestRavenRoutes_ReportTheData(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ann", "Bob")
	putNameIndex(n, "db1", "Users/ByName")
	apitest.WaitForIndex(n, "Users/ByName")
	get := func(path string) apitest.Response { return n.Want(200, "GET", ravenPath+path, "") }
	get("server")
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	n.DoTLS(n.Handler, func(*http.Request) {}, "GET", "/databases/db1/stats", "")
	n.Server.Monitor().Sampler().SampleNow(t.Context())

	get("server").WantField(t, "Leader", "Cluster", "NodeState")
	get("databases?name=DB1").WantField(t, 2.0, "Results", 0, "Counts", "Documents")
	get("databases").WantField(t, 1.0, "Results", 0, "Statistics", "RequestsCount")
	get("indexes").WantField(t, 2.0, "Results", 0, "Indexes", 0, "EntriesCount")
	get("collections").WantField(t, 2.0, "Results", 0, "Collections", 0, "DocumentsCount")
	if got := get("databases?name=other").Get(t, "Results").([]any); len(got) > 0 {
		t.Errorf("got %v, want no database", got)
	}
	lines := map[string]string{
		"Server":      `ravendb_cluster_node_state 4`,
		"Databases":   `ravendb_database_documents_count{database_name="db1"} 2`,
		"Indexes":     `ravendb_index_type{database_name="db1",index_name="Users/ByName"} 3`,
		"Collections": `ravendb_collection_documents_count{database_name="db1",collection_name="Users"} 2`,
	}
	for skipped := range lines {
		body := get("prometheus?skip" + skipped + "Metrics=true").Body
		for group, line := range lines {
			if got, want := strings.Contains(body, line+"\n"), group != skipped; got != want {
				t.Errorf("without %s: has %s: got %v, want %v", skipped, line, got, want)
			}
		}
	}
	n.Want(400, "GET", ravenPath+"prometheus?skipIndexesMetrics=maybe", "")
}

func TestSNMPRoutes_ReturnValuesOfTheAgent(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	n := apitest.StartWith(t, disk, apitest.NewHandler, "--Monitoring.Snmp.Port=0")
	n.Want(400, "GET", "/monitoring/snmp/oids", "")
	exporter := n.Handler.RavenExporter()
	exporter.View()
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	agent, err := exporter.StartAgent(raven.AgentOptions{FS: disk, Random: rand.Reader, Now: time.Now, Logger: n.Log})
	if err != nil {
		t.Fatal(err)
	}
	if err := agent.Close(); err != nil { // waits until the database has its number
		t.Fatal(err)
	}
	const name = "1.3.6.1.4.1.45751.1.1.5.2.1.1.1"
	n.Want(200, "GET", "/monitoring/snmp/oids", "").WantField(t, name, "Databases", "db1", "@General", 0, "OID")
	n.Want(200, "GET", "/monitoring/snmp?oid="+name, "").WantField(t, "db1", "Value")
	n.Want(200, "GET", "/monitoring/snmp/bulk?oid=1.2&oid="+name, "").WantField(t, "db1", "Results", 1, "Value")
	n.Want(200, "POST", "/monitoring/snmp/bulk", `{"OIDs":["1.2"]}`).WantField(t, nil, "Results", 0, "Value")
	n.Want(404, "GET", "/monitoring/snmp?oid=1.2", "")
	n.Want(400, "GET", "/monitoring/snmp?oid=sysUpTime", "")
	n.Want(400, "POST", "/monitoring/snmp/bulk", `{"OIDs":[]}`)
}

// BenchmarkScrape reads the metrics of 10 databases with 20 indexes each over HTTP. The goal for
// /metrics is at most 2,000 series and 20 ms.
func BenchmarkScrape(b *testing.B) {
	n := apitest.Start(b)
	for i := 1; i <= 10; i++ {
		database := fmt.Sprint("db", i)
		if i > 1 {
			n.Want(201, "PUT", "/admin/databases?name="+database, `{"DatabaseName":"`+database+`"}`)
		}
		n.Want(201, "PUT", "/databases/"+database+"/docs?id=a", `{"@metadata":{"@collection":"Users"}}`)
		for j := range 20 {
			putNameIndex(n, database, fmt.Sprint("Users/", j))
		}
	}
	n.Handler.RavenExporter().View()
	n.Server.Monitor().Sampler().SampleNow(b.Context())
	for _, path := range []string{"/metrics", ravenPath + "prometheus"} {
		b.Run(path[strings.LastIndex(path, "/")+1:], func(b *testing.B) {
			b.ReportAllocs()
			var body string
			for b.Loop() {
				body = n.Want(200, "GET", path, "").Body
			}
			series := strings.Count(body, "\n") - strings.Count("\n"+body, "\n#")
			b.ReportMetric(float64(series), "series")
			if path == "/metrics" && series > 2000 {
				b.Errorf("got %d series, want at most 2000", series)
			}
		})
	}
}
