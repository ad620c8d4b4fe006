package node_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// shopClient is an HTTP client for the database Shop, which has a subscription named "s".
type shopClient struct {
	t    *testing.T
	url  string // URL of the node
	http *http.Client
	// stop stops the node. Only withSynctestNode sets it.
	stop func() error
}

// withSynctestNode runs test against an in-memory node in a synctest bubble, where time only
// advances when all goroutines are blocked. It passes options to createSubscription.
func withSynctestNode(t *testing.T, options string, test func(*shopClient)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cfg, _, err := config.Parse([]string{"--RunInMemory=true"}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		pipe := node.NewPipe()
		n, err := node.Start(node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler), Listeners: []net.Listener{pipe}})
		if err != nil {
			t.Fatal(err)
		}
		s := &shopClient{t: t, url: "http://127.0.0.1", http: pipe.HTTPClient(), stop: sync.OnceValue(n.Stop)}
		defer func() { _ = s.stop() }()
		s.createSubscription(1, options)
		test(s)
	})
}

// createSubscription creates the database Shop and its subscription. The string options is empty,
// or holds additional JSON properties of the subscription, each with a leading comma.
func (s *shopClient) createSubscription(replicas int, options string) {
	s.t.Helper()
	s.wantResponse(http.StatusCreated, "PUT", fmt.Sprint("/admin/databases?name=Shop&replicationFactor=", replicas), `{"DatabaseName":"Shop"}`)
	s.wantResponse(http.StatusCreated, "PUT", "/databases/Shop/subscriptions", `{"Name":"s","Query":"from Orders include Company"`+options+`}`)
}

// send sends a request. A path without a leading slash is relative to the subscription routes.
func (s *shopClient) send(method, path, body string) *http.Response {
	s.t.Helper()
	if !strings.HasPrefix(path, "/") {
		path = "/databases/Shop/subscriptions/" + path
	}
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	response, err := s.http.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	return response
}

// wantResponse sends a request, checks that the response has the given status and contains all
// parts, and returns its body.
func (s *shopClient) wantResponse(status int, method, path, body string, parts ...string) string {
	s.t.Helper()
	response := s.send(method, path, body)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != status {
		s.t.Fatalf("%s %s: status %d (%v), want %d: %s", method, path, response.StatusCode, err, status, text)
	}
	wantParts(s.t, string(text), parts...)
	return string(text)
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s is missing from %.2000s", part, text)
		}
	}
}

// putOrder stores a document in the collection Orders. The string properties is empty, or holds
// JSON properties with a trailing comma.
func (s *shopClient) putOrder(id, properties string) {
	s.t.Helper()
	s.wantResponse(http.StatusCreated, "PUT", "/databases/Shop/docs?id="+id, `{`+properties+`"@metadata":{"@collection":"Orders"}}`)
}

// streamReader reads a subscription's HTTP stream, which has one JSON object per line.
type streamReader struct {
	t *testing.T
	*bufio.Reader
	io.Closer
}

// openStream connects a worker to the subscription. The string query holds further URL parameters,
// each starting with "&".
func (s *shopClient) openStream(query string) *streamReader {
	s.t.Helper()
	response := s.send("POST", "stream?name=s"+query, "")
	s.t.Cleanup(func() { response.Body.Close() })
	if response.StatusCode != http.StatusOK || response.Header.Get("Content-Type") != "application/x-ndjson" {
		s.t.Fatalf("open stream: got status %s, headers %v, want 200 and application/x-ndjson", response.Status, response.Header)
	}
	return &streamReader{s.t, bufio.NewReader(response.Body), response.Body}
}

// wantBatch reads to the end of a batch or of the stream, checks that the text contains all parts,
// and returns the ID of the batch, which is empty at the end of the stream. It skips heartbeats,
// which are empty lines, and fails the test after 100 of them.
func (r *streamReader) wantBatch(parts ...string) (batch string) {
	r.t.Helper()
	text := ""
	for heartbeats := 0; heartbeats < 100; {
		line, err := r.ReadString('\n')
		if line == "\n" {
			heartbeats++
			continue
		}
		var end struct{ EndOfBatch, Closed string }
		if err != nil || json.Unmarshal([]byte(line), &end) != nil {
			r.t.Fatalf("after %q: got line %q, error %v, want a line of JSON", text, line, err)
		}
		if text += line; end.EndOfBatch+end.Closed != "" {
			wantParts(r.t, text, parts...)
			return end.EndOfBatch
		}
	}
	r.t.Fatalf("got only heartbeats after %q, want the end of a batch or of the stream", text)
	return ""
}

