package replication

import (
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// A CallConn carries requests and responses in JSON between two replicas. Like a replication session, it
// is encrypted if the database is. It is not safe for concurrent use.
type CallConn struct{ conn *sealedConn }

// DialCalls connects to a service on another node, whose handler must call ReadOpenRequest and AcceptCalls.
func (s *Set) DialCalls(ctx context.Context, tag, service string) (*CallConn, error) {
	conn, err := s.opts.Dial(ctx, tag, service)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	request := OpenRequest{Database: s.opts.DB.Name(), GroupID: s.opts.DB.GroupID(), Tag: s.opts.Tag, Nonce: s.newNonce()}
	c := &CallConn{conn: s.newSealedConn(conn, clientSide, serverSide, request.Nonce)}
	text, err := json.Marshal(request)
	if err == nil {
		err = conn.Send(openKind, text)
	}
	var nonce string
	if err == nil {
		err = c.Receive(&nonce)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	c.conn.sessionNonces += nonce
	return c, nil
}

// AcceptCalls responds to DialCalls. The caller must close the result.
func (s *Set) AcceptCalls(conn *transport.Conn, request OpenRequest) (*CallConn, error) {
	c := &CallConn{conn: s.newSealedConn(conn, serverSide, clientSide, request.Nonce)}
	nonce := s.newNonce()
	if err := c.Send(nonce); err != nil {
		c.Close()
		return nil, err
	}
	c.conn.sessionNonces += nonce
	return c, nil
}

// Call sends a request and receives its response. If ctx ends first, it closes the connection.
func (c *CallConn) Call(ctx context.Context, request, response any) error {
	defer context.AfterFunc(ctx, func() { _ = c.conn.Close() })()
	return roundTrip(c.conn, ackKind, request, ackKind, response)
}

// Send sends a message.
func (c *CallConn) Send(message any) error { return sendJSON(c.conn, ackKind, message) }

// Receive waits for a message.
func (c *CallConn) Receive(message any) error {
	kind, text, err := c.conn.Receive()
	return decodeResponse(kind, text, err, ackKind, message)
}

// Close closes the connection, and wipes its keys.
func (c *CallConn) Close() {
	_ = c.conn.Close()
	c.conn.wipe()
}
