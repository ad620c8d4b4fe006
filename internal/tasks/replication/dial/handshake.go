package dial

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net"
	"net/url"
	"slices"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

const (
	// Path is the route that is upgraded to a replication connection.
	Path = "/replication/connect"
	// ResponseHeader carries the Response, both when a node accepts the upgrade and when it refers
	// the caller to other nodes with status 421 (Misdirected Request).
	ResponseHeader = "Rookery-Replication"
)

// Response is the handshake information that a node sends to an authorized caller.
type Response struct {
	DatabaseID string
	NodeTag    string
	URLs       []string     // the nodes that serve this connection, the preferred one first
	Mode       repldef.Mode `json:",omitzero"` // the directions that a hub grants

	// With status 421, Why is the reason why this node does not serve the connection. The field
	// Otherwise is true if the node is willing to serve it as a fallback, in case the first of URLs
	// is unreachable. Both names are part of the wire format.
	Why       string `json:",omitempty"`
	Otherwise bool   `json:",omitempty"`
}

// Header encodes r as the value of ResponseHeader.
func (r Response) Header() string {
	text, _ := json.Marshal(r) // cannot fail for these field types
	return base64.RawURLEncoding.EncodeToString(text)
}

// parseResponse decodes the value of ResponseHeader. ok is false if the value is malformed, has no
// database ID, or has an ID, tag or reason that is too long (see textBytesMax).
//
// It keeps at most LearnedAddressesMax addresses, and drops any that are malformed or have a scheme
// other than the request's, so that a response cannot downgrade the connection.
func parseResponse(header, scheme string) (resp Response, ok bool) {
	text, err := base64.RawURLEncoding.DecodeString(header)
	if err != nil || json.Unmarshal(text, &resp) != nil || resp.DatabaseID == "" ||
		max(len(resp.DatabaseID), len(resp.NodeTag), len(resp.Why)/2) > textBytesMax {
		return Response{}, false
	}
	resp.URLs = slices.DeleteFunc(resp.URLs[:min(len(resp.URLs), LearnedAddressesMax)], func(address string) bool {
		u, err := url.Parse(address)
		return err != nil || len(address) > textBytesMax || u.Scheme != scheme || u.Host == "" || u.User != nil ||
			u.RawQuery != "" || u.Fragment != ""
	})
	return resp, true
}

// Stream adapts a WebSocket to a net.Conn, on either side of the connection. It is closed when ctx
// is canceled.
func Stream(ctx context.Context, socket *websocket.Conn) net.Conn {
	return &stream{Conn: websocket.NetConn(ctx, socket, websocket.MessageBinary), socket: socket}
}

type stream struct {
	net.Conn
	socket *websocket.Conn
}

// Close closes the connection without the WebSocket closing handshake, because the other side may
// be gone.
func (s *stream) Close() error {
	err := s.socket.CloseNow()
	_ = s.Conn.Close() // only stops the timers; the socket is already closed
	return err
}
