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
	"github.com/rookerydb/rookery/internal/server/login/logintest"
)

// Paths, an origin and permissions for tests of API keys.
const (
	APIKeysPath   = "/admin/api-keys"
	WhoAmIPath    = "/certificates/whoami"
	LoginKeyPath  = "/.well-known/rookery-login"
	OwnOrigin     = "https://node"
	ReaderGrant   = `"SecurityClearance":"ValidUser","Permissions":{"db1":"Read"}`
	OperatorGrant = `"SecurityClearance":"Operator"`
)

// RemoteClient calls a handler directly, with requests that appear to come from its own address.
type RemoteClient struct {
	t            *testing.T
	Handler      http.Handler
	Origin       string
	RemoteAddr   string
	Headers      []string
	Cert         *x509.Certificate
	Disconnected bool // the request is canceled, so a refusal is not delayed
}

var remoteClients atomic.Uint32

// NewRemoteClient returns a client with a new address that sends headers, which are pairs of name
// and value.
func (n *Node) NewRemoteClient(t *testing.T, headers ...string) RemoteClient {
	t.Helper()
	return RemoteClient{
		t: t, Handler: n.Handler, Origin: OwnOrigin, RemoteAddr: fmt.Sprintf("[2001:db8:%x::1]:1", remoteClients.Add(1)), Headers: headers,
	}
}

// WithHeaders returns a copy of c that also sends headers.
func (v RemoteClient) WithHeaders(headers ...string) RemoteClient {
	v.Headers = slices.Concat(v.Headers, headers)
	return v
}

// WithToken returns a copy of c that sends a bearer token.
func (v RemoteClient) WithToken(token string) RemoteClient {
	return v.WithHeaders("Authorization", "Bearer "+token)
}

// Do sends a request.
func (v RemoteClient) Do(method, path, body string) Response {
	v.t.Helper()
	ctx, cancel := context.WithCancel(context.WithValue(v.t.Context(), http.LocalAddrContextKey, &net.TCPAddr{}))
	defer cancel()
	if v.Disconnected {
		cancel()
	}
	req, w := httptest.NewRequestWithContext(ctx, method, v.Origin+path, strings.NewReader(body)), httptest.NewRecorder()
	for pair := range slices.Chunk(v.Headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	if req.RemoteAddr = v.RemoteAddr; v.Cert != nil {
		req.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{v.Cert}}
	}
	v.Handler.ServeHTTP(w, req)
	return Response{w.Code, w.Header(), w.Body.String()}
}

// Want sends a request, and fails the test unless the response has this status and matches the
// route's description.
func (v RemoteClient) Want(status int, method, path, body string) Response {
	v.t.Helper()
	a := v.Do(method, path, body)
	if a.Status != status {
		v.t.Fatalf("%s %s: status %d, want %d: %s", method, path, a.Status, status, a.Body)
	}
	checkRoundTrip(v.t, &RoundTrip{
		Method: method, Target: path, Body: body, Status: a.Status, AnswerType: a.Header.Get("Content-Type"), Answer: a.Body,
	})
	return a
}

// WantRefused checks that a request is refused with the given error code and exception class.
// Clients use the class to decide whether to log in again.
func (v RemoteClient) WantRefused(class string, m *errcode.Descriptor, method, path, body string) Response {
	v.t.Helper()
	a := v.Want(http.StatusForbidden, method, path, body)
	a.WantError(v.t, class+"Exception", "["+m.Code+"]")
	return a
}

// WantUnauthenticated checks that authentication fails with the given error code.
func (v RemoteClient) WantUnauthenticated(m *errcode.Descriptor) {
	v.t.Helper()
	v.WantRefused("Authentication", m, "GET", WhoAmIPath, "")
}

// LoginRequest returns the request that logs in with key, and a function that extracts the token
// from the response.
func (v RemoteClient) LoginRequest(key string) (path, body string, token func([]byte) string) {
	v.t.Helper()
	public, err := base64.StdEncoding.DecodeString(v.Want(200, "GET", LoginKeyPath, "").Get(v.t, "PublicKey").(string))
	if err != nil {
		v.t.Fatal(err)
	}
	message, token := logintest.Request(v.t, key, public, v.Origin)
	return "/login?origin=" + v.Origin, string(message), token
}

// Token logs in with key and returns the bearer token.
func (v RemoteClient) Token(key string) string {
	v.t.Helper()
	path, body, token := v.LoginRequest(key)
	return token([]byte(v.Want(200, "POST", path, body).Body))
}

// WantLoginFailure checks that a login with key fails with the given error code.
func (v RemoteClient) WantLoginFailure(m *errcode.Descriptor, key string) Response {
	v.t.Helper()
	path, body, _ := v.LoginRequest(key)
	return v.WantRefused("Authentication", m, "POST", path, body)
}

// SignIn starts a Studio session with key, and returns a client that sends its cookie.
func (v RemoteClient) SignIn(key string) (studio RemoteClient, cookie *http.Cookie) {
	v.t.Helper()
	v = v.WithHeaders("Sec-Fetch-Site", "same-origin")
	cookie, err := http.ParseSetCookie(v.Want(204, "POST", "/studio-session", `{"Key":"`+key+`"}`).Header.Get("Set-Cookie"))
	if err != nil {
		v.t.Fatal(err)
	}
	return v.WithHeaders("Cookie", cookie.Name+"="+cookie.Value), cookie
}

// CreateAPIKey creates an API key. properties holds additional JSON properties for the request
// body.
func (n *Node) CreateAPIKey(properties string) (id, key string) {
	a := n.Want(http.StatusCreated, "POST", APIKeysPath, `{"Account":"shop",`+properties+`}`)
	return a.Get(n.T, "Id").(string), a.Get(n.T, "Key").(string)
}

// AdvanceClock moves the node's clock forward by d.
func (n *Node) AdvanceClock(d time.Duration) { n.ClockOffset.Add(int64(d)) }
