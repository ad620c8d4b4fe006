package queryapi_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const runningPath = "/databases/db1/debug/queries/running"

// waitForRunning waits until want queries are running in db1, and returns the response that lists
// them.
func waitForRunning(n *apitest.Node, want int) apitest.Response {
	n.T.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for {
		resp := n.Want(http.StatusOK, "GET", runningPath, "")
		if strings.Count(resp.Body, `"QueryId"`) == want {
			return resp
		}
		if time.Now().After(deadline) {
			n.T.Fatalf("want %d running queries: %s", want, resp.Body)
		}
		runtime.Gosched()
	}
}

func TestRunningQueries_ListAndKill(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	if got := waitForRunning(n, 0).Body; got != `{"Results":[]}` {
		t.Errorf("running queries = %s, want an empty list", got)
	}
	response := n.StartBlockedQuery()
	listed := waitForRunning(n, 1)
	listed.WantField(t, "db1", "Results", 0, "DatabaseName")
	listed.WantField(t, "from Users where Name = $name", "Results", 0, "RunningQueries", 0, "QueryInfo", "Query")
	listed.WantField(t, "Ada", "Results", 0, "RunningQueries", 0, "QueryInfo", "QueryParameters", "name")
	n.Want(http.StatusOK, "GET", "/debug/queries/running", "").WantField(t, "db1", "Results", 0, "DatabaseName")
	id := fmt.Sprint(listed.Get(t, "Results", 0, "RunningQueries", 0, "QueryId"))

	const killPath = "/databases/db1/debug/queries/kill?id="
	n.Want(http.StatusBadRequest, "POST", killPath, "").WantError(t, "BadRequestException", "QueryId")
	n.Want(http.StatusNotFound, "POST", killPath+"999", "").WantError(t, "RavenException", "query 999")
	n.Want(http.StatusNotFound, "POST", killPath+id+"&indexName=Other", "")
	n.Want(http.StatusNoContent, "POST", killPath+id, "")
	resp := <-response
	if resp.Status != http.StatusInternalServerError {
		t.Errorf("the killed query returned status %d, want 500: %s", resp.Status, resp.Body)
	}
	resp.WantError(t, "RavenException", "query "+id+" was killed")
	waitForRunning(n, 0)
}

// stalledClient is an http.ResponseWriter for a client that never reads. Write blocks until the
// write deadline is set to a time in the past.
type stalledClient struct {
	header     http.Header
	blocked    chan struct{} // closed when the first write blocks
	expired    chan struct{} // closed when the deadline is in the past
	blockOnce  sync.Once
	expireOnce sync.Once
}

func (c *stalledClient) Header() http.Header { return c.header }
func (c *stalledClient) WriteHeader(int)     {}

func (c *stalledClient) Write([]byte) (int, error) {
	c.blockOnce.Do(func() { close(c.blocked) })
	<-c.expired
	return 0, os.ErrDeadlineExceeded
}

func (c *stalledClient) SetWriteDeadline(t time.Time) error {
	if t.Before(time.Now()) {
		c.expireOnce.Do(func() { close(c.expired) })
	}
	return nil
}

// A client that does not read must not keep a killed query and its snapshot alive.
func TestRunningQueries_KillWithStalledClient(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=big", `{"Text":"`+strings.Repeat("x", 1<<20)+`","@metadata":{"@collection":"Big"}}`)
	req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/databases/db1/streams/queries?query=from+Big", nil)
	client := &stalledClient{header: http.Header{}, blocked: make(chan struct{}), expired: make(chan struct{})}
	panicValue := make(chan any, 1)
	go func() {
		defer func() { panicValue <- recover() }()
		n.Handler.ServeHTTP(client, req)
	}()
	<-client.blocked
	listed := waitForRunning(n, 1)
	listed.WantField(t, true, "Results", 0, "RunningQueries", 0, "IsStreaming")
	listed.WantField(t, "collection/Big", "Results", 0, "RunningQueries", 0, "IndexName")
	n.Want(http.StatusNoContent, "POST", "/databases/db1/debug/queries/kill?id="+fmt.Sprint(listed.Get(t, "Results", 0, "RunningQueries", 0, "QueryId")), "")
	if abortErr, _ := (<-panicValue).(error); !errors.Is(abortErr, http.ErrAbortHandler) {
		t.Errorf("the handler ended with %v, want ErrAbortHandler", abortErr)
	}
	waitForRunning(n, 0)
}

func TestRunningQueries_LiveFeed(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	nextMessage := n.OpenSocket("/debug/queries/running/live")
	if got := nextMessage(); got != `{"Results":[]}` {
		t.Errorf("running queries = %s, want an empty list", got)
	}
	if got := n.OpenSocket(runningPath + "/live")(); got != `{"Results":[]}` {
		t.Errorf("running queries of db1 = %s, want an empty list", got)
	}
	response := n.StartBlockedQuery()
	apitest.ReadUntil(nextMessage, `"Query":"from Users where Name = $name"`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/start", "")
	(<-response).WantField(t, 1.0, "TotalResults")
	apitest.ReadUntil(nextMessage, `{"Results":[]}`)
}
