package replication

import (
	"sync"
	"time"
)

// backlogDetector detects that a source is sending a backlog of its own writes. The receiver's
// known vector advances only at the end of such a backlog, so without a hold, other sources would
// relay all of it a second time.
type backlogDetector struct {
	mu     sync.Mutex // guards the fields below
	source string
	at     time.Time // time of the source's last batch that did not reach the end of its feed
}

// observe records a batch, and reports whether its source should postpone relaying.
func (c *backlogDetector) observe(source string, moreToCome bool, now time.Time) (hold bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case moreToCome:
		c.source, c.at = source, now
	case c.source == source:
		c.at = time.Time{}
	}
	return c.source != source && now.Sub(c.at) < relayDelay
}
