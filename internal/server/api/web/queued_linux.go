package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// canInspectSendQueue reports whether sendQueueBytes works for conn.
func showsQueue(conn net.Conn) bool {
	_, isTCP := conn.(*net.TCPConn)
	return isTCP
}

// sendQueueBytes returns the number of bytes in the kernel's send queue for conn that the peer has
// not acknowledged. ok is false if the number is unavailable.
func queued(conn net.Conn) (n int, ok bool) {
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		return 0, false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, false
	}
	err = raw.Control(func(fd uintptr) {
		var failed error
		n, failed = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
		ok = failed == nil
	})
	return n, ok && err == nil
}
