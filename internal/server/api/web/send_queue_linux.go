package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// canInspectSendQueue reports whether sendQueueBytes works for conn.
func canInspectSendQueue(conn net.Conn) bool {
	_, isTCP := conn.(*net.TCPConn)
	return isTCP
}

// sendQueueBytes returns the number of bytes in the kernel's send queue for conn that the peer has
// not acknowledged. ok is false if the number is unavailable.
func sendQueueBytes(conn net.Conn) (n int, ok bool) {
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		return 0, false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, false
	}
	err = raw.Control(func(fd uintptr) {
		var ioctlErr error
		n, ioctlErr = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
		ok = ioctlErr == nil
	})
	return n, ok && err == nil
}
