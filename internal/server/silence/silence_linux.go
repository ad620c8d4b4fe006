package silence

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// Is tells whether the host at the other end has not answered for Max, although packets were sent again.
//
// TCP_USER_TIMEOUT would also end a connection whose process only reads nothing for some seconds, as a busy one of Node.js does.
func Is(socket net.Conn) (silent bool) {
	tcp, ok := socket.(*net.TCPConn)
	if !ok {
		return false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // it only fails for a closed socket
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		// One probe of a full window may be on its way.
		silent = err == nil && (info.Retransmits > 0 || info.Probes > 1) && time.Duration(info.Last_ack_recv)*time.Millisecond >= Max
	})
	return silent
}
