package iometrics

import "time"

// ring is a ring buffer of the newest events. It doubles in size until it holds EventsMax events;
// after that, each new event overwrites the oldest. It is guarded by Recorder.mu.
type ring struct {
	slots []compactEvent
	last  uint64 // sequence number of the newest event; 0 if there is none
}

// compactEvent is a compact form of Event. The sequence number is implied by its position in the
// ring.
type compactEvent struct {
	start, duration, bytes int64 // start is in nanoseconds since 1970, and duration in nanoseconds
	file                   string
	kind                   Kind
	failed                 bool
}

func (r *ring) add(e compactEvent) {
	// The ring only grows before it has wrapped, so the events keep their indexes.
	if int(r.last) == len(r.slots) && len(r.slots) < EventsMax {
		grown := make([]compactEvent, min(EventsMax, max(eventsMin, 2*len(r.slots))))
		copy(grown, r.slots)
		r.slots = grown
	}
	r.slots[r.last%uint64(len(r.slots))] = e
	r.last++
}

// oldest returns the sequence number of the oldest retained event, or last+1 if there is none.
func (r *ring) oldest() uint64 {
	if r.last > uint64(len(r.slots)) {
		return r.last - uint64(len(r.slots)) + 1
	}
	return 1
}

// event returns the event with the given sequence number, which must be between oldest and last.
func (r *ring) event(sequence uint64) Event {
	e := r.slots[(sequence-1)%uint64(len(r.slots))]
	return Event{
		Sequence: sequence, Kind: e.kind, File: e.file, Start: time.Unix(0, e.start).UTC(), Duration: time.Duration(e.duration),
		Bytes: e.bytes, Failed: e.failed,
	}
}
