package virtual

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api"
)

// Node is one start of a server.
type Node struct {
	Server *server.Server
	// Handler serves the HTTP API.
	Handler http.Handler
	// Stop closes the server. It may be called repeatedly, and also runs when the test ends.
	Stop func()
}

// Start opens a server at the address host of the network. The caller sets at least Config, FS and
// Rand in the options. To restart a node, stop it, and pass the same FS and another Rand.
func Start(t *testing.T, network *clustertest.Network, host string, options server.Options) *Node {
	t.Helper()
	port := network.Join(host)
	options.Network = port
	options.URL = "http://" + host
	options.Now = time.Now
	options.Logger = slog.New(slog.DiscardHandler)
	options.Version = "test"
	s, err := server.Open(options)
	if err != nil {
		t.Fatalf("start node %s: %v", host, err)
	}
	s.Membership().PublishAddress(options.URL, host)
	go func() { _ = s.Cluster().Serve(port) }() // returns when the port is closed
	stop := func() {
		if err := errors.Join(port.Close(), s.Close()); err != nil {
			t.Fatalf("stop node %s: %v", host, err)
		}
	}
	t.Cleanup(stop)
	return &Node{Server: s, Handler: api.New(api.Options{Server: s, Now: time.Now, Logger: options.Logger}), Stop: stop}
}

// Send passes a request to the handler of a node. If the request starts an operation, Send polls it
// at the given interval, and returns its final state, with the status 200 if it has completed and
// 500 otherwise.
func Send(handler http.Handler, r *http.Request, interval time.Duration) (status int, body string) {
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	var started struct{ OperationID int64 }
	if r.Method == http.MethodGet || json.Unmarshal(w.Body.Bytes(), &started) != nil || started.OperationID == 0 {
		return w.Code, w.Body.String()
	}
	scope := ""
	if parts := strings.Split(r.URL.Path, "/"); parts[1] == "databases" {
		scope = "/databases/" + parts[2]
	}
	url := fmt.Sprint("http://", r.Host, scope, "/operations/state?id=", started.OperationID)
	for ; ; <-time.After(interval) {
		_, state := Send(handler, httptest.NewRequestWithContext(r.Context(), http.MethodGet, url, nil), interval)
		switch {
		case strings.HasPrefix(state, `{"Status":"Completed"`):
			return http.StatusOK, state
		case !strings.HasPrefix(state, `{"Status":"InProgress"`):
			return http.StatusInternalServerError, state
		}
	}
}
