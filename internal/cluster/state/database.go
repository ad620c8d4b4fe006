package state

import "time"

// Database is what the cluster has decided about one database: its record. It is immutable.
type Database struct {
	Name     string
	ID       string // 22 characters of base64, in change vectors
	Etag     uint64 // of the record: the log index of its last change
	Disabled bool
	LockMode LockMode
	Deletion Deletion
	// Encrypted says that each copy is encrypted, all of them with one key. It is decided when the database is made.
	Encrypted bool
	Topology  Topology
	Settings  map[string]string    // keys as they were given, known or not
	Client    *ClientConfiguration // nil when it has none of its own
	// Tasks are those that something was decided about, sorted by kind and name; see Task. One that has not changed keeps its pointer.
	Tasks []*Task

	Subscriptions     []Subscription // sorted by the keys of their names
	SubscriptionsEtag uint64         // the log index of the last change of that list

	Backups []Backup // its own schedules and the server-wide ones that reach it, sorted by ID
	Restore *Restore // nil unless it comes from a backup

	Ongoing           []OngoingTask      // its own and the server-wide ones that reach it, sorted by Key
	ConnectionStrings []ConnectionString // likewise, sorted by type and name

	rest []field // other members of the record as they were put, in their order
}

// LockMode says what an attempt to delete a database does.
type LockMode string

// The lock modes.
const (
	Unlock               LockMode = "Unlock"
	PreventDeletesIgnore LockMode = "PreventDeletesIgnore" // nothing is deleted, no error
	PreventDeletesError  LockMode = "PreventDeletesError"  // *LockModeError
)

func (m LockMode) valid() bool {
	return m == Unlock || m == PreventDeletesIgnore || m == PreventDeletesError
}

// Deletion says whether a database is on its way out.
type Deletion string

// The stages.
const (
	NotDeleting Deletion = "No"
	SoftDelete  Deletion = "SoftDelete" // files stay
	HardDelete  Deletion = "HardDelete" // files are erased
)

// Topology says which nodes hold a database.
type Topology struct {
	Members              []string          // node tags in the order of preference
	Promotables          []string          `json:",omitempty"` // nodes whose copies are being filled
	Rehabs               []string          `json:",omitempty"` // former members that were away or fell behind, until they are up to date again
	Mentors              map[string]string `json:",omitempty"` // for a promotable, the member that was assigned to feed it
	Leaving              []Leaving         `json:",omitempty"` // copies that are being deleted, while the database stays
	Order                []string          `json:",omitempty"` // of the members, if it is fixed
	ReplicationFactor    int
	TopologyID           string // 22 characters of base64
	ClusterTransactionID string // 22 characters of base64
	Stamp                Stamp
	Moves                map[string]string `json:",omitempty"` // for a node whose replicas move, the one that takes its place
	NodesModifiedAt      time.Time

	Dynamic      bool                `json:",omitempty"` // the observer replaces replicas that are lost
	Demotions    map[string]Demotion `json:",omitempty"` // why each rehab is one
	Replacements map[string]string   `json:",omitempty"` // for a node that the observer has added, the one that it replaces, until one of the two is removed
	Added        map[string]uint64   `json:",omitempty"` // the log index at which a node got its replica, if that was after the database was created
}

// Stamp says when a topology was decided.
type Stamp struct {
	Index, Term uint64
	At          time.Time
}

// changed returns a copy of d that says it was changed by entry e.
func (d *Database) changed(e Entry) *Database {
	next := *d
	next.Etag = e.Index
	return &next
}

// Field returns a member of the record that the cluster only keeps, as it was put; nil when there is none.
func (d *Database) Field(name string) []byte {
	for _, f := range d.rest {
		if f.name == name {
			return f.value
		}
	}
	return nil
}
