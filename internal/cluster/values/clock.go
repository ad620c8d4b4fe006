package values

import "sync"

// clock knows when the compare-exchange values of each database were last changed, so that who follows some of them need not look when nothing was.
type clock struct {
	mu     sync.Mutex        // guards what follows
	opened uint64            // last entry that was applied before: which databases it was about is not known any more
	last   map[string]uint64 // entries, by ids of databases; those that are gone stay: there are few

	recorded  uint64      // the last entry that was passed to record
	recorders []*Recorder // replaced, never modified
}

// reopen notes that nobody knows which databases the entries up to index were about.
func (c *clock) reopen(index uint64) {
	c.mu.Lock()
	c.opened = max(c.opened, index)
	recorders := c.recorders
	c.mu.Unlock()
	for _, r := range recorders {
		r.Discard(index)
	}
}

// record passes a change of the database with the given ID to its recorders.
func (c *clock) record(id string, change Change) {
	c.mu.Lock()
	c.recorded = max(c.recorded, change.Index)
	recorders := c.recorders
	c.mu.Unlock()
	for _, r := range recorders {
		if r.id == id {
			r.add(change)
		}
	}
}

// note tells of a change before others can see it.
func (c *clock) note(id string, index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[string]uint64{}
	}
	c.last[id] = index
}

func (c *clock) of(id string) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(c.opened, c.last[id])
}

// Changed returns the entry that last changed a compare-exchange value of the database with that id, or a later one. Snapshots that are opened now may not have it yet.
func (r *Reader) Changed(id string) uint64 { return r.clock.of(id) }
