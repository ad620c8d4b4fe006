package state

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"
)

// State is the replicated state of the cluster as of one log entry. It is immutable: Apply returns
// a new one. Its slices, maps and pointers are shared with other States, and must not be modified.
type State struct {
	Index     uint64 // index of the last applied entry; 1 in a new cluster
	ClusterID string // a GUID that never changes
	Nodes     []Node // sorted by tag; at least one

	// TopologyEtag increases with each change of Nodes that concerns clients.
	TopologyEtag uint64
	// LastTag is the highest tag that has been assigned. Tags are not reused automatically.
	LastTag string
	// Removed lists the most recently removed nodes, oldest first, so that they can be notified of
	// their removal.
	Removed []Node
	// Recoveries has a GUID for each time that the cluster was recovered after losing its majority,
	// oldest first. A node with a different list no longer belongs to the cluster.
	Recoveries []string
	// Client is the client configuration for databases that have none of their own, or nil.
	Client *ClientConfiguration

	// ServerWideBackups are the backup schedules for all databases, oldest first.
	ServerWideBackups []ServerWideBackup
	// ServerWideReplications are the external replications for all databases, oldest first.
	ServerWideReplications []ServerWideReplication

	// CodeEtag is the log index of the last change to the server-wide code (analyzers and sorters),
	// or 0.
	CodeEtag uint64

	version       int    // the cluster version; 0 until it is first raised
	progressSaves uint64 // how many of the latest entries only saved task progress; not stored
	// ownersIndex lets SameOwnersAs detect that no task has changed its owner. It is at least the
	// index of the last command that could affect owners, which is any command of this package that
	// is not about individual tasks. It is not stored.
	ownersIndex  uint64
	observer     observerState
	silences     []Silence                 // oldest first
	reservations []Reservation             // tags held for the replacements of nodes; see ReserveTag
	code         map[CodeKind][]property   // server-wide analyzers and sorters
	databases    map[string]*Database      // by Key(Name); includes databases that are being deleted
	security     map[string]*SecurityTable // by kind
	requests     []appliedRequest          // the last requestsMax applied requests that had an ID, oldest first
}

// Node is one server of the cluster.
type Node struct {
	Tag string // 1 to 4 upper-case letters
	URL string // URL at which clients and nodes reach it; empty until it is known

	// RaftID, Role, Address and Instance are zero in a cluster that never had several nodes.

	RaftID   uint64 `json:",omitempty"` // ID in the Raft configuration; 0 means RaftID(Tag). Read it with Node.ID.
	Role     Role   `json:",omitempty"`
	Address  string `json:",omitempty"` // host and port at which other nodes connect to it
	Instance string `json:",omitempty"` // a GUID that identifies its data directory

	// AwaySince is when the leader marked the node as not responding ("away"). It is zero while the
	// node responds.
	AwaySince     time.Time `json:",omitzero"`
	Draining      bool      `json:",omitempty"` // an operator has taken it out of service
	MovesReplicas bool      `json:",omitempty"` // it is draining, and its replicas move to other nodes
}

// Role is a node's role in the Raft configuration.
type Role string

// The roles.
const (
	Member     Role = ""           // a voter
	Promotable Role = "Promotable" // a learner that becomes a voter once it has caught up
	Watcher    Role = "Watcher"    // a permanent learner
)

// ID returns the node's Raft ID.
func (n *Node) ID() uint64 {
	if n.RaftID != 0 {
		return n.RaftID
	}
	return RaftID(n.Tag)
}

// New returns the initial State of a single-node cluster. It returns an *InvalidCommandError for an
// invalid tag.
func New(clusterID string, node Node) (*State, error) {
	if !validTag(node.Tag) {
		return nil, &InvalidCommandError{Field: "NodeTag", Reason: fmt.Sprintf("%q must be 1 to %d upper-case letters", node.Tag, tagBytesMax)}
	}
	return &State{
		Index: 1, ClusterID: clusterID, Nodes: []Node{node}, TopologyEtag: 1, databases: map[string]*Database{},
	}, nil
}

// Database returns the named database, ignoring case. It does not find a database that is being
// deleted.
func (s *State) Database(name string) (*Database, bool) {
	d, ok := s.databases[Key(name)]
	if !ok || d.Deletion != NotDeleting {
		return nil, false
	}
	return d, true
}

// DatabaseID returns the ID of the named database, ignoring case, even if the database is being
// deleted.
func (s *State) DatabaseID(name string) (string, bool) {
	d, ok := s.databases[Key(name)]
	if !ok {
		return "", false
	}
	return d.ID, true
}

// DatabaseCount returns the number of databases, including the ones that are being deleted.
func (s *State) DatabaseCount() int { return len(s.databases) }

// Databases yields the databases sorted by name, except for the ones that are being deleted.
func (s *State) Databases() iter.Seq[*Database] {
	return func(yield func(*Database) bool) {
		for d := range s.AllDatabases() {
			if d.Deletion == NotDeleting && !yield(d) {
				return
			}
		}
	}
}

// AllDatabases yields the databases sorted by name, including the ones that are being deleted.
func (s *State) AllDatabases() iter.Seq[*Database] {
	keys := slices.AppendSeq(make([]string, 0, len(s.databases)), maps.Keys(s.databases))
	slices.Sort(keys)
	return func(yield func(*Database) bool) {
		for _, key := range keys {
			if !yield(s.databases[key]) {
				return
			}
		}
	}
}

// DatabaseTopologyEtag returns the etag of d's topology. It increases when d's nodes change, or
// when the URL of any node changes.
func (s *State) DatabaseTopologyEtag(d *Database) uint64 {
	return max(d.Topology.Stamp.Index, s.TopologyEtag)
}

// Node returns the node with the given tag.
func (s *State) Node(tag string) (Node, bool) {
	i, ok := s.findNode(tag)
	if !ok {
		return Node{}, false
	}
	return s.Nodes[i], true
}

// NodeByID returns the node with the given Raft ID.
func (s *State) NodeByID(id uint64) (Node, bool) {
	for i := range s.Nodes {
		if s.Nodes[i].ID() == id {
			return s.Nodes[i], true
		}
	}
	return Node{}, false
}

// findNode returns the position in s.Nodes at which the node with the given tag is, or would be
// inserted, and whether it is there.
func (s *State) findNode(tag string) (int, bool) {
	return slices.BinarySearchFunc(s.Nodes, tag, func(n Node, tag string) int { return cmp.Compare(n.Tag, tag) })
}

// withDatabase returns a copy of s in which d is stored under its name. If d is new or has gained a
// member, its draining members move to the end of its member order. It modifies neither s nor d.
func (s *State) withDatabase(d *Database) *State {
	d = s.withDrainingMembersLast(d)
	next := *s
	next.databases = maps.Clone(s.databases)
	next.databases[Key(d.Name)] = d
	return &next
}

// withoutDatabase returns a copy of s without the named database.
func (s *State) withoutDatabase(name string) *State {
	next := *s
	next.databases = maps.Clone(s.databases)
	delete(next.databases, Key(name))
	return &next
}
