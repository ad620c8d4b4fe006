package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
)

// fakeCluster is an http.RoundTripper that simulates nodes with names such as a, b and c. Tests use
// it under synctest, so they do not wait in real time.
//
// A node without a handler is healthy: it serves the topology and health checks, accepts every
// save, and responds to any other request with the document users/1.
type fakeCluster struct {
	mu       sync.Mutex
	log      []string                               // requests, such as "a GET /docs"
	etag     int                                    // topology etag
	nodes    []string                               // nodes in the topology
	handlers map[string]func(*http.Request) outcome // by node; nil for a healthy node
	// addHeaders, if not nil, is called to add headers to each response of a healthy node.
	addHeaders func(node string, req *http.Request, resp http.Header)
}

func newFakeCluster(nodes ...string) *fakeCluster {
	return &fakeCluster{etag: 1, nodes: nodes, handlers: map[string]func(*http.Request) outcome{}}
}

func (f *fakeCluster) open(tb testing.TB, c client.Config) *client.Store {
	tb.Helper()
	c.URLs, c.Database = []string{"http://" + f.nodes[0]}, "shop"
	c.HTTPClient = &http.Client{Transport: f}
	store, err := client.Open(tb.Context(), c)
	must(tb, err)
	return store
}

func (f *fakeCluster) RoundTrip(req *http.Request) (*http.Response, error) {
	path := strings.TrimPrefix(req.URL.Path, "/databases/shop")
	f.mu.Lock()
	f.log = append(f.log, fmt.Sprintf("%s %s %s", req.URL.Host, req.Method, path))
	handler, addHeaders := f.handlers[req.URL.Host], f.addHeaders
	topology := f.topologyLocked()
	f.mu.Unlock()
	if handler != nil {
		o := handler(req)
		if o.err != nil {
			return nil, o.err
		}
		return newResponse(o.status, o.body), nil
	}
	body := `{"Results":[{"Name":"Ada","@metadata":{"@id":"users/1","@change-vector":"A:1-x"}}],"Includes":{}}`
	switch path {
	case "/topology":
		body = topology
	case "/healthcheck":
		body = ""
	case "/bulk_docs":
		body = `{"Results":[{"@id":"users/1","@change-vector":"A:1-x"}]}`
	}
	resp := newResponse(200, body)
	if addHeaders != nil {
		addHeaders(req.URL.Host, req, resp.Header)
	}
	return resp, nil
}

func (f *fakeCluster) topologyLocked() string {
	var list []string
	for _, n := range f.nodes {
		list = append(list, fmt.Sprintf(`{"Url":"http://%s","Database":"shop","ClusterTag":%q,"ServerRole":"Member"}`, n, strings.ToUpper(n)))
	}
	return fmt.Sprintf(`{"Etag":%d,"Nodes":[%s]}`, f.etag, strings.Join(list, ","))
}

// outcome is the scripted result of a request: an error or a response.
type outcome struct {
	status int
	body   string
	err    error
}

func newResponse(status int, body string) *http.Response {
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body))}
}

func (f *fakeCluster) setHandler(node string, handler func(*http.Request) outcome) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.handlers[node] = handler
}

// takeLog returns the requests made since the last call.
func (f *fakeCluster) takeLog() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	log := f.log
	f.log = nil
	return log
}

// failWithStatus returns a handler that responds with the status code and the message "no". class
// is the name of the exception in the error body, from which the client chooses its error type.
func failWithStatus(code int, class string) func(*http.Request) outcome {
	return func(*http.Request) outcome {
		return outcome{status: code, body: fmt.Sprintf(`{"Type":"Raven.Client.Exceptions.%s","Message":"no"}`, class)}
	}
}

func refuseConnection(*http.Request) outcome {
	return outcome{err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}}
}

func resetConnection(*http.Request) outcome {
	return outcome{err: &net.OpError{Op: "read", Err: syscall.ECONNRESET}}
}

func loadUser(ctx context.Context, store *client.Store) error {
	_, ok, err := client.Load[user](ctx, store.Session(), "users/1")
	if err == nil && !ok {
		err = errors.New("users/1 not found")
	}
	return err
}

func saveUser(ctx context.Context, store *client.Store) error {
	s := store.Session()
	return errors.Join(s.Store(ctx, &user{}, "users/1"), s.SaveChanges(ctx))
}

