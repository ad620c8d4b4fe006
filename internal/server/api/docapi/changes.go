package docapi

import (
	"context"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// getChanges serves the changes WebSocket, on which a client subscribes to changes and receives
// notifications. Unlike the database's change feed, it reports only the changes that happen while
// the client is connected.
func (h *handler) getChanges(r *web.Request) error {
	socket := changesSocket{
		handler: h,
		db:      r.DB, operations: h.server.Operations(), timing: h.env.FeedTiming, subscription: changes.NewSubscription(),
		message: web.Request{Response: &web.Response{}, HTTP: r.HTTP, Caller: r.Caller},
	}
	if h.server.Config().WebSocketsMax > web.SocketsMax {
		account := r.Memory().OpenSibling(memory.Delivery)
		defer account.Close()
		socket.subscription.UseAccount(account)
		socket.sharedBuffers = h.changesBuffers
	}
	return h.env.ServeWebSocket(r, socket.listen, socket.run)
}

// changesSocket is the WebSocket connection of one client that watches a database. Its field
// subscription records what the client watches, and queues the notifications for it; it is
// unrelated to subscription tasks. The goroutine that causes a change adds the notification to that
// queue, and run sends it.
type changesSocket struct {
	handler      *handler
	db           *database.DB
	operations   *operation.Registry
	timing       web.FeedTiming
	subscription *changes.Subscription
	pending      []changes.Change // buffer for the changes taken from subscription; reused
	// message is reused for every outgoing message, whose text is built in its response buffer. It
	// is a web.Request because rendering an operation needs the headers and the caller, which are
	// copied from the client's request.
	message web.Request
	// sharedBuffers is set if there are too many watchers for each to keep a buffer for large messages.
	sharedBuffers chan []byte
}

// newChangesBuffers returns the free list for changesSocket.sharedBuffers. Its buffers grow when they
// are used.
func newChangesBuffers() chan []byte {
	buffers := make(chan []byte, changesSharedBuffers)
	for range cap(buffers) {
		buffers <- nil
	}
	return buffers
}

// capabilitiesMessage is the first message on the socket. Clients use the features that it lists.
// They wait for it before they enable aggressive caching, in which they serve cached responses
// without contacting the server until a notification invalidates the cache.
const capabilitiesMessage = `[{"TopologyChange":true,"AggressiveCachingChange":true}]`

// run sends notifications until the client disconnects or falls too far behind, or the database
// closes.
//
// The confirmation of a watch command is queued like a notification, and run starts sending only
// after it has registered the subscription with the database. The client therefore misses no change
// after a confirmation.
func (f *changesSocket) run(ctx context.Context, conn *websocket.Conn) {
	if web.WriteMessage(ctx, conn, []byte(capabilitiesMessage), f.timing) != nil {
		return // the client has disconnected
	}
	f.db.Changes().Join(f.subscription)
	defer f.db.Changes().Leave(f.subscription)
	leave := f.operations.Subscribe(f.db.Name(), f.subscription)
	defer leave()
	feed := web.Feed{
		Poll: f.sendPending, Ready: f.subscription.Ready(), Tick: f.sendProgress, Done: f.db.Closing(), CloseReason: web.DatabaseClosing,
	}
	feed.Run(ctx, conn, f.timing)
}

// sendPending sends all queued changes. If the client was too slow and changes were lost, it
// returns an error that closes the socket with that reason.
func (f *changesSocket) sendPending(send web.SendFunc) error {
	for {
		list, err := f.subscription.Take(f.pending)
		if err != nil {
			return &web.CloseError{Status: websocket.StatusTryAgainLater, Reason: err.Error()}
		}
		f.pending = list
		if len(list) == 0 {
			return nil
		}
		if err := f.sendChanges(send, list); err != nil {
			return err
		}
	}
}

// sendChanges sends list in one or more messages. Large messages take less processor time, so a
// watcher without a large buffer of its own borrows one, if one is free.
func (f *changesSocket) sendChanges(send web.SendFunc, list []changes.Change) error {
	messageBytes := changesMessageBytes
	if f.sharedBuffers != nil {
		select {
		case shared := <-f.sharedBuffers:
			own := f.message.Buf
			f.message.Buf = shared
			defer func() {
				f.sharedBuffers <- f.message.Buf
				f.message.Buf = own
			}()
		default:
			messageBytes = changesSmallMessageBytes
		}
	}
	f.message.Reset()
	for _, c := range list {
		if err := f.appendChange(c); err != nil {
			return err
		}
		if len(f.message.Buf) >= messageBytes {
			if err := f.flush(send); err != nil {
				return err
			}
		}
	}
	return f.flush(send)
}

// flush sends the current message, unless it is empty.
func (f *changesSocket) flush(send web.SendFunc) error {
	if len(f.message.Buf) == 0 {
		return nil
	}
	f.message.Str(`]`)
	err := send(f.message.Buf)
	f.message.Reset()
	return err
}

// sendProgress sends the state of each running operation that the client watches.
func (f *changesSocket) sendProgress(send web.SendFunc) error {
	if !f.subscription.WatchesOperations() {
		return nil
	}
	f.message.Reset()
	for _, s := range f.operations.List(f.db.Name()) {
		if s.State != operation.InProgress || !f.subscription.WatchesOperation(int64(s.ID)) {
			continue
		}
		if err := f.appendOperation(s); err != nil {
			return err
		}
	}
	return f.flush(send)
}
