package web

import (
	"context"
	"errors"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FeedTiming holds the intervals and the timeout of a Feed.
type FeedTiming struct {
	BatchInterval time.Duration // time between two messages with events
	PingInterval  time.Duration // time between two pings
	WriteTimeout  time.Duration // a client that takes longer to read or to answer a ping is dropped
}

// DefaultFeedTiming delivers events within half a second. Batching them keeps the number of
// messages low.
var DefaultFeedTiming = FeedTiming{BatchInterval: 500 * time.Millisecond, PingInterval: 5 * time.Second, WriteTimeout: 5 * time.Second}

// Values of Feed.CloseReason.
const (
	DatabaseClosing = "the database is being closed"
	ServerClosing   = "the server is being closed"
)

// SendFunc sends one text message to the client of a feed. The caller may reuse text after it
// returns.
type SendFunc func(text []byte) error

// Feed describes a WebSocket on which the server pushes events to a client. (It is not the change
// feed of a database.) Each of its functions sends any number of messages. An error from one of
// them ends the feed; if it is a *CloseError, the client receives its status and reason.
//
// The source of the events never waits for a feed: the feed polls the source, or the source signals
// Ready without blocking. A slow client therefore delays nothing else.
type Feed struct {
	// Poll sends the new events. It is called when the feed starts, whenever Ready signals, and a
	// last time when Done is closed.
	Poll        func(SendFunc) error
	Ready       <-chan struct{}      // signals that there are new events; may be nil
	Tick        func(SendFunc) error // called every BatchInterval; nil means Poll
	KeepAlive   func(SendFunc) error // called before every ping; may be nil
	Done        <-chan struct{}      // closing it ends the feed; may be nil
	CloseReason string               // sent to the client when Done is closed
}

// Run sends messages until the client disconnects or is too slow, or the feed ends.
func (f *Feed) Run(ctx context.Context, conn *websocket.Conn, timing FeedTiming) {
	err := f.loop(ctx, conn, timing)
	if closeErr, ok := errors.AsType[*CloseError](err); ok {
		closeSocket(conn, closeErr.Status, closeErr.Reason)
	}
}

func (f *Feed) loop(ctx context.Context, conn *websocket.Conn, timing FeedTiming) error {
	ticks, pings := time.NewTicker(timing.BatchInterval), time.NewTicker(timing.PingInterval)
	defer ticks.Stop()
	defer pings.Stop()
	tick := f.Tick
	if tick == nil {
		tick = f.Poll
	}
	send := func(text []byte) error { return WriteMessage(ctx, conn, text, timing) }
	err := f.Poll(send)
	for err == nil {
		select {
		case <-f.Ready:
			err = f.Poll(send)
		case <-ticks.C:
			err = tick(send)
		case <-pings.C:
			if f.KeepAlive != nil {
				err = f.KeepAlive(send)
			}
			if err == nil {
				err = ping(ctx, conn, timing)
			}
		case <-f.Done:
			if err = f.Poll(send); err == nil {
				err = &CloseError{Status: websocket.StatusGoingAway, Reason: f.CloseReason}
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// ServeFeed upgrades r to a WebSocket and runs f on it. The client must not send messages.
func (env *Env) ServeFeed(r *Request, f *Feed) error {
	defer env.feeds.Add(-1)
	if env.feeds.Add(1) > SocketsMax {
		return fault.Errorf(fault.Unavailable, "%d WebSockets are open for monitoring, which is the limit", SocketsMax)
	}
	return env.ServeWebSocket(r, waitForDisconnect, func(ctx context.Context, conn *websocket.Conn) { f.Run(ctx, conn, env.FeedTiming) })
}

// ping checks that the client is still responding.
func ping(ctx context.Context, conn *websocket.Conn, timing FeedTiming) error {
	ctx, cancel := context.WithTimeout(ctx, timing.WriteTimeout)
	defer cancel()
	return conn.Ping(ctx)
}

// WriteMessage sends one message, even if ctx ends meanwhile. An aborted write would close the
// connection before the client learns the reason.
func WriteMessage(ctx context.Context, conn *websocket.Conn, text []byte, timing FeedTiming) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timing.WriteTimeout)
	defer cancel()
	return conn.Write(ctx, websocket.MessageText, text)
}
