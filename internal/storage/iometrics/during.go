package iometrics

import "time"

// Spent is for how long operations of each kind were under way.
type Spent [kindEnd]time.Duration

// During returns how much of the time between from and to each kind of operation took, ended or not, as far as events are still there.
func (r *Recorder) During(from, to time.Time) (spent Spent) {
	add := func(kind Kind, start, end time.Time) {
		spent[kind] += max(0, min(end.Sub(from), to.Sub(from))-max(0, start.Sub(from)))
	}
	running := r.Running() // first: what ends meanwhile counts twice, and is not missed
	for _, op := range running {
		add(op.Kind, op.Start, to)
	}
	var events []Event
	for last := r.Last(); last > 0; last -= min(last, copyEventsMax) {
		var lost uint64
		events, lost = r.copySome(last-min(last, copyEventsMax), int(min(last, copyEventsMax)), events[:0])
		for _, e := range events {
			if e.Sequence <= last {
				add(e.Kind, e.Start, e.End())
			}
		}
		if lost > 0 || len(events) == 0 || events[0].End().Before(from) {
			break
		}
	}
	return spent
}
