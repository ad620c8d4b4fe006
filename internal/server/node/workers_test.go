package node_test

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const (
	// workerHeader is the first message that a worker sends on its TCP connection.
	workerHeader = `{"DatabaseName":"Shop","Operation":"Subscription","OperationVersion":40}`
	// ownerPath is the route that returns the TCP address of the node that owns the subscription
	// "feed".
	ownerPath = "/info/remote-task/tcp?database=Shop&remote-task=feed"
)

// tcpWorker is a minimal client for the TCP subscription protocol.
type tcpWorker struct {
	net.Conn
	t       *testing.T
	decoder *json.Decoder
}

// dialWorker connects to the Url in info, which is the body of a response from ownerPath, and sends
// text. It uses TLS unless tlsConfig is nil.
func dialWorker(t *testing.T, info string, tlsConfig *tls.Config, text string) *tcpWorker {
	t.Helper()
	var tcpInfo struct{ URL, Certificate string }
	if err := json.Unmarshal([]byte(info), &tcpInfo); err != nil {
		t.Fatal(err)
	}
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", strings.TrimPrefix(tcpInfo.URL, "tcp://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // so that a missing message does not hang the test
	w := &tcpWorker{Conn: conn, t: t}
	if tlsConfig != nil {
		// The official RavenDB client for Go requires TLS 1.2.
		tlsConfig.ServerName, tlsConfig.MaxVersion = "127.0.0.1", tls.VersionTLS12
		tlsConfig.VerifyConnection = func(s tls.ConnectionState) error {
			if base64.StdEncoding.EncodeToString(s.PeerCertificates[0].Raw) != tcpInfo.Certificate {
				t.Error("the node presents a different certificate than it advertised")
			}
			return nil
		}
		w.Conn = tls.Client(conn, tlsConfig)
	}
	w.decoder = json.NewDecoder(w)
	_, _ = io.WriteString(w, text) // a failed write shows up in wantMessages
	return w
}

// wantMessages reads one message for each part, and checks that the message contains the part.
func (w *tcpWorker) wantMessages(parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		var got json.RawMessage
		if err := w.decoder.Decode(&got); err != nil {
			w.t.Fatalf("%v, want a message with %s", err, part)
		}
		wantText(w.t, string(got), part)
	}
}

