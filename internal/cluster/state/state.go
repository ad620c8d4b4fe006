package state

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"
)

// State is what the cluster has decided, up to one entry of the log. It is immutable: Apply makes a new one. What it
// refers to is shared with other States and must not be changed.
type State struct {
	Index     uint64 // of the last log entry in it; 1 in a new cluster
	ClusterID string // a GUID, the same for ever
	Nodes     []Node // sorted by tag; at least one

	// TopologyEtag grows with each change of Nodes.
	TopologyEtag uint64
	// LastTag is the tag that was given last to a node that had none. Tags are not given again by themselves.
	LastTag string
	// Removed are the nodes that were removed last, oldest first, so that they can be told.
	Removed []Node
	// Recoveries has a GUID for each time that the cluster went on without a majority of its nodes, oldest first. Nodes with others do not belong to it any more.
	Recoveries []string
	// Client is the client configuration for databases that have none of their own; nil when there is none.
	Client *ClientConfiguration

	// ServerWideBackups are the backup schedules for all databases, oldest first.
	ServerWideBackups []ServerWideBackup
	// ServerWideReplications are the external replications for all databases, oldest first.
	ServerWideReplications []ServerWideReplication

	// CodeEtag grows with each change of what Code returns for all databases.
	CodeEtag uint64

	version   int    // of the cluster; 0 while it is the first
	saves     uint64 // how many of the last entries only saved progress; not stored
	owners    uint64 // the last entry with a command of this package that was not about single tasks, or a later one; not stored
	observer  observerState
	reserved  []Reservation             // places of nodes that are being rebuilt
	code      map[CodeKind][]field      // for all databases
	databases map[string]*Database      // by Key(Name); also those being deleted
	security  map[string]*SecurityTable // by kind
	requests  []request                 // the newest requestsMax applied ones with an id, oldest first
}

// Node is one server of the cluster.
type Node struct {
	Tag string // 1 to 4 upper-case letters
	URL string // by which clients and nodes reach it; empty until it is known

	// What follows is missing where a cluster never had several nodes.

	RaftID   uint64 `json:",omitempty"` // of its membership; 0: RaftID(Tag)
	Role     Role   `json:",omitempty"`
	Address  string `json:",omitempty"` // where other nodes connect to it, as host and port
	Instance string `json:",omitempty"` // a GUID of its data

	AwaySince     time.Time `json:",omitzero"`  // when the leader decided that it does not respond; zero while it does
	Draining      bool      `json:",omitempty"` // an operator has taken it out of service
	MovesReplicas bool      `json:",omitempty"` // and its replicas go to other nodes
}

// Role says what part a node has in decisions.
type Role string

// The roles.
const (
	Member     Role = ""           // it votes
	Promotable Role = "Promotable" // it catches up, and will vote then
	Watcher    Role = "Watcher"    // it follows, and does not vote
)

// ID returns the number by which the Raft library knows the node.
func (n *Node) ID() uint64 {
	if n.RaftID != 0 {
		return n.RaftID
	}
	return RaftID(n.Tag)
}

// New returns the State that a cluster of one begins with. The error is an *InvalidCommandError for a bad tag.
func New(clusterID string, node Node) (*State, error) {
	if !validTag(node.Tag) {
		return nil, &InvalidCommandError{Field: "NodeTag", Why: fmt.Sprintf("%q is not 1 to %d upper-case letters", node.Tag, tagBytesMax)}
	}
	return &State{
		Index: 1, ClusterID: clusterID, Nodes: []Node{node}, TopologyEtag: 1, databases: map[string]*Database{},
	}, nil
}

// Database returns the database called name, in any case. One that is being deleted is not there any more.
func (s *State) Database(name string) (*Database, bool) {
	d, ok := s.databases[Key(name)]
	if !ok || d.Deletion != NotDeleting {
		return nil, false
	}
	return d, true
}

// DatabaseID returns the id of the database called name, in any case, even if it is being deleted.
func (s *State) DatabaseID(name string) (string, bool) {
	d, ok := s.databases[Key(name)]
	if !ok {
		return "", false
	}
	return d.ID, true
}

// DatabaseCount returns the number of databases, also of those being deleted.
func (s *State) DatabaseCount() int { return len(s.databases) }

// Databases yields the databases sorted by name, without those that are being deleted.
func (s *State) Databases() iter.Seq[*Database] {
	return func(yield func(*Database) bool) {
		for d := range s.AllDatabases() {
			if d.Deletion == NotDeleting && !yield(d) {
				return
			}
		}
	}
}

// AllDatabases yields the databases sorted by name, also those that are being deleted.
func (s *State) AllDatabases() iter.Seq[*Database] {
	return slices.Values(slices.SortedFunc(maps.Values(s.databases), func(a, b *Database) int {
		return cmp.Or(cmp.Compare(Key(a.Name), Key(b.Name)), cmp.Compare(a.Name, b.Name))
	}))
}

// DatabaseTopologyEtag returns the etag of d's topology: it grows when the nodes of d change, or any node's URL.
func (s *State) DatabaseTopologyEtag(d *Database) uint64 {
	return max(d.Topology.Stamp.Index, s.TopologyEtag)
}

// ClientConfiguration returns the configuration that clients of d follow: its own, else that of the cluster, else nil.
func (s *State) ClientConfiguration(d *Database) *ClientConfiguration {
	if d != nil && d.Client != nil {
		return d.Client
	}
	return s.Client
}

// Node returns the node called tag.
func (s *State) Node(tag string) (Node, bool) {
	i, ok := s.findNode(tag)
	if !ok {
		return Node{}, false
	}
	return s.Nodes[i], true
}

// NodeByID returns the node with that Raft id.
func (s *State) NodeByID(id uint64) (Node, bool) {
	for i := range s.Nodes {
		if s.Nodes[i].ID() == id {
			return s.Nodes[i], true
		}
	}
	return Node{}, false
}

func (s *State) findNode(tag string) (int, bool) {
	return slices.BinarySearchFunc(s.Nodes, tag, func(n Node, tag string) int { return cmp.Compare(n.Tag, tag) })
}

// with returns a copy of s in which d stands under its name. s keeps what it had.
func (s *State) with(d *Database) *State {
	d = s.withNewMembersFirst(d)
	next := *s
	next.databases = maps.Clone(s.databases)
	next.databases[Key(d.Name)] = d
	return &next
}

// without returns a copy of s that lacks the database called name.
func (s *State) without(name string) *State {
	next := *s
	next.databases = maps.Clone(s.databases)
	delete(next.databases, Key(name))
	return &next
}
