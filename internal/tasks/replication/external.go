package replication

import (
	"maps"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

// Link describes a task through which the database exchanges changes with databases outside its
// group.
type Link struct {
	// Name is unique within the database, has at most 128 bytes, and does not change when the task
	// is renamed or edited. The link's change feed consumer is named "external/" plus Name.
	Name string
	// Sends indicates that the link sends changes. Tombstones are then retained for its
	// destinations, even while the task is disabled.
	Sends bool
	// IsHub indicates that the link has any number of destinations, each of which is tracked from
	// its first session on.
	IsHub bool
}

// Flow describes what one side allows in one direction.
type Flow struct {
	Paths Paths
	// PreventDeletions applies to received changes. It drops deletes, and removes @expires and
	// @refresh from documents.
	PreventDeletions bool
}

// Session configures this side of a connection. Changes flow in each direction that both sides
// allow, for the paths that both allow.
type Session struct {
	// Link is the name of a Link. It is empty on the receiving side of a one-way replication,
	// because only the sending side has a task.
	Link string
	// Peer is the authenticated identity of the other side, such as the name under which a hub has
	// granted a sink access. It may be empty. Sessions of different peers do not share progress.
	Peer string
	// Address is the remote address, shown in the status.
	Address string
	// URL is the URL that the peer has reported for itself, if any. It is shown in the status.
	URL string
	// Send and Receive are nil for a direction that is not allowed.
	Send, Receive *Flow
	// Delay makes this side hold back each change that it sends until the change reaches this age.
	// To change Delay or any other field, end the session and start a new one.
	Delay time.Duration
	// OnEstablished, if set, is called once after a successful handshake.
	OnEstablished func()
}

// PeerStatus is this node's view of the replication with one database outside the group, the peer.
// Peer and Address are as in Session, and DatabaseID is the ID of the peer's group.
type PeerStatus struct {
	Peer, Address string
	URL           string // as in Session
	Database      string // name of the remote database
	DatabaseID    string
	Node          string // tag of the remote node in the last session on this node

	Connected       bool      // a session is open on this node
	Since           time.Time // start of the last session
	Sends, Receives bool      // directions of the last session
	Err             error     // why the last session on this node ended

	Sent, Received TransferStats // on this node, since it opened the database
	LastReceived   time.Time     // on this node

	// The fields below are available on all nodes, with a delay of a few seconds.
	LastAcknowledged   time.Time // when the peer last acknowledged changes
	AcknowledgedEtag   int64     // this node's etag up to which the peer has acknowledged changes
	Lag                Lag       // the changes that the peer has not acknowledged, including ones outside its paths
	HeldTombstones     int64     // tombstones retained for the peer on this node
	OverTombstoneLimit bool      // the peer would need more than Options.HeldTombstonesMax, so none are retained
	// tombstones were purged before the peer got them, so it may still have deleted documents
	MissedDeletes bool
}

// TransferStats counts the data transferred in one direction. Rows is the number of changes, and
// Bytes the size of their batches.
type TransferStats struct {
	Rows, Bytes            int64
	Contents, ContentBytes int64 // attachment contents
}

// SetLinks sets the database's external links, and discards the state of any link that is not in
// the list. Call it on every node that has a replica, when the database opens and whenever its
// tasks change: each replica retains tombstones for the destinations, and learns their progress
// from the other replicas.
func (s *Set) SetLinks(links []Link) {
	if len(links) > 0 {
		s.opts.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true })
	}
	state := &s.external
	state.mu.Lock()
	defer state.mu.Unlock()
	byName := make(map[string]Link, len(links))
	for _, l := range links {
		byName[l.Name] = l
	}
	if state.links == nil || !maps.Equal(state.links, byName) {
		state.links = byName
		state.wakeTrackerLocked()
	}
}

// Peers returns the status of the databases that have connected through a link. The empty name
// selects the databases that send here without a local link. A sending link that is not a hub has
// an entry even if its destination has never connected.
func (s *Set) Peers(link string) (list []PeerStatus) {
	// SampleBacklog samples the last etag, from which Lag is computed. It fails if the database is
	// closing, and the previous samples are then used.
	_ = s.SampleBacklog()
	state, localID := &s.external, s.opts.DB.ID()
	var destinations []int // indexes in list of the peers that receive changes
	state.mu.Lock()
	l := state.links[link]
	for i, p := range state.linkPeersLocked(link) {
		list = append(list, PeerStatus{
			Peer: p.Peer, Address: p.address, URL: p.url, Database: p.Database, DatabaseID: p.DatabaseID, Node: p.node,
			Connected: p.sessions > 0, Since: p.since, Sends: p.sends, Receives: p.receives, Err: p.err, Sent: p.sent,
			Received: p.received, LastReceived: p.lastReceived,
			LastAcknowledged: p.Acknowledged, AcknowledgedEtag: max(p.storedEtag, p.position(localID)), OverTombstoneLimit: p.overTombstoneLimit,
			MissedDeletes: p.MissedDeletes,
		})
		if !p.overTombstoneLimit {
			list[i].HeldTombstones = p.heldTombstones
		}
		if len(p.Streams) > 0 && l.Sends {
			destinations = append(destinations, i)
		}
	}
	state.mu.Unlock()
	if len(list) == 0 && l.Sends && !l.IsHub {
		list, destinations = []PeerStatus{s.neverConnectedStatus()}, []int{0}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range destinations {
		if len(s.backlog.samples) > 0 {
			list[i].Lag = s.lagAfterLocked(list[i].AcknowledgedEtag)
		}
	}
	return list
}

// Transferred returns how many changes this node has delivered to the peers of a link, or received
// from them, since it opened the database.
func (s *Set) Transferred(link string) (changes int64) {
	s.external.mu.Lock()
	defer s.external.mu.Unlock()
	for _, p := range s.external.linkPeersLocked(link) {
		changes += p.ackedRows + p.received.Rows
	}
	return changes
}

// neverConnectedStatus returns the status of a destination that has never been reached.
func (s *Set) neverConnectedStatus() (status PeerStatus) {
	_ = s.opts.DB.View(func(tx *storage.ReadTx) (err error) { // fails only if the database is closing
		status.HeldTombstones, err = s.opts.DB.Store().CountDeletionMarkers(tx, 0)
		return err
	})
	if status.HeldTombstones > s.opts.HeldTombstonesMax {
		status.HeldTombstones, status.OverTombstoneLimit = 0, true
	}
	return status
}
