package noderpc

import (
	"context"
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// StatusTimeout is how long a caller waits for another node to report the status of its tasks.
const StatusTimeout = 2 * time.Second

// messageKind is the transport's message kind of both the request and the response.
const messageKind = 1

// Dialer opens connections to the services of other nodes. *cluster.Cluster implements it.
type Dialer interface {
	Dial(ctx context.Context, tag, service string) (*transport.Conn, error)
}

// Endpoint identifies a service on one node.
type Endpoint struct {
	Tag     string // the tag of the node
	Service string
}

// Call sends request to another node, and decodes the response into response. A nil request is
// sent as an empty message. Call returns early with an error when ctx ends.
func Call(ctx context.Context, dialer Dialer, to Endpoint, request, response any) error {
	var body []byte
	if request != nil {
		var err error
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	conn, err := dialer.Dial(ctx, to.Tag, to.Service)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	if err := conn.Send(messageKind, body); err != nil {
		return err
	}
	_, body, err = conn.Receive()
	if err != nil {
		return err
	}
	return json.Unmarshal(body, response)
}

// Serve reads one request from conn, and sends the response that handle returns. For an empty
// message, handle receives the zero Request. Serve sends nothing if the request cannot be decoded
// or handle returns false. The caller closes conn.
func Serve[Request, Response any](conn *transport.Conn, handle func(Request) (Response, bool)) {
	var request Request
	_, body, err := conn.Receive()
	if err != nil || len(body) > 0 && json.Unmarshal(body, &request) != nil {
		return
	}
	response, ok := handle(request)
	if !ok {
		return
	}
	body, err = json.Marshal(response)
	if err == nil && conn.Send(messageKind, body) == nil {
		_, _, _ = conn.Receive() // Wait for the client, which closes the connection when it has read the response.
	}
}
