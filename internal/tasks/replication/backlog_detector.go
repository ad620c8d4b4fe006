package replication

import (
	"sync"
	"time"
)

// backlogDetector detects that a source is sending a backlog of its own writes. The receiver's
// known vector advances only at the end of such a backlog, so other sources would relay all of it a
// second time unless the receiver asked them to wait (see ack.Hold).
type backlogDetector struct {
	mu sync.Mutex // guards the fields below
	// replica ID of the source that most recently sent part of a backlog
	source      string
	lastBatchAt time.Time // time of the source's last batch that did not reach the end of its feed
}

// observe records a batch from source. moreToCome means that the batch stopped before the end of
// the source's own writes. observe reports whether source should postpone relaying, because another
// source is in the middle of a backlog. A backlog counts as abandoned if no batch of it arrives for
// relayDelay.
func (d *backlogDetector) observe(source string, moreToCome bool, now time.Time) (delayRelay bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case moreToCome:
		d.source, d.lastBatchAt = source, now
	case d.source == source:
		d.lastBatchAt = time.Time{}
	}
	return d.source != source && now.Sub(d.lastBatchAt) < relayDelay
}