func advanceTime(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// Without ack=explicit, a worker acknowledges nothing, yet a later worker does not receive the same
// documents again. An idle stream gets a heartbeat at once and then one per second. The test also
// checks the last line of a stream that runs out of documents, is taken over, or loses its
// subscription.
func TestStream_AcknowledgesAutomatically(t *testing.T) {
	withSynctestNode(t, "", func(s *shopClient) {
		s.wantResponse(http.StatusCreated, "PUT", "/databases/Shop/docs?id=c", `{"Name":"Acme"}`)
		s.putOrder("a", "\n"+`"Company":"c","Text":"two\nlines",`)
		s.putOrder("large", `"Text":"`+strings.Repeat("x", 300_000)+`",`)
		first := s.openStream("&closeWhenNoDocsLeft=true")
		first.wantBatch(`"Size":2}`, `{"Item":{"Company":"c","Text":"two\nlines",`, `"Try":1}`, `{"Includes":{"c":{"Name":"Acme"`)
		first.wantBatch(`SubscriptionClosedException"`, `"CanReconnect":false,"NoDocsLeft":true}`)

		second, start := s.openStream(""), time.Now()
		for range 4 {
			if line, err := second.ReadString('\n'); line != "\n" {
				s.t.Fatalf("got line %q, error %v, want a heartbeat", line, err)
			}
		}
		if took := time.Since(start); took != 3*time.Second {
			s.t.Errorf("four heartbeats took %v, want 3s", took)
		}
		s.wantResponse(http.StatusConflict, "POST", "stream?name=s", "", "SubscriptionInUseException")
		s.putOrder("b", "")
		second.wantBatch(`"Size":1}`, `"@id":"b"`)
		third := s.openStream("&strategy=takeover")
		second.wantBatch("SubscriptionInUseException", `"CanReconnect":false`)
		s.wantResponse(http.StatusNoContent, "DELETE", "/databases/Shop/subscriptions?taskName=s", "")
		third.wantBatch("SubscriptionDoesNotExistException", `"CanReconnect":false`)
	})
}

// With ack=explicit, a batch expires when its worker disconnects, and is delivered again. The
// visibility timeout is how long a batch may stay unacknowledged, and the route "extend" gives the
// worker more time. A document that fails twice becomes a dead letter, which starts again at try 1
// when it is retried.
func TestStream_WaitsForAcknowledgements(t *testing.T) {
	withSynctestNode(t, `,"Retries":2,"VisibilityTimeout":"00:00:10"`, func(s *shopClient) {
		s.putOrder("a", "")
		disconnected := s.openStream("&ack=explicit")
		batch := disconnected.wantBatch(`"@id":"a"`)
		disconnected.Close()
		advanceTime(time.Second) // The transport briefly tries to drain the body before it disconnects.
		s.wantResponse(http.StatusConflict, "POST", "ack?name=s&batch="+batch, "", "BatchExpiredException")

		worker := s.openStream("&ack=explicit")
		batch = worker.wantBatch(`"@id":"a"`)
		s.wantResponse(http.StatusNoContent, "POST", "extend?name=s&batch="+batch+"&by=00:00:20", "")
		advanceTime(15 * time.Second)
		s.wantResponse(http.StatusBadRequest, "POST", "ack?name=s&batch="+batch, `{"failed":[{"Id":"a"}]}`, "expected Failed")
		s.wantResponse(http.StatusNoContent, "POST", "ack?name=s&batch="+batch, "")

		s.putOrder("b", "")
		for _, attempt := range []string{`"Try":1`, `"Try":2`} {
			s.wantResponse(http.StatusNoContent, "POST", "ack?name=s&batch="+worker.wantBatch(`"@id":"b"`, attempt), `{"Failed":[{"Id":"b","Error":"no stock"}]}`)
		}
		s.wantResponse(http.StatusOK, "GET", "dead-letters?name=s", "", `"TotalResults":1`, `"Tries":2,"Error":"no stock"`)
		s.wantResponse(http.StatusOK, "POST", "dead-letters/retry?name=s", `{"All":true}`, `{"Count":1}`)
		s.wantResponse(http.StatusNoContent, "POST", "ack?name=s&batch="+worker.wantBatch(`"@id":"b"`, `"Try":1`), "")
		s.wantResponse(http.StatusOK, "GET", "dead-letters?name=s&state=Retrying", "", `"TotalResults":0`)
	})
}

func TestStop_DisconnectsWorkersPromptly(t *testing.T) {
	withSynctestNode(t, "", func(s *shopClient) {
		s.putOrder("large", `"Text":"`+strings.Repeat("x", 100_000)+`",`)
		s.openStream("&strategy=Concurrent") // this worker reads nothing, so the server's write blocks
		synctest.Wait()
		idle := s.openStream("&strategy=Concurrent")
		var workers sync.WaitGroup
		workers.Go(func() {
			idle.wantBatch("the server is stopping", `"CanReconnect":true`)
			_, _ = io.Copy(io.Discard, idle)
		})
		workers.Go(func() {
			s.wantResponse(http.StatusServiceUnavailable, "POST", "stream?name=s&strategy=WaitForFree", "", "the server is stopping")
		})
		synctest.Wait()
		start := time.Now()
		if err := s.stop(); err != nil || time.Since(start) > 3*time.Second {
			s.t.Errorf("Stop took %v and returned %v, want at most 3s and nil", time.Since(start), err)
		}
		workers.Wait()
	})
}

// The route "next" returns one batch per request. If there is none, it responds with 204, at once
// or after the time in the parameter wait. A batch that is not acknowledged in time is delivered
// again, and its old ID is then rejected.
func TestNext_LongPollsAndExpiresUnacknowledgedBatches(t *testing.T) {
	withSynctestNode(t, "", func(s *shopClient) {
		fetchBatch := func(query string, parts ...string) string {
			s.t.Helper()
			var got struct{ Batch string }
			if err := json.Unmarshal([]byte(s.wantResponse(http.StatusOK, "POST", "next?name=s"+query, "", parts...)), &got); err != nil {
				s.t.Fatal(err)
			}
			return got.Batch
		}
		start := time.Now()
		s.wantResponse(http.StatusNoContent, "POST", "next?name=s", "")
		s.wantResponse(http.StatusNoContent, "POST", "next?name=s&wait=7", "")
		if took := time.Since(start).Truncate(time.Second); took != 7*time.Second {
			s.t.Errorf("the requests waited for %v, want 7s", took)
		}
		s.putOrder("a", "")
		s.putOrder("b", "")
		unacknowledged := fetchBatch("&maxDocs=1", `"@id":"a"`)
		s.wantResponse(http.StatusNoContent, "POST", "next?name=s&ack="+fetchBatch("", `"@id":"b"`), "")
		fetchBatch("&wait=00:01:00", `"@id":"a"`)
		s.wantResponse(http.StatusConflict, "POST", "next?name=s&ack="+unacknowledged, "", "BatchExpiredException")
	})
}

func newSecuredShopClient(t *testing.T, n *nodetest.Node, transport *http.Transport) *shopClient {
	t.Helper()
	t.Cleanup(transport.CloseIdleConnections)
	return &shopClient{t: t, url: n.URL, http: &http.Client{Transport: transport}}
}

func TestStream_EndsWhenRightsAreRevoked(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a secured node")
	}
	n := nodetest.Start(t, t.TempDir())
	admin := newSecuredShopClient(t, n, &http.Transport{TLSClientConfig: n.TLS(n.Admin)})
	admin.createSubscription(1, "")
	grant := func(level access.Level) access.Grant {
		return access.Grant{Clearance: access.ValidUser, Databases: map[string]access.Level{"Shop": level}}
	}
	userCert := n.Register(nodetest.ForeignCertificate(t, time.Now().Add(-time.Minute)), grant(access.ReadWrite))
	user := newSecuredShopClient(t, n, &http.Transport{TLSClientConfig: n.TLS(userCert)})
	worker := user.openStream("")
	n.Register(userCert, grant(access.Read))
	// The server sends one heartbeat byte per second, so the limit gives it about 30 seconds to
	// break the stream.
	if rest, err := io.ReadAll(io.LimitReader(worker, 30)); err == nil {
		t.Errorf("the stream continued with %q after the rights were revoked, want an error", rest)
	}
	user.wantResponse(http.StatusForbidden, "POST", "stream?name=s", "")
}

