//go:build !linux

package api

import "net"

// hungUp cannot ask the kernel on this system: only the context of the request tells that a client has gone.
func hungUp(net.Conn) bool { return false }
