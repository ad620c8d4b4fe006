package docapi

import (
	"context"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// getChanges is a WebSocket on which a client says what it watches, and is told of it.
func (h *handler) getChanges(r *web.Request) error {
	f := changesFeed{
		handler: h,
		db:      r.DB, operations: h.server.Operations(), pace: h.env.FeedTiming, subscription: changes.NewSubscription(),
		message: web.Request{Response: &web.Response{}, Header: r.Header, Caller: r.Caller},
	}
	return h.env.ServeWebSocket(r, f.listen, f.run)
}

// changesFeed is one client that watches a database. What it has to be told is queued in its subscription by whoever causes it.
type changesFeed struct {
	handler      *handler
	db           *database.DB
	operations   *operation.Registry
	pace         web.FeedTiming
	subscription *changes.Subscription
	list         []changes.Change // reused
	message      web.Request      // reused; its reply is the message, its header that of the client
}

// greeting is the first message. Clients wait for it before they cache answers for long, and use what it names.
const greeting = `[{"TopologyChange":true,"AggressiveCachingChange":true}]`

// run sends until the client goes, is too slow, or the database is closed. Nothing was confirmed before it joins, so nothing is
// missed.
func (f *changesFeed) run(ctx context.Context, conn *websocket.Conn) {
	if web.WriteMessage(ctx, conn, []byte(greeting), f.pace) != nil {
		return // the client has gone
	}
	f.db.Changes().Join(f.subscription)
	defer f.db.Changes().Leave(f.subscription)
	leave := f.operations.Join(f.db.Name(), f.subscription)
	defer leave()
	told := web.Feed{Poll: f.sendNew, Ready: f.subscription.Ready(), Tick: f.sendProgress, Done: f.db.Closing(), CloseReason: web.DatabaseClosing}
	told.Run(ctx, conn, f.pace)
}

// sendNew sends all that waits. A client that was too slow is told so, and gets no more.
func (f *changesFeed) sendNew(tell web.SendFunc) error {
	for {
		list, err := f.subscription.Take(f.list)
		if err != nil {
			return &web.CloseError{Status: websocket.StatusTryAgainLater, Reason: err.Error()}
		}
		f.list = list
		if len(list) == 0 {
			return nil
		}
		if err := f.send(tell, list); err != nil {
			return err
		}
	}
}

// send sends list in as many messages as it takes.
func (f *changesFeed) send(tell web.SendFunc, list []changes.Change) error {
	f.message.Reset()
	for _, c := range list {
		if err := f.append(c); err != nil {
			return err
		}
		if len(f.message.Buf) >= changesBytes {
			if err := f.flush(tell); err != nil {
				return err
			}
		}
	}
	return f.flush(tell)
}

// flush sends the message that is being made, unless it is empty.
func (f *changesFeed) flush(tell web.SendFunc) error {
	if len(f.message.Buf) == 0 {
		return nil
	}
	f.message.Str(`]`)
	err := tell(f.message.Buf)
	f.message.Reset()
	return err
}

// sendProgress tells how the operations stand that the client watches.
func (f *changesFeed) sendProgress(tell web.SendFunc) error {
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
	return f.flush(tell)
}
