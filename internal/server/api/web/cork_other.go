//go:build !linux

package web

import "net"

// cork does nothing on this platform; each write is sent immediately.
func cork(net.Conn, bool) {}