// The first of two nodes fails in various ways, during a read and during a write. Each case gives
// the behavior of that node, and what must happen to the read and to the write: the request
// succeeds on the second node, it returns an *UncertainError, or it returns another error.
//
// Real nodes recognize a retried write by an ID that the client sends with it (see writeID), and
// apply the write only once. The fake nodes do not, so a write may fail over only if the first node
// has certainly not executed it. That is unknown after a broken connection, and after a 502 or 504
// from a proxy.
func TestFailover_RetriesOnlyWhenSafe(t *testing.T) {
	const failsOver, uncertain, fails = "fails over", "uncertain", "fails"
	for name, c := range map[string]struct {
		handler     func(*http.Request) outcome
		read, write string
	}{
		"connection refused":         {refuseConnection, failsOver, failsOver},
		"connection broken":          {resetConnection, failsOver, uncertain},
		"408":                        {failWithStatus(408, "TimeoutException"), failsOver, failsOver},
		"502":                        {failWithStatus(502, ""), failsOver, uncertain},
		"503":                        {failWithStatus(503, "Database.DatabaseDisabledException"), failsOver, failsOver},
		"504":                        {failWithStatus(504, ""), failsOver, uncertain},
		"425":                        {failWithStatus(425, ""), failsOver, failsOver},
		"500":                        {failWithStatus(500, "RavenException"), fails, fails},
		"409":                        {failWithStatus(409, "ConcurrencyException"), fails, fails},
		"403":                        {failWithStatus(403, "Security.AuthorizationException"), fails, fails},
		"503 for a missing database": {failWithStatus(503, "Database.DatabaseDoesNotExistException"), fails, fails},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for opName, want := range map[string]string{"read": c.read, "write": c.write} {
					f := newFakeCluster("a", "b")
					store := f.open(t, client.Config{})
					f.takeLog()
					f.setHandler("a", c.handler)
					op := map[string]func(context.Context, *client.Store) error{"read": loadUser, "write": saveUser}[opName]
					err := op(t.Context(), store)
					got := fails
					switch _, ok := errors.AsType[*client.UncertainError](err); {
					case ok:
						got = uncertain
					case err == nil:
						got = failsOver
					}
					requestsToB := len(slices.DeleteFunc(f.takeLog(), func(s string) bool { return !strings.HasPrefix(s, "b ") }))
					if got != want || (requestsToB == 1) != (want == failsOver) {
						t.Errorf("%s: %s (%v), %d requests to b, want %s", opName, got, err, requestsToB, want)
					}
					must(t, store.Close(t.Context()))
				}
			})
		})
	}
}

func TestFailover_AllNodesDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a", "b")
		store := f.open(t, client.Config{})
		f.setHandler("a", refuseConnection)
		f.setHandler("b", failWithStatus(503, "Database.DatabaseDisabledException"))
		e := errorAs[*client.NodesDownError](t, loadUser(t.Context(), store))
		if len(e.Failures) != 2 || e.Failures[0].URL != "http://a" || e.Failures[1].URL != "http://b" {
			t.Errorf("Failures = %v, want one for a and then one for b", e.Failures)
		}
		wantAs[*client.DatabaseUnavailableError](t, e)
		wantAs[*net.OpError](t, e)
		if !errors.Is(e, syscall.ECONNREFUSED) {
			t.Error("NodesDownError does not wrap ECONNREFUSED")
		}
		must(t, store.Close(t.Context()))
		_, err := client.Open(t.Context(), client.Config{URLs: []string{"http://a"}, Database: "shop", HTTPClient: &http.Client{Transport: f}})
		wantAs[*client.NodesDownError](t, err)
	})
}

