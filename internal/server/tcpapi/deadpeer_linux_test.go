package tcpapi

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// connectBySocket returns a fake node, and a client whose worker it has accepted over a loopback
// socket.
func connectBySocket(t *testing.T) (*fakeNode, *testClient) {
	t.Helper()
	node := newFakeNode(t)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go node.server.Serve(l)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	c := &testClient{Conn: conn, t: t, in: json.NewDecoder(conn)}
	c.send(headerJSON(versionBase) + "{}")
	c.wantMessages("Ok", "Accepted")
	return node, c
}

// Neither of two clients reads anything. The host of one still acknowledges TCP packets, and the
// host of the other does not. The server, which checks for a dead host every heartbeatInterval,
// must close only the second connection: the first one still works two such intervals later.
func TestSession_DistinguishesDeadHostFromBusyOne(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the kernel")
	}
	busyNode, busyClient := connectBySocket(t)
	// The batch is larger than the socket buffers of both sides, so the server's write blocks while
	// this client is busy and reads nothing.
	busyNode.batches <- &subscription.Batch{Items: []subscription.Item{{Data: []byte(`"` + strings.Repeat("x", 32<<20) + `"`)}}}

	deadNode, deadClient := connectBySocket(t)
	raw, err := deadClient.Conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	// the test's own socket drops all incoming packets, and so acknowledges none
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	if controlErr := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	}); controlErr != nil || err != nil {
		t.Skip("no socket filters:", controlErr, err)
	}
	start := time.Now()
	for tick := time.Tick(10 * time.Millisecond); !deadNode.closed.Load(); <-tick {
		if time.Since(start) > testWriteTimeout/2 {
			t.Fatal("the dead host was not detected within half the write timeout")
		}
	}
	t.Log("dead host detected after", time.Since(start))

	<-time.After(2 * heartbeatInterval)
	busyClient.wantMessages(`"Data"`, "EndOfBatch")
	busyClient.ack()
	busyClient.wantMessages("Confirm")
}
