package transport

import (
	"net"
	"slices"
)

// Guard checks the credentials that came with a connection, such as a TLS certificate. Its errors are told to the other side.
type Guard interface {
	// Verify refuses a connection whose credentials are not those of any node of the cluster. Nothing is sent on a connection before it has passed.
	Verify(conn net.Conn) error
	// Identify refuses a connection whose credentials are not those of the node that has greeted.
	Identify(conn net.Conn, who Identity) error
	// CheckRevoked refuses a connection whose credentials are those of a node that was removed.
	CheckRevoked(conn net.Conn) error
}

// verify tells a node that was dialed why it gets no greeting, so that both logs have the reason.
func (e *Endpoint) verify(conn net.Conn) *RefusedError {
	if e.o.Guard == nil {
		return nil
	}
	refused := refusalOf(e.o.Guard.Verify(conn))
	if refused != nil {
		_ = writeHello(conn, greeting{Refused: refused.Reason}) // the reason counts more than that it was not told
	}
	return refused
}

func (e *Endpoint) identify(conn net.Conn, who Identity) *RefusedError {
	if e.o.Guard == nil {
		return nil
	}
	return refusalOf(e.o.Guard.Identify(conn, who))
}

func (e *Endpoint) checkRevoked(conn net.Conn) *RefusedError {
	if e.o.Guard == nil {
		return nil
	}
	return refusalOf(e.o.Guard.CheckRevoked(conn))
}

// Recheck ends the connections whose credentials are no longer accepted, and the lanes that this node has opened before it left its cluster and joined again: the other
// side would count what comes over them for the node that it was.
func (e *Endpoint) Recheck() {
	self := e.o.Self().RaftID
	e.mu.Lock()
	conns := slices.Clone(e.conns)
	e.mu.Unlock()
	for _, c := range conns {
		if c.postsAs != 0 && c.postsAs != self || e.o.Guard != nil && (e.identify(c.conn.Conn, c.Peer) != nil || e.checkRevoked(c.conn.Conn) != nil) {
			_ = c.Close() // the next greeting tells why
		}
	}
}
