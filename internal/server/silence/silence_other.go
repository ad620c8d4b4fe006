//go:build !linux

package silence

import "net"

// Is cannot ask the kernel on this system: a vanished host is noticed when TCP gives up.
func Is(net.Conn) bool { return false }