// A failed node gets no requests until its health check succeeds.
func TestHealth_FailedNodeRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a", "b")
		store := f.open(t, client.Config{})
		f.setHandler("a", refuseConnection)
		must(t, loadUser(t.Context(), store))
		f.takeLog()
		must(t, loadUser(t.Context(), store))
		if diff := cmp.Diff(f.takeLog(), []string{"b GET /docs"}); diff != "" {
			t.Errorf("requests while a is down (-got +want):\n%s", diff)
		}
		for range 3 {
			<-time.After(5 * time.Second)
		}
		synctest.Wait()
		checks := f.takeLog()
		// The checks run after 0.1, 0.3, 0.7, 1.5, 3.1, 6.3 and 11.3 seconds.
		if want := slices.Repeat([]string{"a GET /healthcheck"}, 7); !slices.Equal(checks, want) {
			t.Errorf("health checks in 15 seconds = %v, want %v", checks, want)
		}
		f.setHandler("a", nil)
		<-time.After(5 * time.Second)
		synctest.Wait()
		f.takeLog()
		must(t, loadUser(t.Context(), store))
		if diff := cmp.Diff(f.takeLog(), []string{"a GET /docs"}); diff != "" {
			t.Errorf("requests after a has recovered (-got +want):\n%s", diff)
		}
		<-time.After(time.Minute)
		if log := f.takeLog(); len(log) > 0 {
			t.Errorf("unexpected requests after recovery: %v", log)
		}
		must(t, store.Close(t.Context()))
	})
}

func TestTopology_RefreshedWhenResponseHeaderAsksForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a", "b")
		store := f.open(t, client.Config{})
		f.mu.Lock()
		f.etag, f.nodes = 2, []string{"b", "c"}
		f.addHeaders = func(_ string, req *http.Request, h http.Header) {
			if req.Header.Get("Topology-Etag") == `"1"` {
				h.Set("Refresh-Topology", "true")
			}
		}
		f.mu.Unlock()
		f.takeLog()
		must(t, loadUser(t.Context(), store))
		synctest.Wait()
		must(t, loadUser(t.Context(), store))
		synctest.Wait()
		if diff := cmp.Diff(f.takeLog(), []string{"a GET /docs", "a GET /topology", "b GET /docs"}); diff != "" {
			t.Errorf("requests (-got +want):\n%s", diff)
		}
		must(t, store.Close(t.Context()))
	})
}

// Status 410 means that the database has moved. The refreshed topology has its new node.
func TestTopology_RefreshedWhenDatabaseMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a")
		store := f.open(t, client.Config{})
		f.mu.Lock()
		f.etag, f.nodes = 2, []string{"c"}
		topology := f.topologyLocked()
		f.mu.Unlock()
		f.setHandler("a", func(req *http.Request) outcome {
			if req.URL.Path == "/topology" {
				return outcome{status: 200, body: topology}
			}
			return outcome{status: http.StatusGone}
		})
		f.takeLog()
		must(t, saveUser(t.Context(), store))
		if diff := cmp.Diff(f.takeLog(), []string{"a POST /bulk_docs", "a GET /topology", "c POST /bulk_docs"}); diff != "" {
			t.Errorf("requests (-got +want):\n%s", diff)
		}
		must(t, store.Close(t.Context()))
	})
}

// Each new session reads from the next node. Writes are not balanced, so the save goes to the first
// node.
func TestReadBalance_RoundRobinOverSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a", "b", "c")
		store := f.open(t, client.Config{ReadBalance: client.RoundRobin})
		f.takeLog()
		for range 4 {
			must(t, loadUser(t.Context(), store))
		}
		must(t, saveUser(t.Context(), store))
		want := []string{"a GET /docs", "b GET /docs", "c GET /docs", "a GET /docs", "a POST /bulk_docs"}
		if diff := cmp.Diff(f.takeLog(), want); diff != "" {
			t.Errorf("requests (-got +want):\n%s", diff)
		}
		must(t, store.Close(t.Context()))
	})
}

// A client configured with HTTPS URLs does not use nodes that have plain HTTP URLs. The topology of
// a fakeCluster lists only such nodes, so Open fails.
func TestTopology_DoesNotDowngradeTLS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a")
		_, err := client.Open(t.Context(), client.Config{URLs: []string{"https://a"}, Database: "shop", HTTPClient: &http.Client{Transport: f}})
		wantAs[*client.AnswerError](t, err)
	})
}

