package eventlog

import (
	"slices"
	"time"
)

// repeatCounter counts the repeats of an event.
type repeatCounter struct {
	event     Event // the event, without its time and count
	count     uint32
	period    time.Duration
	periodEnd time.Time
}

// AddRepeated is like Add, for events that may recur frequently. It logs the first occurrence
// immediately, and only counts later identical events. Tick then logs their count as one event.
//
// While repeatCountersMax events are being counted, any other event is replaced by a generic event
// that keeps only its kind and severity.
func (l *Log) AddRepeated(e Event) {
	now := l.opts.Now()
	e = e.sanitized()
	e.At = time.Time{}
	l.mu.Lock()
	defer l.mu.Unlock()
	find := func() int {
		return slices.IndexFunc(l.repeats, func(counter *repeatCounter) bool { return counter.event == e })
	}
	if find() < 0 && len(l.repeats) >= repeatCountersMax {
		e = Event{Kind: e.Kind, Severity: e.Severity, Text: "More events of this kind, too many to list: see the server log"}
	}
	if i := find(); i >= 0 {
		l.repeats[i].count++
		return
	}
	l.repeats = append(l.repeats, &repeatCounter{event: e, period: initialRepeatPeriod, periodEnd: now.Add(initialRepeatPeriod)})
	e.At = now
	l.addLocked(e.sanitized())
}

// Tick logs a summary for each repeated event whose counting period has ended. Call it about once
// per second.
func (l *Log) Tick() { l.flushRepeats(false) }

// FlushRepeats logs summaries for all repeats counted so far. Call it before the node stops.
func (l *Log) FlushRepeats() { l.flushRepeats(true) }

// flushRepeats ends the counting periods that have expired, or all periods if all is set. A counter
// that has seen repeats logs their count and starts a longer period. A counter without repeats is
// removed, so the next occurrence of its event is logged immediately.
func (l *Log) flushRepeats(all bool) {
	now := l.opts.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.repeats = slices.DeleteFunc(l.repeats, func(counter *repeatCounter) bool {
		if !all && now.Before(counter.periodEnd) {
			return false
		}
		if counter.count == 0 {
			return true
		}
		e := counter.event
		e.At, e.Count = now, counter.count
		l.addLocked(e.sanitized())
		counter.count, counter.period = 0, min(2*counter.period, repeatPeriodMax)
		counter.periodEnd = now.Add(counter.period)
		return false
	})
}
