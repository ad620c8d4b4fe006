package dial

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// fakeNode is a node of the other cluster. It rejects a request for another database ID, and
// otherwise sends its response field as the handshake. If response.Why is set, it refers the caller
// to other nodes, unless response.Otherwise is also set and the caller forces the connection with
// the parameter "here".
type fakeNode struct {
	*httptest.Server
	response Response
}

func startFakeNode(t *testing.T, databaseID string) *fakeNode {
	t.Helper()
	f := &fakeNode{response: Response{DatabaseID: databaseID}}
	f.Server = startServer(t, func(w http.ResponseWriter, r *http.Request) {
		if id := r.FormValue("databaseId"); id != "" && id != databaseID {
			http.Error(w, `{"Type":"DatabaseDoesNotExistException","Message":"no such database"}`, http.StatusServiceUnavailable)
			return
		}
		w.Header().Set(ResponseHeader, f.response.Header())
		if f.response.Why != "" && (!f.response.Otherwise || r.FormValue("here") == "") {
			w.WriteHeader(http.StatusMisdirectedRequest)
		} else if socket, err := websocket.Accept(w, r, nil); err == nil {
			_ = socket.CloseNow()
		}
	})
	return f
}

func startServer(t *testing.T, handle http.HandlerFunc) *httptest.Server {
	t.Helper()
	s := httptest.NewServer(handle)
	t.Cleanup(s.Close)
	return s
}

// loopbackOnly returns the settings of a local node that may connect only to 127.0.0.1, where the
// test servers listen.
func loopbackOnly() connection.Node {
	loopback, _ := egress.ParseRule("127.0.0.1")
	return connection.Node{Policy: egress.Policy{AllowLoopback: true, Allowed: []egress.Rule{loopback}}}
}

func newDialer(t *testing.T, node connection.Node, urls ...string) *Dialer {
	t.Helper()
	d, err := New(connection.RavenSettings{Database: "db", URLs: urls}, node)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

// wantConnect connects and checks the outcome, which is either the address that is reached or a
// substring of the error.
func wantConnect(t *testing.T, d *Dialer, outcome string) {
	t.Helper()
	conn, err := d.Connect(t.Context(), nil)
	if err == nil {
		_ = conn.Close()
	}
	if err == nil && conn.URL != outcome || err != nil && (strings.HasPrefix(outcome, "http") || !strings.Contains(err.Error(), outcome)) {
		t.Errorf("Connect() = %+v, %v; want %s", conn, err, outcome)
	}
}

func TestConnect_FailsOverToLearnedAddresses(t *testing.T) {
	a, b, otherDatabase := startFakeNode(t, "one"), startFakeNode(t, "one"), startFakeNode(t, "another")
	a.response.URLs = []string{otherDatabase.URL, b.URL}
	d := newDialer(t, loopbackOnly(), a.URL+"/")
	wantConnect(t, d, a.URL)
	a.Close()
	wantConnect(t, d, b.URL)
	b.Close()
	wantConnect(t, d, "connection refused")
}

// The connection string names one node, which refers the caller to the hub's preferred node. If the
// preferred node is down, the Dialer returns to the first node, provided that it offers to serve as
// a fallback.
func TestConnect_UsesPreferredNodeIfReachable(t *testing.T) {
	configured, preferred := startFakeNode(t, "one"), startFakeNode(t, "one")
	configured.response.URLs, configured.response.Why, configured.response.Otherwise = []string{preferred.URL}, "the hub prefers B", true
	d := newDialer(t, loopbackOnly(), configured.URL)
	wantConnect(t, d, preferred.URL)
	preferred.Close()
	wantConnect(t, d, configured.URL)
	configured.response.Otherwise = false
	wantConnect(t, d, "the hub prefers B")
}

// Each case gives the server's response to /build/version, the status and body with which it
// refuses the upgrade, and a substring of the expected error.
func TestConnect_ExplainsIncompatibleServer(t *testing.T) {
	check := func(version string, status int, body, outcome string) {
		t.Helper()
		s := startServer(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/build/version" {
				_, _ = io.WriteString(w, version)
				return
			}
			w.Header().Set("Location", "/build/version")
			http.Error(w, body, status)
		})
		wantConnect(t, newDialer(t, loopbackOnly(), s.URL), outcome)
	}
	const noRoute = `{"Type":"Raven.Client.Exceptions.Routing.RouteNotFoundException","Message":"no handler"}`
	check(`{"FullVersion":"7.1.0"}`, 400, noRoute, "use an ETL task")
	check(`{"FullVersion":"7.1.0","Product":"Rookery"}`, 400, noRoute, "upgrade it")
	check(``, 500, `{"Message":"private"}`, "500 Internal Server Error, and does not come from a database server")
	check(``, 302, ``, "302 Found")
}

func TestConnect_EnforcesPolicyAndTLS(t *testing.T) {
	a := startFakeNode(t, "one")
	wantConnect(t, newDialer(t, connection.Node{}, a.URL), "Outgoing.AllowLoopback")
	requiringTLS := loopbackOnly()
	requiringTLS.RequireTLS = true
	wantConnect(t, newDialer(t, requiringTLS, a.URL), "does not use TLS")
}

func TestParseResponse_DropsUnsafeAddresses(t *testing.T) {
	response := Response{DatabaseID: "one", URLs: []string{"http://a", "https://b", "https://u:p@c", "https://d/?x", "https:///e"}}
	if got, _ := parseResponse(response.Header(), "https"); !slices.Equal(got.URLs, []string{"https://b"}) {
		t.Errorf("URLs = %q, want only https://b", got.URLs)
	}
}

func FuzzParseAnswer(f *testing.F) {
	f.Add(Response{DatabaseID: "one", URLs: []string{"https://a"}, Mode: 3}.Header())
	f.Fuzz(func(t *testing.T, header string) {
		resp, ok := parseResponse(header, "https")
		if again, _ := parseResponse(resp.Header(), "https"); ok && (len(resp.URLs) > LearnedAddressesMax || fmt.Sprint(again) != fmt.Sprint(resp)) {
			t.Errorf("%+v has too many URLs, or changed in a round trip to %+v", resp, again)
		}
	})
}
