package node_test

import (
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
)

// fakeAddrListener is an in-memory listener that reports a TCP address.
type fakeAddrListener struct {
	*node.Pipe
	addr string
}

func (l fakeAddrListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.addr))
}

// exposureWarnings is a log writer that sends one element for each warning about an unauthenticated
// address.
type exposureWarnings chan struct{}

func (w exposureWarnings) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "full access without authentication") {
		w <- struct{}{}
	}
	return len(line), nil
}

// Each case gives the settings, the addresses that the listeners report, the number of warnings
// expected at startup and again an hour later, and a part of the expected startup error. The last
// case is a secured node, which warns even about an unauthenticated loopback address.
func TestStart_ChecksExposureOfBoundAddresses(t *testing.T) {
	check := func(settings string, bound []string, warningsPerHour int, wantErr string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			cfg, _, err := config.Parse(strings.Fields("--RunInMemory --Cluster.ElectionTimeoutInMs=600000 --DataDir="+t.TempDir()+" "+settings), nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			warnings := make(exposureWarnings, 100)
			o := node.Options{Config: cfg, Logger: slog.New(slog.NewTextHandler(warnings, nil))}
			for _, addr := range bound {
				o.Listeners = append(o.Listeners, fakeAddrListener{node.NewPipe(), addr})
			}
			n, err := node.Start(o)
			if err != nil || wantErr != "" {
				if err == nil || wantErr == "" || !strings.Contains(err.Error(), wantErr) {
					t.Fatalf("%v: got %v, want %q", bound, err, wantErr)
				}
				return
			}
			atStart := len(warnings)
			if warningsPerHour > 0 {
				<-time.After(61 * time.Minute)
			}
			if err := n.Kill(); err != nil || atStart != warningsPerHour || len(warnings) != 2*warningsPerHour {
				t.Errorf("%v: %d warnings at the start and %d after an hour, want %d and %d: %v", bound, atStart, len(warnings), warningsPerHour, 2*warningsPerHour, err)
			}
		})
	}
	const allow = " --Security.UnsecuredAccessAllowed="
	check("--ServerUrl=http://localhost"+allow+"PublicNetwork", []string{"[::ffff:127.0.0.1]:80"}, 0, "")
	check("--ServerUrl=http://intranet"+allow+"PrivateNetwork", []string{"10.0.0.1:80"}, 1, "")
	// The name localhost resolves to a public address here, so Start must refuse it.
	check("--ServerUrl=http://localhost", []string{"203.0.113.9:80"}, 0, "UnsecuredAccessAllowed=PublicNetwork")
	if !testing.Short() {
		check("--ServerUrl=https://0.0.0.0;http://localhost"+allow+"Local", []string{"[::]:443", "127.0.0.1:80"}, 1, "")
	}
}
