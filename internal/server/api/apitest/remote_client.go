package apitest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/login/logintest"
)

// Constants for tests of API keys. LoginKeyPath serves the public key that a client needs to log
// in. OwnOrigin is the origin under which a RemoteClient reaches the node. ReaderGrant and
// OperatorGrant are JSON properties for Node.CreateAPIKey.
const (
	APIKeysPath   = "/admin/api-keys"
	WhoAmIPath    = "/certificates/whoami"
	LoginKeyPath  = "/.well-known/rookery-login"
	OwnOrigin     = "https://node"
	ReaderGrant   = `"SecurityClearance":"ValidUser","Permissions":{"db1":"Read"}`
	OperatorGrant = `"SecurityClearance":"Operator"`
)

// RemoteClient calls a handler directly, with requests that appear to come from another machine.
// Each client has its own RemoteAddr, so that the server does not count its failed attempts to
// authenticate against other clients. Origin is the scheme and host to which it sends requests,
// Headers holds pairs of name and value, and Cert is its certificate, or nil.
type RemoteClient struct {
	t          *testing.T
	Handler    http.Handler
	Origin     string
	RemoteAddr string
	Headers    []string
	Cert       *x509.Certificate
	// Disconnected makes requests start with a canceled context, which skips the delay that the
	// server adds to a refusal.
	Disconnected bool
}

var remoteClientCount atomic.Uint32

// NewRemoteClient returns a client with a new address that sends headers, which are pairs of name
// and value.
func (n *Node) NewRemoteClient(t *testing.T, headers ...string) RemoteClient {
	t.Helper()
	return RemoteClient{
		t: t, Handler: n.Handler, Origin: OwnOrigin, RemoteAddr: fmt.Sprintf("[2001:db8:%x::1]:1", remoteClientCount.Add(1)), Headers: headers,
	}
}

// WithHeaders returns a copy of c that also sends headers.
func (c RemoteClient) WithHeaders(headers ...string) RemoteClient {
	c.Headers = slices.Concat(c.Headers, headers)
	return c
}

// WithToken returns a copy of c that sends a bearer token.
func (c RemoteClient) WithToken(token string) RemoteClient {
	return c.WithHeaders("Authorization", "Bearer "+token)
}

// Do sends a request.
func (c RemoteClient) Do(method, path, body string) Response {
	c.t.Helper()
	ctx, cancel := context.WithCancel(context.WithValue(c.t.Context(), http.LocalAddrContextKey, &net.TCPAddr{}))
	defer cancel()
	if c.Disconnected {
		cancel()
	}
	req, w := httptest.NewRequestWithContext(ctx, method, c.Origin+path, strings.NewReader(body)), httptest.NewRecorder()
	c.setHeaders(req)
	if req.RemoteAddr = c.RemoteAddr; c.Cert != nil {
		req.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{c.Cert}}
	}
	c.Handler.ServeHTTP(w, req)
	return Response{w.Code, w.Header(), w.Body.String()}
}

// Want sends a request, and fails the test unless the response has this status and matches the
// route's description.
func (c RemoteClient) Want(status int, method, path, body string) Response {
	c.t.Helper()
	resp := c.Do(method, path, body)
	if resp.Status != status {
		c.t.Fatalf("%s %s: status %d, want %d: %s", method, path, resp.Status, status, resp.Body)
	}
	sent := &http.Request{Header: http.Header{}}
	c.setHeaders(sent)
	checkRoundTrip(c.t, &RoundTrip{
		Method: method, Target: path, Type: sent.Header.Get("Content-Type"), Body: body,
		Status: resp.Status, AnswerType: resp.Header.Get("Content-Type"), Answer: resp.Body,
	})
	return resp
}

// WantRefused checks that a request is refused with the given error code and exception class. class
// is the name without the suffix "Exception". Clients use the class to decide whether to log in
// again.
func (c RemoteClient) WantRefused(class string, code *errcode.Descriptor, method, path, body string) Response {
	c.t.Helper()
	resp := c.Want(http.StatusForbidden, method, path, body)
	resp.WantError(c.t, class+"Exception", "["+code.Code+"]")
	return resp
}

// WantUnauthenticated checks that authentication fails with the given error code.
func (c RemoteClient) WantUnauthenticated(code *errcode.Descriptor) {
	c.t.Helper()
	c.WantRefused("Authentication", code, "GET", WhoAmIPath, "")
}

// LoginRequest returns the request that logs in with key, and a function that extracts the token
// from the response.
func (c RemoteClient) LoginRequest(key string) (path, body string, token func([]byte) string) {
	c.t.Helper()
	public, err := base64.StdEncoding.DecodeString(c.Want(200, "GET", LoginKeyPath, "").Get(c.t, "PublicKey").(string))
	if err != nil {
		c.t.Fatal(err)
	}
	message, token := logintest.Request(c.t, key, public, c.Origin)
	return "/login?origin=" + c.Origin, string(message), token
}

// Token logs in with key and returns the bearer token.
func (c RemoteClient) Token(key string) string {
	c.t.Helper()
	path, body, token := c.LoginRequest(key)
	return token([]byte(c.Want(200, "POST", path, body).Body))
}

// WantLoginFailure checks that a login with key fails with the given error code.
func (c RemoteClient) WantLoginFailure(code *errcode.Descriptor, key string) Response {
	c.t.Helper()
	path, body, _ := c.LoginRequest(key)
	return c.WantRefused("Authentication", code, "POST", path, body)
}

// SignIn starts a Studio session with key, and returns a client that sends its cookie.
func (c RemoteClient) SignIn(key string) (studio RemoteClient, cookie *http.Cookie) {
	c.t.Helper()
	c = c.WithHeaders("Sec-Fetch-Site", "same-origin")
	cookie, err := http.ParseSetCookie(c.Want(204, "POST", "/studio-session", `{"Key":"`+key+`"}`).Header.Get("Set-Cookie"))
	if err != nil {
		c.t.Fatal(err)
	}
	return c.WithHeaders("Cookie", cookie.Name+"="+cookie.Value), cookie
}

// CreateAPIKey creates an API key. properties holds additional JSON properties for the request
// body.
func (n *Node) CreateAPIKey(properties string) (id, key string) {
	resp := n.Want(http.StatusCreated, "POST", APIKeysPath, `{"Account":"shop",`+properties+`}`)
	return resp.Get(n.T, "Id").(string), resp.Get(n.T, "Key").(string)
}

// AdvanceClock moves the node's clock forward by d.
func (n *Node) AdvanceClock(d time.Duration) { n.ClockOffset.Add(int64(d)) }
