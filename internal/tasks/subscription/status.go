package subscription

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Status is how a subscription stands on this node right now.
type Status struct {
	Running   bool  // this node serves it
	Delivered int64 // documents that were acknowledged here since the database was opened
	InFlight  int   // documents
	// Trouble says why it does not get on: what a worker has reported, or that too many documents wait for a retry. Empty: there is none.
	Trouble string
	Workers []WorkerStatus // those admitted, then those in line
	Errors  []RecentError  // newest first
}

// WorkerStatus is how a worker stands.
type WorkerStatus struct {
	ID                string
	Strategy          Strategy
	Protocol, Address string
	ConnectedAt       time.Time
	InFlight          int
	Delivered         int64
	Waiting           bool // in line
}

// RecentError is something that went wrong on this node.
type RecentError struct {
	At      time.Time
	Node    string
	ID      string // of the document; empty if it is not about one
	Message string
}

// history is what is remembered of a subscription from run to run. It is guarded by Hub.mu.
type history struct {
	delivered int64
	errors    []RecentError // newest first
}

// Status returns how a subscription stands. It is zero for one that this node has never served.
func (h *Hub) Status(name string) (s Status) {
	def, _ := h.definition(name)
	h.mu.Lock()
	defer h.mu.Unlock()
	if past := h.histories[def.ID]; past != nil {
		s.Delivered, s.Errors = past.delivered, slices.Clone(past.errors)
	}
	r := h.runs[def.ID]
	if r == nil {
		return s
	}
	s.Running, s.Trouble = true, r.stalled
	for i, w := range slices.Concat(r.workers, r.line) {
		one := WorkerStatus{
			ID: w.o.ID, Strategy: w.o.Strategy, Protocol: w.o.Protocol, Address: w.o.Address,
			ConnectedAt: w.connectedAt, Delivered: w.delivered, Waiting: i >= len(r.workers),
		}
		if w.flight != nil {
			one.InFlight = len(w.flight.batch.Items)
		}
		s.InFlight, s.Trouble, s.Workers = s.InFlight+one.InFlight, cmp.Or(w.trouble, s.Trouble), append(s.Workers, one)
	}
	return s
}

// noteError adds to the recent errors. One that repeats the last only renews its time.
func (r *run) noteError(id, message string) {
	e := RecentError{At: r.hub.o.Now(), Node: r.hub.o.Cluster.Tag(), ID: id, Message: shortened(message)}
	list := r.history.errors
	if len(list) > 0 && list[0].ID == e.ID && list[0].Message == e.Message {
		list[0] = e
		return
	}
	r.history.errors = slices.Insert(list[:min(len(list), errorsKept-1)], 0, e)
}

// forgetDeleted drops the histories of subscriptions that d does not have.
func (h *Hub) forgetDeleted(d *state.Database) {
	kept := map[uint64]*history{}
	for i := range d.Subscriptions {
		if id := d.Subscriptions[i].ID; h.histories[id] != nil {
			kept[id] = h.histories[id]
		}
	}
	h.histories = kept
}

func shortened(message string) string {
	if len(message) <= errorBytesMax {
		return message
	}
	return strings.ToValidUTF8(message[:errorBytesMax-len("…")], "") + "…"
}
