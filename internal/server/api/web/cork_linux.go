package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// cork has the system keep what does not fill a packet, until it is called with false. net/http sends the first 4 KiB of a response by themselves, and each packet wakes the client.
func cork(conn net.Conn, on bool) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	value := 0
	if on {
		value = 1
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_CORK, value) }) // without it the same bytes arrive
	}
}
