package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// showsQueue says whether queued knows anything of conn.
func showsQueue(conn net.Conn) bool {
	_, isTCP := conn.(*net.TCPConn)
	return isTCP
}

// queued returns how many bytes the system still holds for the other side of conn, which has not confirmed them. ok is false when nobody knows.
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
