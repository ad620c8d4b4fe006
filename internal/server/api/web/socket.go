package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// bearerProtocol is the subprotocol that announces a token; see BearerToken.
const bearerProtocol = "rookery.bearer"

// ServeWebSocket upgrades r to a WebSocket, and calls the function write while the function read
// runs in a second goroutine. When read returns, the context of both functions is canceled, and
// write must return too. The result of read is the connection's error if the client has
// disconnected, or a *CloseError to send to the client.
//
// The handler returns the result of ServeWebSocket. An error before the upgrade gets the usual
// error response; after the upgrade, the connection is closed.
func (env *Env) ServeWebSocket(
	r *Request, read func(context.Context, *websocket.Conn) error, write func(context.Context, *websocket.Conn),
) error {
	if err := CheckSocketRequest(r); err != nil && (!IsError[*OriginError](err) || !env.IsFromAllowedOrigin(r)) {
		return err
	}
	select {
	case env.sockets <- struct{}{}:
		defer func() { <-env.sockets }()
	default:
		return fault.Errorf(fault.Unavailable, "%d WebSockets are open, which is the limit (Http.MaxWebSockets)", cap(env.sockets))
	}
	r.Writer.Header()["Raven-Server-Version"] = serverVersion
	r.Hijacked = true // From here on, websocket.Accept writes the response, also if it rejects the handshake.
	conn, err := websocket.Accept(r.Writer, r.HTTP, &websocket.AcceptOptions{
		CompressionMode:    websocket.CompressionDisabled,
		Subprotocols:       []string{bearerProtocol},
		InsecureSkipVerify: true, // The origin was checked above.
	})
	if err != nil {
		return nil
	}
	if r.Watched != nil {
		r.Watched.socket.Store(conn)
	}
	ctx, cancel := context.WithCancelCause(r.HTTP.Context())
	var reader sync.WaitGroup
	reader.Go(func() { cancel(read(ctx, conn)) })
	defer reader.Wait()
	defer func() { _ = conn.CloseNow() }()
	write(ctx, conn)
	if closeErr, ok := errors.AsType[*CloseError](context.Cause(ctx)); ok {
		closeSocket(conn, closeErr.Status, closeErr.Reason)
	}
	return nil
}

// CloseError holds the status and the reason with which to close a WebSocket.
type CloseError struct {
	Status websocket.StatusCode
	Reason string
}

func (e *CloseError) Error() string { return e.Reason }

// closeSocket closes conn with a status and a reason. It truncates the reason to the 123 bytes that
// fit in a close frame.
func closeSocket(conn *websocket.Conn, status websocket.StatusCode, reason string) {
	const reasonBytesMax = 123
	if len(reason) > reasonBytesMax {
		reason = strings.ToValidUTF8(reason[:reasonBytesMax], "")
	}
	_ = conn.Close(status, reason) // the error does not matter if the client has already disconnected
}

// waitForDisconnect reads from conn until the client disconnects, and returns the reason. The read
// is also needed because the WebSocket library processes pings and pongs only while a read is in
// progress. waitForDisconnect is for WebSockets on which only the server sends, so a message from
// the client results in a *CloseError.
func waitForDisconnect(ctx context.Context, conn *websocket.Conn) error {
	_, _, err := conn.Read(ctx) // uses little memory: the library limits a message to 32 KiB by default
	if err == nil {
		return &CloseError{Status: websocket.StatusPolicyViolation, Reason: "clients must not send messages on this route"}
	}
	return err
}

// CheckSocketRequest rejects a request that cannot or must not become a WebSocket. Browsers send
// cookies and certificates with a WebSocket that any page opens, without a preflight request, so
// other origins are rejected.
func CheckSocketRequest(r *Request) error {
	if r.Writer == nil {
		return &UnsupportedError{What: r.Path + " inside multi_get", Hint: "open a separate WebSocket"}
	}
	if upgrade := FirstValue(r.Header["Upgrade"]); !strings.EqualFold(upgrade, "websocket") || r.Method != http.MethodGet {
		return &InvalidError{What: "header Upgrade", Value: upgrade, Want: "websocket: this route is a WebSocket"}
	}
	origin := FirstValue(r.Header["Origin"])
	if origin == "" {
		return nil // not a browser
	}
	if u, err := url.Parse(origin); err != nil || !strings.EqualFold(u.Host, r.HTTP.Host) {
		return &OriginError{What: "open a WebSocket of", Origin: origin, Host: r.HTTP.Host}
	}
	return nil
}

// OriginError reports a request from a page of another origin. OriginError.What names the refused
// action, as a verb phrase that Host completes, such as "sign in to".
type OriginError struct{ What, Origin, Host string }

func (e *OriginError) Kind() fault.Kind { return fault.Forbidden }

func (e *OriginError) Error() string {
	return fmt.Sprintf("a page of %q may not %s %q", e.Origin, e.What, e.Host)
}