// A TCP worker needs a registered certificate with write access to the database. A worker without
// TLS is refused with a message that recommends the HTTP route /subscriptions/stream. After several
// refusals, the server delays further ones. A connected worker is disconnected when it loses its
// access.
func TestSecured_WorkersAreAuthorizedLikeHTTPRequests(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	// This setting allows unauthenticated access only on http addresses, not on the workers' port.
	n := nodetest.Start(t, t.TempDir(), "--Security.UnsecuredAccessAllowed=Local")
	n.WantStatus(n.Admin, http.StatusCreated, "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
	n.WantStatus(n.Admin, http.StatusCreated, "PUT", "/databases/Shop/subscriptions", `{"Name":"feed","Query":"from Users"}`)
	n.WantStatus(n.Admin, http.StatusCreated, "PUT", "/databases/Shop/docs?id=users/1", `{"@metadata":{"@collection":"Users"}}`)
	info := n.WantStatus(n.Admin, http.StatusOK, "GET", ownerPath, "")
	wantText(t, info, `"tcp://`+strings.TrimPrefix(n.URL, "https://"))
	newUser := func(database string, level access.Level) *cert.Pair {
		return n.Register(nodetest.ForeignCertificate(t, time.Now().Add(-time.Minute)), access.Grant{
			Clearance: access.ValidUser, Databases: map[string]access.Level{database: level},
		})
	}
	const opening = workerHeader + `{"SubscriptionName":"feed"}`
	wantRefused := func(tlsConfig *tls.Config, wantPart string) {
		t.Helper()
		w := dialWorker(t, info, tlsConfig, opening)
		got, err := io.ReadAll(w)
		if err != nil || !json.Valid(got) {
			t.Errorf("got %s, %v, want one message", got, err)
		}
		wantText(t, string(got), `{"Status":"AuthorizationFailed"`)
		wantText(t, string(got), wantPart)
	}
	wantRefused(nil, "/subscriptions/stream")
	plain := httptest.NewRecorder()
	n.Handler().ServeHTTP(plain, httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost"+ownerPath, nil))
	wantText(t, plain.Body.String(), "/subscriptions/stream")
	wantText(t, n.WantStatus(n.Admin, http.StatusOK, "GET", "/admin/audit", ""), `"Action":"TCP Subscription","Target":"database=Shop"`)
	wantRefused(n.TLS(nil), "worker-needs-certificate")
	unregistered := nodetest.ForeignCertificate(t, time.Now().Add(-time.Minute))
	for range 6 {
		wantRefused(n.TLS(unregistered), "unregistered-certificate")
	}
	start := time.Now()
	if wantRefused(n.TLS(unregistered), "unregistered-certificate"); time.Since(start) < 100*time.Millisecond {
		t.Error("a repeated refusal took less than 100ms, want it to be delayed")
	}
	reader := newUser("Shop", access.Read)
	wantRefused(n.TLS(reader), "not-permitted")
	wantRefused(n.TLS(newUser("Blog", access.Admin)), "not-permitted")
	n.WantStatus(reader, http.StatusForbidden, "GET", ownerPath, "")

	writer := newUser("Shop", access.ReadWrite)
	w := dialWorker(t, info, n.TLS(writer), opening)
	w.wantMessages(`"Ok"`, "Accepted", "users/1", "EndOfBatch")
	if !testing.Short() { // permissions are rechecked once per second
		n.Register(writer, access.Grant{Clearance: access.ValidUser, Databases: map[string]access.Level{"Shop": access.Read}})
		w.wantMessages("lost its access")
	}
}

// startUnsecured starts an unsecured in-memory node, with a TCP port if withPort is set, and
// creates a database with a subscription. It also returns a function that sends the node a request
// with the given host name.
func startUnsecured(t *testing.T, withPort bool, settings ...string) (n *node.Node, send func(host, method, path, body string) string) {
	t.Helper()
	cfg, _, err := config.Parse(append(settings, "--RunInMemory=true", "--Security.AllowedHosts=*"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	o := node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler), URL: "http://127.0.0.1:1", Listeners: []net.Listener{node.NewPipe()}}
	if withPort {
		o.ListenNodes = func(string) (net.Listener, string, error) {
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
			if err != nil {
				return nil, "", err
			}
			return l, cmp.Or(strings.TrimPrefix(cfg.PublicTCPURL, "tcp://"), l.Addr().String()), nil
		}
	}
	if n, err = node.Start(o); err != nil {
		t.Fatal(err)
	}
	send = func(host, method, path, body string) string {
		recorder := httptest.NewRecorder()
		n.Handler().ServeHTTP(recorder, httptest.NewRequestWithContext(t.Context(), method, "http://"+host+path, strings.NewReader(body)))
		return recorder.Body.String()
	}
	wantText(t, send("localhost", "GET", ownerPath, ""), "DatabaseDoesNotExistException")
	send("localhost", "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
	send("localhost", "PUT", "/databases/Shop/subscriptions", `{"Name":"feed","Query":"from Users"}`)
	return n, send
}

// An unsecured node serves workers on the TCP port that other nodes also use, and advertises that
// port with the host name of the request. It does not respond if a worker's opening messages arrive
// in the body of an HTTP request, which any web page could make a browser send. When the node
// stops, it notifies connected workers.
func TestUnsecured_ServesWorkersOnTCPPort(t *testing.T) {
	t.Parallel()
	n, send := startUnsecured(t, true)
	info := send("localhost", "GET", ownerPath, "")
	wantText(t, info, `"Url":"tcp://127.0.0.1:`)
	wantText(t, send("db.test:80", "GET", ownerPath, ""), `"Url":"tcp://db.test:`)

	const opening = workerHeader + `{"SubscriptionName":"feed"}`
	fromBrowser := fmt.Sprintf("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s", len(opening), opening)
	if got, _ := io.ReadAll(dialWorker(t, info, nil, fromBrowser)); len(got) > 0 {
		t.Errorf("an HTTP request to the TCP port got %q, want no response", got)
	}
	wrongDatabase := dialWorker(t, info, nil, strings.Replace(opening, "Shop", "Blog", 1))
	wrongDatabase.wantMessages(`"Ok"`, "DatabaseDoesNotExistException")
	wrongDatabase.Close()

	w := dialWorker(t, info, nil, opening)
	w.wantMessages(`"Ok"`, "Accepted")
	stopped := make(chan error)
	go func() { stopped <- n.Stop() }()
	w.wantMessages("shutting down")
	if err := cmp.Or(w.Close(), <-stopped); err != nil {
		t.Error(err)
	}
}

func TestUnsecured_AdvertisesWorkerAddress(t *testing.T) {
	t.Parallel()
	check := func(want string, withPort bool, settings ...string) {
		t.Helper()
		n, send := startUnsecured(t, withPort, settings...)
		wantText(t, send("db.test", "GET", ownerPath, ""), want)
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	}
	check(`"Url":"tcp://localhost:7"`, true, "--PublicServerUrl.Tcp=tcp://localhost:7")
	check("use HTTP streaming", false) // a node without a TCP port, such as an embedded node
}
