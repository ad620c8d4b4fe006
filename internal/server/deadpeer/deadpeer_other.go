//go:build !linux

package deadpeer

import "net"

// Detect always reports false, because it cannot query the kernel on this system. A dead host is
// only noticed when TCP gives up.
func Detect(net.Conn) bool { return false }
