//go:build !linux

package api

import "net"

// cork does nothing here: each write is sent at once.
func cork(net.Conn, bool) {}
