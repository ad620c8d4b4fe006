package client_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// interceptor is an http.RoundTripper that presents one secured node as the two nodes a and b, and
// lets a test intercept the requests. It responds to topology requests itself, and forwards all
// other requests to the real node, whatever host they name.
type interceptor struct {
	node      *nodetest.Node
	transport *http.Transport

	mu sync.Mutex // guards the fields below
	// log holds the requests since the last wantRequests, such as "a /docs".
	log  []string
	wire bytes.Buffer // all requests, as an eavesdropper would see them without TLS
	// intercept, if not nil, sees each request first and may modify it. If it returns nil, nil, the
	// request is then handled as usual; any other result is returned to the client.
	intercept func(*http.Request) (*http.Response, error)
}

func (i *interceptor) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	dump, _ := httputil.DumpRequest(req, req.GetBody != nil)
	i.mu.Lock()
	i.log = append(i.log, req.URL.Host+" "+strings.TrimPrefix(req.URL.Path, "/databases/shop"))
	i.wire.Write(dump)
	intercept := i.intercept
	i.mu.Unlock()
	if intercept != nil {
		if resp, err := intercept(req); resp != nil || err != nil {
			return resp, err
		}
	}
	if req.URL.Path == "/topology" {
		return newResponse(200, strings.ReplaceAll(newFakeCluster("a", "b").topologyLocked(), "http:", "https:")), nil
	}
	req.Header.Del("Topology-Etag") // otherwise the node would request a topology refresh
	req.URL.Scheme, req.URL.Host = "https", strings.TrimPrefix(i.node.URL, "https://")
	return i.transport.RoundTrip(req)
}

func (i *interceptor) setIntercept(intercept func(*http.Request) (*http.Response, error)) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.intercept = intercept
}

// wantRequests checks the requests made since the last call, ignoring background health checks.
// requests is a comma-separated list of entries such as "a /docs", or "*" to accept any requests.
func (i *interceptor) wantRequests(t *testing.T, requests string) {
	t.Helper()
	i.mu.Lock()
	defer i.mu.Unlock()
	got := slices.DeleteFunc(i.log, func(line string) bool { return strings.HasSuffix(line, "/healthcheck") })
	if i.log = nil; requests != "*" && strings.Join(got, ", ") != requests {
		t.Errorf("requests: %s\nwant:     %s", strings.Join(got, ", "), requests)
	}
}

func (i *interceptor) open(t *testing.T, url, key string) (*client.Store, error) {
	t.Helper()
	store, err := client.Open(t.Context(), client.Config{
		URLs: []string{url}, Database: "shop", Key: key, HTTPClient: &http.Client{Transport: i}, FailoverTimeout: -1,
	})
	if err == nil {
		t.Cleanup(func() { _ = store.Close(context.WithoutCancel(t.Context())) })
	}
	return store, err
}

// newKey creates an API key that may read and write the database shop.
func (i *interceptor) newKey(t *testing.T) (key string, revoke func()) {
	t.Helper()
	var created struct{ ID, Key string }
	body := i.node.WantStatus(i.node.Admin, 201, "POST", "/admin/api-keys", `{"Account":"shop","SecurityClearance":"ValidUser","Permissions":{"shop":"ReadWrite"}}`)
	must(t, json.Unmarshal([]byte(body), &created))
	return created.Key, func() { i.node.WantStatus(i.node.Admin, 204, "DELETE", "/admin/api-keys?id="+created.ID, "") }
}

// openWithClock returns a store with a new API key, and a function that advances the clock by which
// the store renews its tokens. A token is valid for 30 minutes, and is due for renewal after 20. So
// 21 minutes cause a renewal while the old token is still valid, and an hour makes the store regard
// the token as expired.
func (i *interceptor) openWithClock(t *testing.T) (*client.Store, func(time.Duration)) {
	t.Helper()
	key, _ := i.newKey(t)
	store, err := i.open(t, "https://a", key)
	must(t, err)
	var offset atomic.Int64
	client.SetKeyClock(store, func() time.Time { return time.Now().Add(time.Duration(offset.Load())) })
	return store, func(d time.Duration) { offset.Add(int64(d)) }
}

// runUnderLoad calls action five times during concurrent reads and writes, none of which may fail.
// After each call, it waits for 20 requests to complete.
func runUnderLoad(t *testing.T, store *client.Store, action func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var workers sync.WaitGroup
	defer workers.Wait()
	defer stop()
	requestDone := make(chan struct{})
	for i := range 8 {
		workers.Go(func() {
			for ctx.Err() == nil {
				if err := []func(context.Context, *client.Store) error{loadUser, overwriteUser}[i%2](t.Context(), store); err != nil {
					t.Errorf("a request failed: %v", err)
				}
				select {
				case requestDone <- struct{}{}:
				default:
				}
			}
		})
	}
	for range 5 {
		action()
		for range 20 {
			<-requestDone
		}
	}
}