// Node a never responds, and a request ends with its context instead of failing over. A write whose
// context was done before it started has certainly not been applied. A write that is interrupted
// may have been applied, so it returns an *UncertainError.
func TestContext_CancelsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a", "b")
		store := f.open(t, client.Config{FailoverTimeout: time.Minute})
		f.setHandler("a", func(req *http.Request) outcome {
			<-req.Context().Done()
			return outcome{err: req.Context().Err()}
		})
		f.takeLog()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := loadUser(ctx, store); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("read = %v, want context.DeadlineExceeded", err)
		}
		if err := saveUser(ctx, store); !errors.Is(err, context.DeadlineExceeded) || isErrorType[*client.UncertainError](err) {
			t.Errorf("write after the deadline = %v, want context.DeadlineExceeded and no UncertainError", err)
		}
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := saveUser(ctx, store)
		wantAs[*client.UncertainError](t, err)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("write = %v, want context.DeadlineExceeded", err)
		}
		for _, line := range f.takeLog() {
			if !strings.HasPrefix(line, "a ") {
				t.Errorf("sent %s after the context was done", line)
			}
		}
		must(t, store.Close(t.Context()))
	})
}

func TestLoadAndStream_ReportMalformedResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a")
		store := f.open(t, client.Config{})
		for _, body := range []string{"", "<html>", `{"Results":[]}`, `{"Results":[3]}`, `[]`} {
			f.setHandler("a", func(*http.Request) outcome { return outcome{status: 200, body: body} })
			wantAs[*client.AnswerError](t, loadUser(t.Context(), store))
		}
		f.setHandler("a", func(*http.Request) outcome { return outcome{status: 500, body: "<html>Bad things"} })
		if e := errorAs[*client.ServerError](t, loadUser(t.Context(), store)); e.Message != "<html>Bad things" || e.Status != 500 {
			t.Errorf("error = %+v, want status 500 with the body as its message", e)
		}
		// A truncated stream is distinguished from a complete one.
		for _, body := range []string{`{"Results":[{"Name":"Ada"}`, `{"Results":[{"Name":"Ada"}],"TotalResults"`, `{"Results":[{"Name":"Ada"}]`} {
			f.setHandler("a", func(*http.Request) outcome { return outcome{status: 200, body: body} })
			rows, err := client.All(client.Stream[user](t.Context(), store.Session(), "from Users"))
			if e := errorAs[*client.AnswerError](t, err); !errors.Is(e, io.ErrUnexpectedEOF) || len(rows) != 1 {
				t.Errorf("Stream of %s = %v after %d results, want io.ErrUnexpectedEOF after 1", body, err, len(rows))
			}
		}
		f.setHandler("a", nil)
		must(t, store.Close(t.Context()))
	})
}

// Each error class of the server maps to its own type, and each type wraps a *ServerError.
func TestServerError_ClassMapsToType(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster("a")
		store := f.open(t, client.Config{})
		check := func(class string, hasWantedType func(error) bool) {
			t.Helper()
			f.setHandler("a", failWithStatus(400, class))
			err := loadUser(t.Context(), store)
			if e := errorAs[*client.ServerError](t, err); !hasWantedType(err) || e.Message != "no" || e.Node != "A" || !strings.Contains(e.URL, "/docs?id=users%2F1") {
				t.Errorf("class %s: got %T %+v, want the matching type with message, node and URL set", class, err, e)
			}
		}
		check("ConcurrencyException", isErrorType[*client.ConcurrencyError])
		check("ClusterTransactionConcurrencyException", isErrorType[*client.ConcurrencyError])
		check("Documents.DocumentConflictException", isErrorType[*client.ConflictError])
		check("Database.DatabaseDoesNotExistException", isErrorType[*client.DatabaseMissingError])
		check("Database.DatabaseDisabledException", isErrorType[*client.DatabaseUnavailableError])
		check("RavenTimeoutException", isErrorType[*client.TimeoutError])
		check("NotSupportedException", isErrorType[*client.UnsupportedError])
		check("Documents.Patching.JavaScriptException", isErrorType[*client.ScriptError])
		check("InvalidQueryException", isErrorType[*client.QueryError])
		check("Documents.Indexes.IndexDoesNotExistException", isErrorType[*client.IndexMissingError])
		check("Security.AuthorizationException", isErrorType[*client.AuthorizationError])
		check("BadRequestException", isErrorType[*client.ServerError])
		f.setHandler("a", nil)
		must(t, store.Close(t.Context()))
	})
}

func isErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
