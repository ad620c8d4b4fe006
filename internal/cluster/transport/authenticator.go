package transport

import (
	"net"
	"slices"
)

// Authenticator checks the credentials of a connection, such as a TLS certificate. Its errors are
// sent to the other side.
type Authenticator interface {
	// Verify returns an error unless the credentials belong to some node of the cluster. The
	// dialing side calls it before the handshake, so that it reveals nothing about itself to a
	// stranger: if Verify fails, only the error is sent.
	Verify(conn net.Conn) error
	// Identify returns an error unless the credentials belong to the particular node with the given
	// Identity. Both sides call it with the identity that the other side has presented in the
	// handshake.
	Identify(conn net.Conn, peer Identity) error
	// CheckRevoked returns an error if the credentials belong to a node that was removed.
	CheckRevoked(conn net.Conn) error
}

// verify checks the credentials of a node that this one has dialed. On failure, it sends the reason
// in place of the handshake request, so that both nodes log it.
func (e *Endpoint) verify(conn net.Conn) *RefusedError {
	if e.options.Authenticator == nil {
		return nil
	}
	refused := asRefusal(e.options.Authenticator.Verify(conn))
	if refused != nil {
		// best effort: the refusal matters more than a failure to send it
		_ = writeHandshake(conn, handshakeRequest{Refused: refused.Reason})
	}
	return refused
}

func (e *Endpoint) checkIdentity(conn net.Conn, peer Identity) *RefusedError {
	if e.options.Authenticator == nil {
		return nil
	}
	return asRefusal(e.options.Authenticator.Identify(conn, peer))
}

func (e *Endpoint) checkRevoked(conn net.Conn) *RefusedError {
	if e.options.Authenticator == nil {
		return nil
	}
	return asRefusal(e.options.Authenticator.CheckRevoked(conn))
}

// CloseStaleConns closes the connections whose credentials are no longer accepted. It also closes
// the lanes that this node opened under a previous Raft ID, before it left its cluster and
// rejoined, because the peer would attribute their messages to the old ID.
func (e *Endpoint) CloseStaleConns() {
	self := e.options.Self().RaftID
	e.mu.Lock()
	conns := slices.Clone(e.conns)
	e.mu.Unlock()
	for _, c := range conns {
		if c.laneRaftID != 0 && c.laneRaftID != self ||
			e.options.Authenticator != nil && (e.checkIdentity(c.conn.Conn, c.Peer) != nil || e.checkRevoked(c.conn.Conn) != nil) {
			_ = c.Close() // the next handshake reports the reason
		}
	}
}
