package monitorapi

import (
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// getLiveIOMetrics streams the I/O events of a database's environments over a WebSocket: first the
// buffered events, then new events as they occur. An event describes one finished disk operation,
// such as a write or a sync.
//
// Each environment buffers its events in an iometrics.Recorder. The web.Feed that serves the
// WebSocket polls these recorders, so they need no list of subscribers. If the client is so slow
// that a recorder drops events before they are sent, the property Lost of the next message counts
// them.
func (h *handler) getLiveIOMetrics(r *web.Request) error {
	f := ioFeed{db: r.DB, lastSent: map[*iometrics.Recorder]uint64{}}
	return h.env.ServeFeed(r, &web.Feed{Poll: f.sendNew, KeepAlive: f.keepAlive, Done: r.DB.Closing(), CloseReason: web.DatabaseClosing})
}

// ioFeed tracks which I/O events one client has received.
type ioFeed struct {
	db       *database.DB
	lastSent map[*iometrics.Recorder]uint64 // sequence number of the last event that was sent or reported as lost
	events   []iometrics.Event              // reused buffer
	message  web.Response                   // reused buffer
}

// sendNew sends all events that the client has not received yet, in as many messages as needed.
func (f *ioFeed) sendNew(send web.SendFunc) error {
	for f.buildMessage(false) {
		if err := send(f.message.Buf); err != nil {
			return err
		}
	}
	return nil
}

// buildMessage builds a message from the next events, and reports whether there were any. If
// includeIdle is set, it also lists environments without new events, with their running disk
// operations. Otherwise the client would never see a disk operation that hangs, because its event
// is produced only when it ends.
func (f *ioFeed) buildMessage(includeIdle bool) (hasEvents bool) {
	// A new map drops the environments that no longer exist.
	lastSent := make(map[*iometrics.Recorder]uint64, len(f.lastSent))
	f.message.Reset()
	f.message.Str(`{"Environments":[`)
	count, remaining := 0, ioFeedEventsMax
	for _, env := range f.db.Environments() {
		after := f.lastSent[env.IO]
		lastSent[env.IO] = after
		if remaining == 0 {
			continue // its events go into the next message
		}
		events, lost := env.IO.Since(after, remaining, f.events[:0])
		f.events = events
		remaining -= len(events)
		lastSent[env.IO] += lost + uint64(len(events))
		hasEvents = hasEvents || len(events) > 0
		if len(events) == 0 && !includeIdle {
			continue
		}
		f.message.Comma(count)
		count++
		writeEnvironmentHead(&f.message, env)
		f.message.IntField(`,"Lost":`, int64(lost))
		writeIORunning(&f.message, env.IO.Running())
		f.message.Str(`,"Events":`)
		writeIOEvents(&f.message, events)
		f.message.Str(`}`)
	}
	f.message.Str(`]}`)
	f.lastSent = lastSent
	return hasEvents
}

// keepAlive sends a message even if there are no new events, so that the client sees the disk
// operations in progress.
func (f *ioFeed) keepAlive(send web.SendFunc) error {
	f.buildMessage(true)
	return send(f.message.Buf)
}