// The property MentorNode makes the second node the preferred owner of the subscription, so the
// first node redirects workers to it. When the task is assigned to the first node, the open stream
// ends with the URL of the new owner.
func TestStream_RedirectsToOwner(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a cluster in real time")
	}
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(1)
	first, owner := nodes[0], nodes[1]
	s := newSecuredShopClient(t, first, &http.Transport{TLSClientConfig: first.TLS(first.Admin)})
	s.createSubscription(2, `,"MentorNode":"`+owner.Server.NodeTag()+`"`)
	owner.CatchUp(first)
	s.putOrder("a", "")
	worker := s.openStream("&ack=explicit")
	s.wantResponse(http.StatusNoContent, "POST", "ack?name=s&batch="+worker.wantBatch(`"@id":"a"`), `{"Failed":[]}`)

	s.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	s.wantResponse(http.StatusTemporaryRedirect, "POST", "next?name=s", "", `"Url":"`+owner.URL+`/databases/Shop/subscriptions/next?name=s"`)
	s.wantResponse(http.StatusOK, "POST", "/databases/Shop/admin/tasks/assign?name=s&node="+first.Server.NodeTag(), "")
	worker.wantBatch(`"Url":"` + first.URL + `","CanReconnect":true`)
}

// A secret can come from the secret store, which is written through the HTTP API, or from a file in
// Security.SecretsDirectory. The secret "both" is in both places, and "file" only in the directory.
func TestSecret_StoreTakesPrecedenceOverDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a secured node")
	}
	dir := t.TempDir()
	for _, name := range []string{"both", "file"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("of the file"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n := nodetest.Start(t, t.TempDir(), "--Security.SecretsDirectory="+dir)
	n.WantStatus(n.Admin, http.StatusNoContent, "PUT", "/admin/secret-store?name=both", "of the store")
	for name, want := range map[string]string{"both": "of the store", "file": "of the file"} {
		if got, err := n.Server.Secret(name); got.Reveal() != want || err != nil {
			t.Errorf("%s is %q (%v), want %q", name, got.Reveal(), err, want)
		}
	}
}
