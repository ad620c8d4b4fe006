package replication

import (
	"maps"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Link is a task under which the database exchanges changes with databases outside its group.
type Link struct {
	// Name tells it from the other links of the database, and stays the same when the task is renamed or changed. It shows in the change feed after "external/". At most 128 bytes.
	Name string
	// Sends says that changes leave by it, so that tombstones stay for its destinations, also while it is disabled.
	Sends bool
	// Many says that it is a hub: it has any number of destinations, each from its first session on.
	Many bool
}

// Flow is what one side allows in one direction.
type Flow struct {
	Paths Paths
	// PreventDeletions, of what is received, leaves out deletes, and takes @expires and @refresh from documents.
	PreventDeletions bool
}

// Session says what this side does on a connection. Changes travel in each direction that both sides allow, as far as both allow.
type Session struct {
	// Link is the name of a Link. The destination of an external replication has no task, and leaves it empty.
	Link string
	// Peer is who the other side has proven to be, such as the name of a hub access; it may be empty. Sessions of different peers share no progress.
	Peer string
	// Address is where the other side is, for the status.
	Address string
	// Send and Receive are nil for a direction that is not allowed.
	Send, Receive *Flow
	// Delay holds changes back until they are so old. To change it, or anything else, end the session and run another one.
	Delay time.Duration
	// Established is called once when both sides have agreed. It may be nil.
	Established func()
}

// PeerStatus says how the exchange with one other database stands, as this node sees it.
type PeerStatus struct {
	Peer, Address string
	Database      string // its name
	DatabaseID    string
	Node          string // its tag, in the last session on this node

	Connected       bool      // to this node
	Since           time.Time // when that session began
	Sends, Receives bool      // in that session
	Err             error     // why the last session on this node has ended

	Sent, Received Volume    // by this node, since it opened the database
	LastReceived   time.Time // by this node

	// All nodes know the rest, a few seconds late.
	LastAcknowledged time.Time // when the other side last confirmed changes
	Acknowledged     int64     // the etag of this node up to which it has them
	Behind           Behind    // what it lacks, before filters
	HeldTombstones   int64     // that stay for it on this node
	Overdue          bool      // more than Options.HeldTombstonesMax would, so none do
	MissedDeletes    bool      // tombstones went before it had them: it may keep documents that were deleted here
}

// Volume is how much has crossed a connection.
type Volume struct {
	Rows, Bytes            int64
	Contents, ContentBytes int64 // of attachments
}

// SetLinks says which links the database has. Call it on every node that has a replica, when the database opens and whenever its tasks change: each holds tombstones
// for the destinations, and learns from the others how far these are. What was kept for other links goes.
func (s *Set) SetLinks(links []Link) {
	if len(links) > 0 {
		s.o.DB.Store().SetExternal(true)
	}
	o := &s.outside
	o.mu.Lock()
	defer o.mu.Unlock()
	named := make(map[string]Link, len(links))
	for _, l := range links {
		named[l.Name] = l
	}
	if o.links == nil || !maps.Equal(o.links, named) {
		o.links = named
		o.keep()
	}
}

// Peers returns the databases that a link has met, or with the empty name those that send without a link here. A link that sends and is no hub always has one.
func (s *Set) Peers(link string) (list []PeerStatus) {
	_ = s.Measure() // if the database is closing, the figures are those of before
	o, own := &s.outside, s.o.DB.ID()
	var gets []int // those in list that get changes
	o.mu.Lock()
	l := o.links[link]
	for i, p := range o.peersOf(link) {
		list = append(list, PeerStatus{
			Peer: p.Peer, Address: p.address, Database: p.Database, DatabaseID: p.DatabaseID, Node: p.node,
			Connected: p.sessions > 0, Since: p.since, Sends: p.sends, Receives: p.receives, Err: p.err, Sent: p.sent, Received: p.received, LastReceived: p.lastReceived,
			LastAcknowledged: p.Acknowledged, Acknowledged: max(p.stored, p.position(own)), Overdue: p.isOverdue, MissedDeletes: p.MissedDeletes,
		})
		if !p.isOverdue {
			list[i].HeldTombstones = p.held
		}
		if len(p.Streams) > 0 && l.Sends {
			gets = append(gets, i)
		}
	}
	o.mu.Unlock()
	if len(list) == 0 && l.Sends && !l.Many {
		list, gets = []PeerStatus{s.unmet()}, []int{0}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range gets {
		if len(s.backlog.marks) > 0 {
			list[i].Behind = s.behindLocked(list[i].Acknowledged)
		}
	}
	return list
}

// unmet returns the status of a destination that has never been reached.
func (s *Set) unmet() (status PeerStatus) {
	_ = s.o.DB.View(func(tx *storage.ReadTx) (err error) { // likewise
		status.HeldTombstones, err = s.o.DB.Store().CountTraces(tx, 0)
		return err
	})
	if status.HeldTombstones > s.o.HeldTombstonesMax {
		status.HeldTombstones, status.Overdue = 0, true
	}
	return status
}