func overwriteUser(ctx context.Context, store *client.Store) error {
	s := store.SessionWith(client.SessionOptions{LastWriteWins: true})
	if err := s.Store(ctx, &user{Name: "Ada"}, "users/1"); err != nil {
		return err
	}
	return s.SaveChanges(ctx)
}

// TestKey tests authentication with an API key. The subtests share a node, because starting a
// secured node is slow.
func TestKey(t *testing.T) {
	t.Parallel()
	n := nodetest.Start(t, t.TempDir(), "--Security.AllowedHosts=a;b", "--RunInMemory=true")
	n.WantStatus(n.Admin, 201, "PUT", "/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
	n.WantStatus(n.Admin, 201, "PUT", "/databases/shop/docs?id=users/1", `{"Name":"Ada","@metadata":{"@collection":"Users"}}`)
	transport := &http.Transport{TLSClientConfig: n.TLS(nil), MaxIdleConnsPerHost: 16}
	defer transport.CloseIdleConnections()
	run := func(name string, test func(*testing.T, *interceptor)) {
		t.Run(name, func(t *testing.T) { test(t, &interceptor{node: n, transport: transport}) })
	}
	run("one round trip after the first login", testKeyRoundTrips)
	run("a refused token is replaced", testKeyRejectedToken)
	run("renewal under load", testKeyRenewal)
	run("rotation under load", testKeyRotation)
	run("failover", testKeyFailover)
	run("relays and impostors", testKeyImpostors)
	run("streams", testKeyStreams)
}

// testKeyRoundTrips checks which requests a store sends to log in. Only the first login fetches the
// node's public key, and a request needs no login until the token is due for renewal.
func testKeyRoundTrips(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	store, advanceClock := proxy.openWithClock(t)
	proxy.wantRequests(t, "a /.well-known/rookery-login, a /login, a /topology")
	advanceClock(10 * time.Minute)
	must(t, loadUser(t.Context(), store))
	proxy.wantRequests(t, "a /docs")
	advanceClock(11 * time.Minute)
	must(t, loadUser(t.Context(), store))
	proxy.wantRequests(t, "a /login, a /docs")

	// Simulate a restart of the node, which replaces the key pair for logins. The node then cannot
	// decrypt a login that was encrypted for its old public key, and the client must log in again.
	// Zeroing the body of the first login has the same effect.
	advanceClock(time.Hour)
	proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
		proxy.setIntercept(nil)
		req.Body = io.NopCloser(bytes.NewReader(make([]byte, req.ContentLength)))
		return nil, nil
	})
	must(t, loadUser(t.Context(), store))
	proxy.wantRequests(t, "a /login, a /login, a /docs")

	advanceClock(21 * time.Minute)
	proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
		if req.URL.Path == "/login" {
			return newResponse(500, ""), nil
		}
		return nil, nil
	})
	must(t, loadUser(t.Context(), store))
	proxy.wantRequests(t, "a /login, a /docs") // the renewal failed, but the old token is still valid
}

// testKeyRejectedToken checks that the store logs in again and repeats a request whose token the
// node has rejected, but not a request that fails for lack of permission.
func testKeyRejectedToken(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	store, _ := proxy.openWithClock(t)
	proxy.wantRequests(t, "*")
	proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
		proxy.setIntercept(nil)
		req.Header.Set("Authorization", "Bearer damaged")
		return nil, nil
	})
	must(t, overwriteUser(t.Context(), store))
	proxy.wantRequests(t, "a /bulk_docs, a /login, a /bulk_docs")
	proxy.setIntercept(func(*http.Request) (*http.Response, error) {
		return newResponse(403, `{"Type":"Security.AuthorizationException"}`), nil
	})
	wantAs[*client.AuthorizationError](t, loadUser(t.Context(), store))
	proxy.wantRequests(t, "a /docs") // a new token would not help
}

// testKeyRenewal makes the token due for renewal five times while requests are running, and no
// request may fail. The count of logins includes the initial one, so 2 to 6 means that the token
// was renewed, and that concurrent requests did not each log in.
func testKeyRenewal(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	store, advanceClock := proxy.openWithClock(t)
	runUnderLoad(t, store, func() { advanceClock(21 * time.Minute) })
	if logins := strings.Count(proxy.wire.String(), "POST /login"); logins < 2 || logins > 6 {
		t.Errorf("got %d logins for five renewals, want 2 to 6", logins)
	}
}

