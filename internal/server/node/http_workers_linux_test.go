package node_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// A filter on a worker's own socket drops all incoming packets, which simulates a host that has
// lost power. The server must notice this within a minute, and deliver the unacknowledged batch to
// a standby worker.
func TestStream_DetectsDeadPeer(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for kernel timers in real time")
	}
	n := nodetest.Start(t, t.TempDir())
	standby := newSecuredShopClient(t, n, &http.Transport{TLSClientConfig: n.TLS(n.Admin)})
	standby.createSubscription(1, "")
	standby.putOrder("a", "")
	var conn *net.TCPConn
	deadWorker := newSecuredShopClient(t, n,
		&http.Transport{TLSClientConfig: n.TLS(n.Admin), DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			conn, _ = c.(*net.TCPConn)
			return c, err
		}})
	deadWorker.openStream("&ack=explicit").wantBatch(`"@id":"a"`)
	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var filterErr error
	err = raw.Control(func(fd uintptr) {
		filterErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}})
	})
	if err := errors.Join(err, filterErr); err != nil {
		t.Skipf("this kernel does not support socket filters: %v", err)
	}
	start := time.Now()
	standby.http.Timeout = time.Minute // TCP alone would take 15 minutes to notice
	standby.openStream("&strategy=WaitForFree").wantBatch(`"@id":"a"`)
	t.Logf("the standby worker received the batch after %v", time.Since(start))
}
