package replication

import (
	"sync"
	"time"
)

// catchUp notices that a source sends a backlog of its own writes. A replica only learns at the end of it what it has, so other sources would relay all of it a second time.
type catchUp struct {
	mu     sync.Mutex // guards what follows
	source string
	at     time.Time // of its last batch that did not reach the end
}

// note takes note of a batch, and tells whether its source should put off relaying.
func (c *catchUp) note(source string, moreToCome bool, now time.Time) (hold bool) {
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
