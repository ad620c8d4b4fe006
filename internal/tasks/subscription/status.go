package subscription

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Status is the current status of a subscription on this node.
type Status struct {
	Running   bool  // this node serves the subscription
	Delivered int64 // documents acknowledged on this node since the database was opened
	InFlight  int   // number of documents in flight
	// Trouble explains why the subscription makes no progress: an error that a worker has reported,
	// or too many documents waiting for a retry. It is empty otherwise.
	Trouble string
	Workers []WorkerStatus // the accepted workers, followed by those on standby
	Errors  []RecentError  // newest first
}

// WorkerStatus is the status of one worker.
type WorkerStatus struct {
	ID                string
	Strategy          Strategy
	Protocol, Address string
	ConnectedAt       time.Time
	// InFlight is the number of documents in the worker's current batch.
	InFlight int
	// Delivered is the number of documents that the worker has handled since it connected.
	Delivered int64
	Waiting   bool // the worker is on standby
}

// RecentError is an error that occurred on this node.
type RecentError struct {
	At      time.Time
	Node    string
	ID      string // document ID; empty if the error is not about one document
	Message string
}

// history holds the statistics of a subscription that are kept across runs. It is guarded by
// Hub.mu.
type history struct {
	delivered int64
	errors    []RecentError // newest first
}

// Status returns the status of a subscription. It is zero if this node has never served the
// subscription.
func (h *Hub) Status(name string) (s Status) {
	def, _ := h.definition(name)
	h.mu.Lock()
	defer h.mu.Unlock()
	if hist := h.histories[def.ID]; hist != nil {
		s.Delivered, s.Errors = hist.delivered, slices.Clone(hist.errors)
	}
	r := h.runs[def.ID]
	if r == nil {
		return s
	}
	s.Running, s.Trouble = true, r.stallReason
	for i, w := range slices.Concat(r.workers, r.standby) {
		ws := WorkerStatus{
			ID: w.opts.ID, Strategy: w.opts.Strategy, Protocol: w.opts.Protocol, Address: w.opts.Address,
			ConnectedAt: w.connectedAt, Delivered: w.delivered, Waiting: i >= len(r.workers),
		}
		if w.delivery != nil {
			ws.InFlight = len(w.delivery.batch.Items)
		}
		s.InFlight, s.Trouble, s.Workers = s.InFlight+ws.InFlight, cmp.Or(w.reportedError, s.Trouble), append(s.Workers, ws)
	}
	return s
}

// recordErrorLocked adds an entry to the recent errors. A repeat of the latest error only updates
// its time.
func (r *run) recordErrorLocked(id, message string) {
	e := RecentError{At: r.hub.opts.Now(), Node: r.hub.opts.Cluster.Tag(), ID: id, Message: truncateMessage(message)}
	recent := r.history.errors
	if len(recent) > 0 && recent[0].ID == e.ID && recent[0].Message == e.Message {
		recent[0] = e
		return
	}
	r.history.errors = slices.Insert(recent[:min(len(recent), recentErrorsMax-1)], 0, e)
}

// pruneHistoriesLocked drops the histories of subscriptions that are no longer in d.
func (h *Hub) pruneHistoriesLocked(d *state.Database) {
	kept := map[uint64]*history{}
	for i := range d.Subscriptions {
		if id := d.Subscriptions[i].ID; h.histories[id] != nil {
			kept[id] = h.histories[id]
		}
	}
	h.histories = kept
}

func truncateMessage(message string) string {
	if len(message) <= errorBytesMax {
		return message
	}
	return strings.ToValidUTF8(message[:errorBytesMax-len("…")], "") + "…"
}
