package values

import (
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Change is the effect of one log entry on the values of a database.
type Change struct {
	Index       uint64
	Applied     CommitPoint
	Values      []CompareExchange   `json:",omitempty"` // includes guards; a deleted value has a nil Value
	Identities  []Identity          `json:",omitempty"`
	Transaction *PendingTransaction `json:",omitempty"`
	// HasWriteSet is set if Values belong to transactions whose documents are in the entry's write set.
	HasWriteSet bool `json:",omitempty"`
}

// CommitPoint records when this node applied a Change, and how far its replica of the database had
// committed by then. The Raft log and the database's journal are numbered independently, so a
// backup needs this to relate a Change to a point in the database's history.
type CommitPoint struct {
	Time time.Time
	Tx   storage.TxID // the last commit of the replica at that time
}

func (c *Change) isEmpty() bool {
	return len(c.Values) == 0 && len(c.Identities) == 0 && c.Transaction == nil
}

// sizeBytes estimates the memory that c retains.
func (c *Change) sizeBytes() int {
	const itemBytes = 128
	n := itemBytes
	for _, x := range c.Values {
		n += itemBytes + len(x.Key) + len(x.Value)
	}
	for _, identity := range c.Identities {
		n += itemBytes + len(identity.Name)
	}
	if c.Transaction != nil {
		for _, d := range c.Transaction.Documents {
			n += itemBytes + len(d.ID) + len(d.Document)
		}
	}
	return n
}

// Recorder keeps the recent changes of one database in memory, for a continuous backup. The Store
// holds only the newest value of each key, and a restore to a point in time needs the earlier ones.
//
// A Recorder discards its oldest changes beyond recordedBytesMax, and all of them when the node
// installs a Raft snapshot. View.Changes reports from which index it is complete. Its methods are
// safe for concurrent use.
type Recorder struct {
	databaseID  string
	commitPoint func() CommitPoint
	tracker     *changeTracker

	mu            sync.Mutex // guards the fields below
	completeAfter uint64     // changes holds every change after this index
	changes       []Change   // ordered by index, and sealed if the database is encrypted
	// the sum of sizeBytes over changes
	bytes int
}

// Record starts to record the changes of the database with the given ID. commitPoint must not
// block, because the Raft loop calls it for each change. The caller must close the result.
func (r *Reader) Record(id string, commitPoint func() CommitPoint) *Recorder {
	tracker := r.tracker
	tracker.mu.Lock()
	defer tracker.mu.Unlock()
	recorder := &Recorder{databaseID: id, commitPoint: commitPoint, tracker: tracker, completeAfter: max(tracker.baseline, tracker.lastRecorded)}
	tracker.recorders = append(slices.Clip(tracker.recorders), recorder)
	return recorder
}

// Close stops the recording.
func (r *Recorder) Close() {
	tracker := r.tracker
	tracker.mu.Lock()
	defer tracker.mu.Unlock()
	tracker.recorders = slices.DeleteFunc(slices.Clone(tracker.recorders), func(other *Recorder) bool { return other == r })
}

// HasChanges reports whether any change is recorded and not discarded.
func (r *Recorder) HasChanges() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.changes) > 0
}

// Discard drops the changes up to and including index.
func (r *Recorder) Discard(index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.discardLocked(index)
}

func (r *Recorder) discardLocked(index uint64) {
	r.completeAfter = max(r.completeAfter, index)
	for len(r.changes) > 0 && r.changes[0].Index <= index {
		r.bytes -= r.changes[0].sizeBytes()
		r.changes[0] = Change{}
		r.changes = r.changes[1:]
	}
}

// add records c before the storage transaction that applies it is committed. If the commit fails,
// the log entry is applied again later with the same effect, so add ignores an index that it has
// already recorded.
func (r *Recorder) add(c Change) {
	c.Applied = r.commitPoint()
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(r.changes); c.Index <= r.completeAfter || n > 0 && c.Index <= r.changes[n-1].Index {
		return
	}
	r.changes = append(r.changes, c)
	r.bytes += c.sizeBytes()
	for r.bytes > recordedBytesMax {
		r.discardLocked(r.changes[0].Index)
	}
}

// Changes returns the changes recorded by r up to the view's snapshot, oldest first. The list
// contains every change of the database whose log index is greater than completeAfter and at most
// View.Index. The caller must not modify the changes.
func (v *View) Changes(r *Recorder) (completeAfter uint64, changes []Change, err error) {
	index, err := v.Index()
	if err != nil || r.databaseID != v.databaseID {
		return index, nil, err
	}
	r.mu.Lock()
	completeAfter, changes = min(r.completeAfter, index), slices.Clone(r.changes)
	r.mu.Unlock()
	changes = slices.DeleteFunc(changes, func(c Change) bool { return c.Index > index })
	if v.sealer == nil {
		return completeAfter, changes, nil
	}
	s, err := v.sealer()
	for i := 0; err == nil && i < len(changes); i++ {
		err = changes[i].open(s)
	}
	return completeAfter, changes, err
}

// open replaces the sealed parts of c with decrypted copies.
func (c *Change) open(s *Sealer) (err error) {
	c.Values = slices.Clone(c.Values)
	for i := range c.Values {
		if x := &c.Values[i]; x.Value == nil {
			x.Key, err = s.openName(x.Key)
		} else {
			err = x.open(s)
		}
		if err != nil {
			return err
		}
	}
	c.Identities = slices.Clone(c.Identities)
	for i := range c.Identities {
		if c.Identities[i].Name, err = s.openName(c.Identities[i].Name); err != nil {
			return err
		}
	}
	if c.Transaction == nil {
		return nil
	}
	t := *c.Transaction
	t.Documents = slices.Clone(t.Documents)
	c.Transaction = &t
	for i := range t.Documents {
		if err := t.Documents[i].open(s); err != nil {
			return err
		}
	}
	return nil
}
