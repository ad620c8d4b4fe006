package dial

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net"
	"net/url"
	"slices"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
)

const (
	// Path is the route that becomes a connection.
	Path = "/replication/connect"
	// AnswerHeader has the Answer, in the response that upgrades and in the one with the status 421.
	AnswerHeader = "Rookery-Replication"
)

// Answer is what a node tells a caller that may connect.
type Answer struct {
	DatabaseID string
	NodeTag    string
	URLs       []string        // of the nodes that serve this connection, the preferred one first
	Mode       definition.Mode `json:",omitzero"` // that a hub grants

	// Why says, with the status 421, why this node does not serve. Otherwise says that it will if the first of URLs cannot be reached.
	Why       string `json:",omitempty"`
	Otherwise bool   `json:",omitempty"`
}

// Header returns a as the value of AnswerHeader.
func (a Answer) Header() string {
	text, _ := json.Marshal(a) // it has only texts
	return base64.RawURLEncoding.EncodeToString(text)
}

// parseAnswer keeps only the addresses that are as safe as the one that was asked.
func parseAnswer(header, scheme string) (a Answer, ok bool) {
	text, err := base64.RawURLEncoding.DecodeString(header)
	if err != nil || json.Unmarshal(text, &a) != nil || a.DatabaseID == "" || max(len(a.DatabaseID), len(a.NodeTag), len(a.Why)/2) > textBytesMax {
		return Answer{}, false
	}
	a.URLs = slices.DeleteFunc(a.URLs[:min(len(a.URLs), LearnedMax)], func(address string) bool {
		u, err := url.Parse(address)
		return err != nil || len(address) > textBytesMax || u.Scheme != scheme || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != ""
	})
	return a, true
}

// Stream returns the bytes of a WebSocket's messages as a connection, for either side. It ends with ctx.
func Stream(ctx context.Context, socket *websocket.Conn) net.Conn {
	return &stream{Conn: websocket.NetConn(ctx, socket, websocket.MessageBinary), socket: socket}
}

type stream struct {
	net.Conn
	socket *websocket.Conn
}

// Close does not wait for the other side to agree, as a WebSocket would: that may be gone.
func (s *stream) Close() error {
	err := s.socket.CloseNow()
	_ = s.Conn.Close() // it stops the timers, and finds the socket closed
	return err
}
