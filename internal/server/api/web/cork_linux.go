package web

import (
	"net"

	"golang.org/x/sys/unix"
)

// cork sets or clears TCP_CORK, which makes the kernel hold back data that does not fill a packet.
// Without it, net/http sends the first 4 KiB of a response separately, and each packet wakes up the
// client.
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
		// Corking is only an optimization, so errors are ignored.
		_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_CORK, value) })
	}
}