// testKeyRotation replaces the store's API key while requests are running, and no request may fail.
// At the end, it checks that the secret part of the last key (its seed, the third of the parts
// between hyphens) was never sent.
func testKeyRotation(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	key, revoke := proxy.newKey(t)
	store, err := proxy.open(t, "https://a", key)
	must(t, err)
	wantAs[*client.UsageError](t, store.UseKey(key[1:]))
	switchToNewKey := func() (revokeOld func()) {
		revokeOld = revoke
		key, revoke = proxy.newKey(t)
		must(t, store.UseKey(key))
		return revokeOld
	}
	revokeOld := func() {}
	runUnderLoad(t, store, func() {
		revokeOld()
		revokeOld = switchToNewKey()
	})
	// Replace and revoke the key while a write is in flight, and then while a login is. The
	// interceptor does both: switchToNewKey returns the function that revokes the previous key. The
	// call of switchToNewKey before each write leaves the store without a token, so that it must
	// log in.
	for _, path := range []string{"/bulk_docs", "/login"} {
		proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
			if strings.HasSuffix(req.URL.Path, path) {
				proxy.setIntercept(nil)
				switchToNewKey()()
			}
			return nil, nil
		})
		switchToNewKey()
		must(t, overwriteUser(t.Context(), store))
	}
	seed := strings.Split(key, "-")[2]
	if raw, _ := hex.DecodeString(seed); strings.Contains(proxy.wire.String(), seed) || bytes.Contains(proxy.wire.Bytes(), raw) {
		t.Error("the secret was sent")
	}
}

func testKeyFailover(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	store, advanceClock := proxy.openWithClock(t)
	proxy.wantRequests(t, "*")
	advanceClock(time.Hour)
	proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
		if req.URL.Host == "a" {
			return nil, resetConnection(req).err
		}
		return nil, nil
	})
	// Node a fails during the login. The write has no ID by which a node could recognize a retry
	// (see writeID), but it may fail over because it was never sent.
	must(t, overwriteUser(t.Context(), store))
	if log := func() string { proxy.mu.Lock(); defer proxy.mu.Unlock(); return fmt.Sprint(proxy.log) }(); !strings.Contains(log, "b /bulk_docs") {
		t.Errorf("requests = %s, want the write to fail over to b", log)
	}
}

// testKeyImpostors checks that no token and no ordinary request reaches a server that must not be
// trusted. A relay forwards the login to the real node, but has a host name that is not among the
// node's allowed hosts. An impostor makes up its own response to the login.
func testKeyImpostors(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	key, _ := proxy.newKey(t)
	for url, code := range map[string]string{"https://relay": "api-key-wrong-host", "http://a": "api-key-over-http"} {
		if _, err := proxy.open(t, url, key); !strings.Contains(errorAs[*client.AuthorizationError](t, err).Message, code) {
			t.Errorf("Open(%s) = %v, want api-key-wrong-host for a relay, or api-key-over-http for plain HTTP", url, err)
		}
	}
	proxy.setIntercept(func(req *http.Request) (*http.Response, error) {
		if req.URL.Path == "/login" {
			return newResponse(200, strings.Repeat("x", 160)), nil
		}
		return nil, nil
	})
	if _, err := proxy.open(t, "https://a", key); err == nil || !strings.Contains(err.Error(), "has not proved") {
		t.Errorf("Open on an impostor = %v, want an error that the server is unverified", err)
	}
	if strings.Contains(proxy.wire.String(), "Bearer") || strings.Contains(proxy.wire.String(), "/topology") {
		t.Error("a relay or an impostor received a token or a topology request, want only login requests")
	}
}

// testKeyStreams checks that a bulk insert and Store.Changes work with an API key, and that
// revoking the key ends a running Store.Changes.
func testKeyStreams(t *testing.T, proxy *interceptor) { //nolint:thelper // this function is the body of a test
	key, revoke := proxy.newKey(t)
	store, err := client.Open(t.Context(), client.Config{URLs: []string{proxy.node.URL}, Database: "shop", Key: key, TLS: proxy.node.TLS(nil)})
	must(t, err)
	defer store.Close(t.Context())
	insert := store.BulkInsert(t.Context())
	must(t, insert.Store(t.Context(), &user{}, "users/2"))
	must(t, insert.Close())
	tiertest.Medium(t) // The rest waits for the server's periodic check for revoked keys.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, err = range store.Changes(ctx, client.Documents("other/")) {
		if err == nil {
			revoke()
		}
	}
	wantAs[*client.AuthorizationError](t, err)
}
