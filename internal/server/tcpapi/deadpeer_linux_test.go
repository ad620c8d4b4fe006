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
func connectBySocket(t *testing.T) (*fakeNode, *client) {
	t.Helper()
	s := newFakeNode(t)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go s.server.Serve(l)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	c := &client{Conn: conn, t: t, in: json.NewDecoder(conn)}
	c.send(headerOf(versionBase) + "{}")
	c.want("Ok", "Accepted")
	return s, c
}

func TestSession_DistinguishesDeadHostFromBusyOne(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the kernel")
	}
	busy, reading := connectBySocket(t)
	// larger than the socket buffers of both sides
	busy.batches <- &subscription.Batch{Items: []subscription.Item{{Data: []byte(`"` + strings.Repeat("x", 32<<20) + `"`)}}}

	vanished, c := connectBySocket(t)
	raw, err := c.Conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	// the test's own socket drops all incoming packets, and so acknowledges none
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	if failed := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	}); failed != nil || err != nil {
		t.Skip("no socket filters:", failed, err)
	}
	start := time.Now()
	for tick := time.Tick(10 * time.Millisecond); !vanished.closed.Load(); <-tick {
		if time.Since(start) > testWriteTimeout/2 {
			t.Fatal("the dead host was not detected within half the write timeout")
		}
	}
	t.Log("dead host detected after", time.Since(start))

	<-time.After(2 * heartbeatInterval)
	reading.want(`"Data"`, "EndOfBatch")
	reading.ack()
	reading.want("Confirm")
}
