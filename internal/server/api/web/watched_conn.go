package web

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
)

// closeFrameTimeMax limits how long a WebSocket stays open to tell its client why it has lost its permission.
const closeFrameTimeMax = 250 * time.Millisecond

// statusUnauthorized is the close code that IANA has registered for missing credentials. The Go client gives up after
// StatusPolicyViolation, but after this code it reconnects, with a new token if its token has expired.
const statusUnauthorized websocket.StatusCode = 3000

// A WatchedConn is the connection of a request that ends when its caller loses permission.
type WatchedConn struct {
	Conn net.Conn
	// Reason is the result of the last check of the permission. Only the caller of Close may use it.
	Reason error

	socket atomic.Pointer[websocket.Conn] // set if the request has become a WebSocket
}

// Close closes the connection without blocking. A WebSocket first gets the reason.
func (c *WatchedConn) Close() error {
	socket := c.socket.Swap(nil)
	if socket == nil {
		return c.Conn.Close()
	}
	go closeSocket(socket, statusUnauthorized, c.Reason.Error())
	time.AfterFunc(closeFrameTimeMax, func() { _ = c.Conn.Close() })
	return nil
}
