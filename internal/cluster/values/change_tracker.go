package values

import (
	"maps"
	"slices"
	"sync"
)

// changeTracker tracks when the compare-exchange values of each database last changed, so that a
// watcher can skip reading when nothing has changed. It also passes changes to the Recorders.
type changeTracker struct {
	mu       sync.Mutex // guards the fields below
	baseline uint64     // the log entries up to this index may have changed any database
	// lastChange maps a database ID to the log index of the last change to its compare-exchange
	// values. Deleted databases are never removed from the map, since there are few.
	lastChange map[string]uint64

	lastRecorded uint64      // log index of the last change that was passed to sendToRecorders
	recorders    []*Recorder // copied on write

	// strictLogSignals maps a database ID to the channel that the next change to its StrictLog closes.
	strictLogSignals map[string]chan struct{}
}

func (c *changeTracker) strictLogSignal(id string) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.strictLogSignals == nil {
		c.strictLogSignals = map[string]chan struct{}{}
	}
	if c.strictLogSignals[id] == nil {
		c.strictLogSignals[id] = make(chan struct{})
	}
	return c.strictLogSignals[id]
}

// notifyStrictLogs signals that the StrictLog of the given databases has changed.
func (c *changeTracker) notifyStrictLogs(ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if signal, ok := c.strictLogSignals[id]; ok {
			close(signal)
			delete(c.strictLogSignals, id)
		}
	}
}

// reset records that the log entries up to index may have changed any database, as after installing
// a snapshot. The Recorders have not seen those entries, so it makes them discard their changes up
// to index.
func (c *changeTracker) reset(index uint64) {
	c.mu.Lock()
	c.baseline = max(c.baseline, index)
	recorders := c.recorders
	strictIDs := slices.Sorted(maps.Keys(c.strictLogSignals))
	c.mu.Unlock()
	c.notifyStrictLogs(strictIDs)
	for _, r := range recorders {
		r.Discard(index)
	}
}

// sendToRecorders passes a change of the database with the given ID to that database's Recorders.
func (c *changeTracker) sendToRecorders(id string, change Change) {
	c.mu.Lock()
	c.lastRecorded = max(c.lastRecorded, change.Index)
	recorders := c.recorders
	c.mu.Unlock()
	for _, r := range recorders {
		if r.databaseID == id {
			r.add(change)
		}
	}
}

// markChanged notes, for Reader.LastChangeIndex, that the log entry at index changes a
// compare-exchange value of the database with the given ID. It is called before the change becomes
// visible.
func (c *changeTracker) markChanged(id string, index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastChange == nil {
		c.lastChange = map[string]uint64{}
	}
	c.lastChange[id] = index
}

func (c *changeTracker) lastChanged(id string) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(c.baseline, c.lastChange[id])
}

// LastChangeIndex returns the index of the Raft log entry that last changed a compare-exchange
// value of the database with the given ID, or a later index. A View that is opened now may not
// include that entry yet.
func (r *Reader) LastChangeIndex(id string) uint64 { return r.tracker.lastChanged(id) }
