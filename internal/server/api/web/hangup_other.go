//go:build !linux

package web

import "net"

// PeerClosed always returns false on this platform.
func PeerClosed(net.Conn) bool { return false }
