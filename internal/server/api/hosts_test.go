package api_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
)

// With DNS rebinding, the browser considers a web page and the node to have the same origin. The
// page's requests still carry its own name in the Host header. The test ends with two requests as
// such a page would send them: a write, and a WebSocket handshake.
func TestHosts_RejectsUnknownHosts(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.New, "--PublicServerUrl=http://public.example",
		"--Security.AllowedHosts=proxy.example; Other.Example.")
	hostname, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	wantStatus := func(status int, host string) {
		t.Helper()
		c := n.Dial(t)
		c.Send("GET /databases HTTP/1.1\r\nHost: " + host + "\r\n\r\n")
		resp := c.Want(status, "GET")
		if status == http.StatusForbidden {
			resp.WantError(t, "AuthorizationException", "Security.AllowedHosts")
		}
	}
	for _, host := range []string{
		"localhost", "LOCALHOST:8080", "localhost.", "app.localhost:1", "127.0.0.1", "127.0.0.2:8080", "[::1]:8080",
		"[::1]", "192.0.2.7:8080", hostname, hostname + ":8080",
		"public.example", "Proxy.Example:443", "other.example",
	} {
		wantStatus(http.StatusOK, host)
	}
	for _, host := range []string{"page.example:8080", "127.0.0.1.page.example", "localhost.page.example", "sub.public.example", "db", "notlocalhost"} {
		wantStatus(http.StatusForbidden, host)
	}
	c := n.Dial(t)
	c.Send("PUT /admin/databases?name=planted HTTP/1.1\r\nHost: page.example:8080\r\nOrigin: http://page.example:8080\r\nSec-Fetch-Site: same-origin\r\nContent-Length: 2\r\n\r\n{}")
	c.Want(http.StatusForbidden, "PUT")
	c.Send("GET /databases/db1/changes HTTP/1.1\r\nHost: page.example:8080\r\nOrigin: http://page.example:8080\r\nConnection: Upgrade\r\n" +
		"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
	c.Want(http.StatusForbidden, "GET")
}

func TestHosts_StarAllowsAll(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.New, "--Security.AllowedHosts=*")
	c := n.Dial(t)
	c.Send("GET /databases HTTP/1.1\r\nHost: any.example\r\n\r\n")
	c.Want(http.StatusOK, "GET")
}

// A node accepts some host names that are not in Security.AllowedHosts. A standalone node accepts a
// name without a dot, such as the name of its container, and an embedded node accepts any name.
// Both reject these names on a loopback connection, where the request could come from a web page in
// a local browser. In each case, local is the address on which the request arrives, or nil for a
// call from the same process.
func TestHosts_AllowsContainerAndEmbeddedNames(t *testing.T) {
	t.Parallel()
	embeddedConfig, err := config.ParseSettings(map[string]string{"RunInMemory": "true"})
	if err != nil {
		t.Fatal(err)
	}
	standalone, embedded := apitest.Start(t), apitest.StartWithOptions(t, api.New, server.Options{Config: embeddedConfig})
	wantStatus := func(status int, n *apitest.Node, local net.Addr, host string) {
		t.Helper()
		ctx := t.Context()
		if local != nil {
			ctx = context.WithValue(ctx, http.LocalAddrContextKey, local)
		}
		r, recorder := httptest.NewRequestWithContext(ctx, "GET", "http://"+host+"/databases", http.NoBody), httptest.NewRecorder()
		n.Handler.ServeHTTP(recorder, r)
		if recorder.Code != status {
			t.Errorf("%s via %v: status %d, want %d", host, local, recorder.Code, status)
		}
	}
	loopback, network := &net.TCPAddr{IP: net.IPv6loopback}, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}
	wantStatus(http.StatusOK, standalone, network, "database:8080")
	wantStatus(http.StatusForbidden, standalone, loopback, "database:8080")
	wantStatus(http.StatusForbidden, standalone, network, "page.example")
	wantStatus(http.StatusOK, embedded, network, "app.example")
	wantStatus(http.StatusForbidden, embedded, loopback, "page.example")
	wantStatus(http.StatusOK, embedded, nil, "app.example")
}
