package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// PeerClosed reports whether the peer has closed conn, by querying the kernel. The request's
// context is canceled in that case too, but later: only after a background goroutine of net/http
// has read from the connection. PeerClosed returns false if conn is not a TCP connection.
func PeerClosed(conn net.Conn) (closed bool) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Control(func(fd uintptr) {
		// The error is ignored: a signal interrupts poll only if there is no event to report, so it
		// is correct that closed stays false.
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		closed = n > 0
	})
	return closed || err != nil
}
