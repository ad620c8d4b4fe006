//go:build !linux

package web

import "net"

func canInspectSendQueue(net.Conn) bool { return false }

// sendQueueBytes always returns false, because the kernel's send queue cannot be inspected on this
// platform.
func sendQueueBytes(net.Conn) (n int, ok bool) { return 0, false }
