package state

import "time"

// Database is the replicated state of one database, including its record. It is immutable.
type Database struct {
	Name     string
	ID       string // 22 characters of base64; the replicas' IDs in change vectors derive from it (see ReplicaID)
	Etag     uint64 // the log index of the record's last change
	Disabled bool
	LockMode LockMode
	Deletion Deletion
	// Encrypted reports that all replicas are encrypted, with the same key. It is fixed when the
	// database is created.
	Encrypted bool
	Topology  Topology
	Settings  map[string]string // keys as they were given, including unknown ones
	// StrictSince is the log index at which Settings last began to select strict consistency, or 0 if
	// they do not select it.
	StrictSince uint64
	Client      *ClientConfiguration // nil if the database has no configuration of its own
	// Tasks holds the tasks that have any stored state, sorted by kind and name; see Database.Task.
	// A task that has not changed keeps its pointer from one State to the next.
	Tasks []*Task

	Subscriptions     []Subscription // sorted by Key(Name)
	SubscriptionsEtag uint64         // the log index of the last change to Subscriptions

	UniqueConstraints []UniqueConstraint // oldest first
	UniqueEtag        uint64             // the log index of the last change to UniqueConstraints

	Backups []Backup // its own schedules and the server-wide ones that apply to it, sorted by ID
	Restore *Restore // nil unless the database is being, or was, restored from a backup

	// its own tasks and the server-wide ones that apply to it, sorted by OngoingTask.Key
	Ongoing           []OngoingTask
	ConnectionStrings []ConnectionString // including server-wide ones; sorted by type and name

	opaqueProperties []property // the uninterpreted properties of the record, in their original order
}

// LockMode determines what an attempt to delete a database does.
type LockMode string

// The lock modes.
const (
	Unlock               LockMode = "Unlock"
	PreventDeletesIgnore LockMode = "PreventDeletesIgnore" // nothing is deleted, and there is no error
	PreventDeletesError  LockMode = "PreventDeletesError"  // the deletion fails with a *LockModeError
)

func (m LockMode) valid() bool {
	return m == Unlock || m == PreventDeletesIgnore || m == PreventDeletesError
}

// Deletion indicates whether, and how, a database is being deleted.
type Deletion string

// The deletion states.
const (
	NotDeleting Deletion = "No"
	SoftDelete  Deletion = "SoftDelete" // the files are kept
	HardDelete  Deletion = "HardDelete" // the files are erased
)

// Topology lists the nodes that have a replica of a database. These nodes are its database group.
type Topology struct {
	Members     []string // node tags in the order of preference
	Promotables []string `json:",omitempty"` // nodes with new replicas that are still catching up
	// Rehabs lists former members that were away or fell behind, until they catch up.
	Rehabs []string `json:",omitempty"`
	// Mentors maps a promotable to the member that was assigned to bring it up to date.
	Mentors map[string]string `json:",omitempty"`
	// Leaving lists the replicas that are being deleted while the database remains.
	Leaving []Leaving `json:",omitempty"`
	Order   []string  `json:",omitempty"` // the fixed order of the members, if there is one
	// ReplicationFactor is the number of replicas. A replica and its replacement count as one.
	ReplicationFactor int
	TopologyID        string // identifies the group to clients; 22 characters of base64
	// the ID in the change vectors of cluster-wide transactions; 22 characters of base64
	ClusterTransactionID string
	Stamp                Stamp
	// Moves maps a draining node to the node that takes over its replica.
	Moves map[string]string `json:",omitempty"`
	// NodesModifiedAt is the time of the topology's last change, which clients read from the
	// record.
	NodesModifiedAt time.Time

	Dynamic   bool                `json:",omitempty"` // whether the observer replaces lost replicas
	Demotions map[string]Demotion `json:",omitempty"` // why each rehab was demoted
	// Replacements maps a node that the observer added to the node that it replaces, until one of
	// the two is removed.
	Replacements map[string]string `json:",omitempty"`
	// Added maps a node to the log index at which it got its replica. It omits the replicas that
	// were created with the database.
	Added map[string]uint64 `json:",omitempty"`
}

// Stamp identifies the log entry that last changed a topology.
type Stamp struct {
	Index, Term uint64
	At          time.Time
}

// modifiedBy returns a shallow copy of d whose Etag is the index of e.
func (d *Database) modifiedBy(e Entry) *Database {
	next := *d
	next.Etag = e.Index
	return &next
}

// Field returns the value of an opaque property of the record as it was put, or nil if there is
// none.
func (d *Database) Field(name string) []byte {
	for _, f := range d.opaqueProperties {
		if f.name == name {
			return f.value
		}
	}
	return nil
}
