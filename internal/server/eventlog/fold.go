package eventlog

import (
	"slices"
	"time"
)

// repeatCounter counts the repeats of an event.
type fold struct {
	event  Event // the event, without its time and count
	count  uint32
	period time.Duration
	until  time.Time
}

// AddRepeated is like Add, for events that may recur frequently. It logs the first occurrence
// immediately, and only counts identical ones. Tick later logs their count as one event.
func (l *Log) AddRepeated(e Event) {
	now := l.o.Now()
	e = e.fitted()
	e.At = time.Time{}
	l.mu.Lock()
	defer l.mu.Unlock()
	find := func() int { return slices.IndexFunc(l.folds, func(f *fold) bool { return f.event == e }) }
	if find() < 0 && len(l.folds) >= foldsMax {
		e = Event{Kind: e.Kind, Severity: e.Severity, Text: "More events of this kind, too many to list: see the server log"}
	}
	if i := find(); i >= 0 {
		l.folds[i].count++
		return
	}
	l.folds = append(l.folds, &fold{event: e, period: foldFirst, until: now.Add(foldFirst)})
	e.At = now
	l.add(e.fitted())
}

// Tick logs a summary for each repeated event whose counting period has ended. Call it about once
// per second.
func (l *Log) Tick() { l.unfold(false) }

// FlushRepeats logs summaries for all repeats counted so far. Call it before the node stops.
func (l *Log) Unfold() { l.unfold(true) }

func (l *Log) unfold(all bool) {
	now := l.o.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.folds = slices.DeleteFunc(l.folds, func(f *fold) bool {
		if !all && now.Before(f.until) {
			return false
		}
		if f.count == 0 {
			return true
		}
		e := f.event
		e.At, e.Count = now, f.count
		l.add(e.fitted())
		f.count, f.period = 0, min(2*f.period, foldLast)
		f.until = now.Add(f.period)
		return false
	})
}
