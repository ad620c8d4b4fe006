//go:build !linux

package web

import "net"

// cork does nothing here: each write is sent at once.
func cork(net.Conn, bool) {}
