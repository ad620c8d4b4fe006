//go:build nettools && linux

package nettools

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/thirdparty"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func countSockets(t *testing.T, pid int) int {
	t.Helper()
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	must(t, err)
	sockets := 0
	for _, file := range files {
		target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", pid, file.Name())) // it may be closed by now
		if strings.HasPrefix(target, "socket:") {
			sockets++
		}
	}
	return sockets
}

func awaitSocketsAtMost(t *testing.T, pid, want int) {
	t.Helper()
	thirdparty.Await(t, "the sockets are closed", func() error {
		if got := countSockets(t, pid); got > want {
			return fmt.Errorf("%d sockets are open, want %d", got, want)
		}
		return nil
	})
}

func residentBytes(t *testing.T, pid int) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	must(t, err)
	var total, resident int
	_, err = fmt.Sscan(string(text), &total, &resident)
	must(t, err)
	return resident * os.Getpagesize()
}

func roundTrip(conn net.Conn) error {
	want := rand.Text()
	if _, err := io.WriteString(conn, want); err != nil {
		return err
	}
	got := make([]byte, len(want))
	if _, err := io.ReadFull(conn, got); err != nil || string(got) == want {
		return err
	}
	return fmt.Errorf("got %q, want %q", got, want)
}

// openConns opens n connections, and makes a round trip on each.
func openConns(t *testing.T, address string, n int) []net.Conn {
	t.Helper()
	conns := make([]net.Conn, n)
	for i := range conns {
		conn, err := net.Dial("tcp", address)
		must(t, err)
		t.Cleanup(func() { conn.Close() })
		// A reset leaves no port in TIME_WAIT, which later tests would lack.
		must(t, conn.(*net.TCPConn).SetLinger(0))
		must(t, conn.SetDeadline(time.Now().Add(5*time.Minute)))
		must(t, roundTrip(conn))
		conns[i] = conn
	}
	return conns
}

// holdConns opens 10,000 connections, or as many as the limit on open files allows, and checks the
// memory that they cost p. The process needs the given number of sockets for each.
func holdConns(t *testing.T, p *Process, address string, sockets int) []net.Conn {
	t.Helper()
	const spareFiles, socketBytesMax = 20, 16 << 10
	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	n := int(min(10_000, (limit.Max-spareFiles)/uint64(sockets)))
	before := residentBytes(t, p.PID)
	conns := openConns(t, address, n)
	each := (residentBytes(t, p.PID) - before) / n
	t.Logf("%d idle connections take %d bytes each; the limit on open files is %d", n, each, limit.Max)
	if each > sockets*socketBytesMax {
		t.Errorf("want at most %d bytes each", sockets*socketBytesMax)
	}
	return conns
}

func TestEcho_HoldsManyIdleConnections(t *testing.T) {
	echo := Start(t, "echo")
	address := echo.NextAddress()
	sockets := countSockets(t, echo.PID)
	for _, conn := range holdConns(t, echo, address, 1) {
		must(t, roundTrip(conn))
		conn.Close()
	}
	awaitSocketsAtMost(t, echo.PID, sockets)
}

func TestProxy_HoldsManyConnectionsAndSkipsKilledBackend(t *testing.T) {
	first, second := Start(t, "echo"), Start(t, "echo")
	proxy := Start(t, "proxy", first.NextAddress(), second.NextAddress())
	address := proxy.NextAddress()
	sockets := countSockets(t, proxy.PID)
	conns := holdConns(t, proxy, address, 2)
	second.Kill()
	for i, conn := range conns {
		if err := roundTrip(conn); (err == nil) != (i%2 == 0) {
			t.Fatalf("connection %d: %v, want exactly the odd connections to fail", i, err)
		}
		conn.Close()
	}
	awaitSocketsAtMost(t, proxy.PID, sockets)
	openConns(t, address, 100)
}
