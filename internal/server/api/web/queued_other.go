//go:build !linux

package web

import "net"

func showsQueue(net.Conn) bool { return false }

// queued would return how many bytes the system still holds for the other side of conn: here nobody knows.
func queued(net.Conn) (n int, ok bool) { return 0, false }
