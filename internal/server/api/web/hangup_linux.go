package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// PeerClosed reports whether the peer has closed conn, by querying the kernel. The request's
// context reports this only after another goroutine has run.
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
		// The error is ignored: poll can be interrupted only if there is no event.
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		closed = n > 0
	})
	return closed || err != nil
}
