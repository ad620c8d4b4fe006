package monitorapi

import (
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// getLiveIOMetrics feeds a WebSocket with the events of a database's environments: first those that are remembered, then new
// ones as they come.
//
// A feed asks the recorders; they do not know of it. A client that is too slow is told how many events it missed.
func (h *handler) getLiveIOMetrics(r *web.Request) error {
	f := ioFeed{db: r.DB, seen: map[*iometrics.Recorder]uint64{}}
	return h.env.ServeFeed(r, &web.Feed{Poll: f.sendNew, KeepAlive: f.signOfLife, Done: r.DB.Closing(), CloseReason: web.DatabaseClosing})
}

// ioFeed is what one client has been told.
type ioFeed struct {
	db      *database.DB
	seen    map[*iometrics.Recorder]uint64 // the sequence of the last event that was sent
	events  []iometrics.Event              // reused
	message web.Response                   // reused
}

// sendNew sends all events that the client does not have, in as many messages as it takes.
func (f *ioFeed) sendNew(tell web.SendFunc) error {
	for f.collect(false) {
		if err := tell(f.message.Buf); err != nil {
			return err
		}
	}
	return nil
}

// collect makes a message of the next events; false when there are none. It tells of environments without events, too, when quiet is
// set: what hangs leaves none.
func (f *ioFeed) collect(quiet bool) (some bool) {
	seen := make(map[*iometrics.Recorder]uint64, len(f.seen)) // anew, so that environments that are gone are forgotten
	f.message.Reset()
	f.message.Str(`{"Environments":[`)
	count, room := 0, feedEventsMax
	for _, env := range f.db.Environments() {
		after := f.seen[env.IO]
		seen[env.IO] = after
		if room == 0 {
			continue // the next message has its events
		}
		events, lost := env.IO.Since(after, room, f.events[:0])
		f.events = events
		room -= len(events)
		seen[env.IO] += lost + uint64(len(events))
		some = some || len(events) > 0
		if len(events) == 0 && !quiet {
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
	f.seen = seen
	return some
}

// signOfLife tells the client what is running, if there is nothing else.
func (f *ioFeed) signOfLife(tell web.SendFunc) error {
	f.collect(true)
	return tell(f.message.Buf)
}
