package api_test

import (
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestTracing_RecordsSampledRequestsWithoutValues(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var received []byte // concatenated protobuf messages form one message
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		received = append(received, body...)
	}))
	t.Cleanup(collector.Close)
	n := apitest.StartWith(t, memfs.New(), api.New, "--Monitoring.OpenTelemetry.Enabled=true", "--Outgoing.AllowLoopback=true",
		"--Monitoring.OpenTelemetry.SampleRatio=0", "--Monitoring.OpenTelemetry.Traces.Endpoint="+collector.URL)

	const traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
	const parent = "00-" + traceID + "-00f067aa0ba902b7-01"
	const document = `{"Name":"hidden","@metadata":{"@collection":"Users"}}`
	n.Want(201, "PUT", apitest.DocsPath+"?id=hidden/1", document, "traceparent", parent)
	n.Want(201, "PUT", apitest.DocsPath+"?id=hidden/2", document, "traceparent", "invalid")
	n.Want(409, "PUT", apitest.DocsPath+"?id=hidden/1", document, "traceparent", parent, "If-Match", `""`).WantField(t, traceID, "TraceId")
	n.Want(200, "POST", apitest.QueriesPath, `{"Query":"from Users where Name = 'hidden'","WaitForNonStaleResults":true}`, "traceparent", parent)
	n.AwaitStartedOperation(n.Want(202, "DELETE", apitest.QueriesPath, `{"Query":"from Shops"}`, "traceparent", parent))
	if err := n.Server.Close(); err != nil {
		t.Fatal(err)
	}

	mu.Lock()
	defer mu.Unlock()
	var data tracepb.TracesData
	if err := proto.Unmarshal(received, &data); err != nil {
		t.Fatal(err)
	}
	got := map[string]int{}
	for _, resource := range data.ResourceSpans {
		for _, span := range resource.ScopeSpans[0].Spans {
			got[span.Name]++
			for _, a := range span.Attributes {
				got[span.Name+" "+a.Key+"="+a.Value.GetStringValue()]++
			}
		}
	}
	for key, want := range map[string]int{
		"PUT /databases/{db}/docs db.namespace=db1": 2, "commit": 2, "queue": 2, "journal": 1, "commit error.type=conflict": 1,
		"query db.query.text=from Users where Name = ?": 1, "query db.collection.name=Users": 1, "raft": 1, "index": 1,
		"query db.operation.name=delete": 1,
	} {
		if got[key] != want {
			t.Errorf("%s: got %d spans, want %d, in %v", key, got[key], want, got)
		}
	}
	if strings.Contains(string(received), "hidden") {
		t.Errorf("a span has a document's ID or value: %v", got)
	}
}

func TestTracing_AddsNoAllocationToUnsampledRequests(t *testing.T) {
	tiertest.SkipUnderRace(t)
	collector := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(collector.Close)
	// Pools and background work sometimes allocate, so count takes the minimum of many requests.
	count := func(enabled string) (allocations [2]float64) {
		n := apitest.StartWith(t, memfs.New(), api.New, "--Monitoring.OpenTelemetry.Enabled="+enabled,
			"--Monitoring.OpenTelemetry.SampleRatio=0", "--Monitoring.OpenTelemetry.Traces.Endpoint="+collector.URL)
		for i, method := range []string{"PUT", "GET"} {
			allocations[i] = math.Inf(1)
			for range 100 {
				allocations[i] = min(allocations[i], testing.AllocsPerRun(1, func() {
					r := httptest.NewRequest(method, n.URL+apitest.DocsPath+"?id=a", strings.NewReader(`{}`))
					r.Header.Set("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00")
					w := httptest.NewRecorder()
					if n.Handler.ServeHTTP(w, r); w.Code/100 != 2 {
						t.Fatal(w.Body)
					}
				}))
			}
		}
		return allocations
	}
	if got, want := count("true"), count("false"); got != want {
		t.Errorf("got %v allocations for put and get, want %v", got, want)
	}
}
