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

	"github.com/rookerydb/rookery/internal/base/outgoing"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// fakeNode is a node of the other cluster.
type fake struct {
	*httptest.Server
	answer Answer
}

func startFake(t *testing.T, databaseID string) *fake {
	t.Helper()
	f := &fake{answer: Answer{DatabaseID: databaseID}}
	f.Server = serve(t, func(w http.ResponseWriter, r *http.Request) {
		if id := r.FormValue("databaseId"); id != "" && id != databaseID {
			http.Error(w, `{"Type":"DatabaseDoesNotExistException","Message":"no such database"}`, http.StatusServiceUnavailable)
			return
		}
		w.Header().Set(AnswerHeader, f.answer.Header())
		if f.answer.Why != "" && (!f.answer.Otherwise || r.FormValue("here") == "") {
			w.WriteHeader(http.StatusMisdirectedRequest)
		} else if socket, err := websocket.Accept(w, r, nil); err == nil {
			_ = socket.CloseNow()
		}
	})
	return f
}

func serve(t *testing.T, handle http.HandlerFunc) *httptest.Server {
	t.Helper()
	s := httptest.NewServer(handle)
	t.Cleanup(s.Close)
	return s
}

func onlyHere() connection.Node {
	here, _ := outgoing.ParseRule("127.0.0.1")
	return connection.Node{Policy: outgoing.Policy{AllowLoopback: true, Allowed: []outgoing.Rule{here}}}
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
func want(t *testing.T, d *Dialer, outcome string) {
	t.Helper()
	conn, err := d.Connect(t.Context(), nil)
	if err == nil {
		_ = conn.Close()
	}
	if err == nil && conn.URL != outcome || err != nil && (strings.HasPrefix(outcome, "http") || !strings.Contains(err.Error(), outcome)) {
		t.Errorf("got %+v, %v; want %s", conn, err, outcome)
	}
}

func TestConnect_FailsOverToWhatTheClusterHasTold(t *testing.T) {
	a, b, stranger := startFake(t, "one"), startFake(t, "one"), startFake(t, "another")
	a.answer.URLs = []string{stranger.URL, b.URL}
	d := newDialer(t, onlyHere(), a.URL+"/")
	want(t, d, a.URL)
	a.Close()
	want(t, d, b.URL)
	b.Close()
	want(t, d, "connection refused")
}

func TestConnect_GoesToThePreferredNodeIfItCan(t *testing.T) {
	tunnel, preferred := startFake(t, "one"), startFake(t, "one")
	tunnel.answer.URLs, tunnel.answer.Why, tunnel.answer.Otherwise = []string{preferred.URL}, "the hub prefers B", true
	d := newDialer(t, onlyHere(), tunnel.URL)
	want(t, d, preferred.URL)
	preferred.Close()
	want(t, d, tunnel.URL)
	tunnel.answer.Otherwise = false
	want(t, d, "the hub prefers B")
}

func TestConnect_SaysWhatTheOtherSideIs(t *testing.T) {
	f := func(version string, status int, body, outcome string) {
		t.Helper()
		s := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/build/version" {
				_, _ = io.WriteString(w, version)
				return
			}
			w.Header().Set("Location", "/build/version")
			http.Error(w, body, status)
		})
		want(t, newDialer(t, onlyHere(), s.URL), outcome)
	}
	const noRoute = `{"Type":"Raven.Client.Exceptions.Routing.RouteNotFoundException","Message":"no handler"}`
	f(`{"FullVersion":"7.1.0"}`, 400, noRoute, "use an ETL task")
	f(`{"FullVersion":"7.1.0","Product":"Rookery"}`, 400, noRoute, "upgrade it")
	f(``, 500, `{"Message":"private"}`, "500 Internal Server Error, and not that of a database server")
	f(``, 302, ``, "302 Found")
}

func TestConnect_KeepsToThePolicyAndToTLS(t *testing.T) {
	a := startFake(t, "one")
	want(t, newDialer(t, connection.Node{}, a.URL), "Outgoing.AllowLoopback")
	encrypted := onlyHere()
	encrypted.RequireTLS = true
	want(t, newDialer(t, encrypted, a.URL), "does not use TLS")
}

func TestParseAnswer_TakesNoWeakerAddress(t *testing.T) {
	told := Answer{DatabaseID: "one", URLs: []string{"http://a", "https://b", "https://u:p@c", "https://d/?x", "https:///e"}}
	if got, _ := parseAnswer(told.Header(), "https"); !slices.Equal(got.URLs, []string{"https://b"}) {
		t.Errorf("got %q", got.URLs)
	}
}

func FuzzParseAnswer(f *testing.F) {
	f.Add(Answer{DatabaseID: "one", URLs: []string{"https://a"}, Mode: 3}.Header())
	f.Fuzz(func(t *testing.T, header string) {
		a, ok := parseAnswer(header, "https")
		if again, _ := parseAnswer(a.Header(), "https"); ok && (len(a.URLs) > LearnedMax || fmt.Sprint(again) != fmt.Sprint(a)) {
			t.Errorf("%+v reads again as %+v", a, again)
		}
	})
}
