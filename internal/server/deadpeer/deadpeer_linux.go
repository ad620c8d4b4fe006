package deadpeer

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// Detect reports whether the peer's host has acknowledged nothing for Timeout, despite
// retransmissions.
//
// TCP_USER_TIMEOUT is not an alternative: it would also close a connection whose peer process
// merely stops reading for a few seconds, as a busy Node.js process does.
func Detect(socket net.Conn) (dead bool) {
	tcp, ok := socket.(*net.TCPConn)
	if !ok {
		return false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // fails only for a closed socket
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		// info.Probes counts unanswered probes. It must exceed 1, because a single zero-window
		// probe, which TCP sends while the peer's receive buffer is full, may be in flight to a
		// healthy peer.
		dead = err == nil && (info.Retransmits > 0 || info.Probes > 1) && time.Duration(info.Last_ack_recv)*time.Millisecond >= Timeout
	})
	return dead
}
