package launch

import (
	"log/slog"
	"net"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
)

// The listener for clients must accept connections to both 127.0.0.1 and ::1, whether the server
// URL is the default or names localhost. The listener for other nodes must do so only if it
// advertises the name localhost, which can resolve to either address.
func TestListen_LocalhostAndDefaultAddressAcceptIPv6(t *testing.T) {
	probe, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skipf("IPv6 is not available: %v", err)
	}
	probe.Close()
	connect := func(l net.Listener, hosts ...string) {
		t.Helper()
		for _, host := range hosts {
			conn, err := net.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(l.Addr().(*net.TCPAddr).Port)))
			if err != nil {
				t.Fatal(err)
			}
			conn.Close()
		}
	}
	for _, address := range []string{DefaultAddress, "http://localhost:8080"} {
		cfg, _, err := config.Parse([]string{ServerURLSetting(address)}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := cfg.ServerURLs[0].String(); got != address {
			t.Fatalf("parsed server URL = %s, want %s", got, address)
		}
		cfg.ServerURLs[0].Port = 0
		listeners, err := listenAll(cfg, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.CloseAll(listeners) })
		connect(listeners[0], "127.0.0.1", "::1")

		peerListener, advertised, err := listenForPeers(cfg, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { peerListener.Close() })
		if host, _, _ := net.SplitHostPort(advertised); host == "localhost" {
			connect(peerListener, "127.0.0.1", "::1")
		}
	}
}
