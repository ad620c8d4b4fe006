package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Format versions of storedState. A build rejects a version above its newestFormatVersion.
// AppendState writes the lowest version that can represent the State. An older build can therefore
// read a snapshot unless it contains something that the older build would silently drop.
const (
	singleNodeFormatVersion = 1 // one node, which never had peers
	// multiNodeFormatVersion is for a cluster that has, or once had, several nodes.
	multiNodeFormatVersion = 2
	recoveredFormatVersion = 3 // recovered from the loss of a majority
	// securedFormatVersion is for a cluster that has security records (see State.Secured).
	securedFormatVersion       = 4
	raisedFormatVersion        = 5 // with a cluster version that was raised from its initial value
	subscriptionsFormatVersion = 6 // with cluster version 3
	backupsFormatVersion       = 7 // with cluster version 4
	newestFormatVersion        = 8 // with cluster version 5 or later
)

// storedState is the form of a State in snapshots. It is documented in
// docs/internals/format/raft.md.
type storedState struct {
	Version        int
	ClusterVersion int `json:",omitempty"`
	Index          uint64
	ClusterID      string
	Nodes          []Node
	TopologyEtag   uint64
	LastTag        string               `json:",omitempty"`
	Removed        []Node               `json:",omitempty"`
	Reserved       []Reservation        `json:",omitempty"`
	Recoveries     []string             `json:",omitempty"`
	Client         *ClientConfiguration `json:",omitempty"`
	CodeEtag       uint64               `json:",omitempty"`
	// Analyzers and Sorters are JSON objects. Both are omitted if there never was any server-wide
	// code.
	Analyzers    json.RawMessage           `json:",omitempty"`
	Sorters      json.RawMessage           `json:",omitempty"`
	Security     map[string]*SecurityTable `json:",omitempty"`
	Observer     observerState             `json:",omitzero"`
	Backups      []ServerWideBackup        `json:",omitempty"`
	Replications []ServerWideReplication   `json:",omitempty"`
	Silences     []Silence                 `json:",omitempty"`
	Databases    []storedDatabase
	Requests     []appliedRequest
}

// storedDatabase is the form of a Database in snapshots.
type storedDatabase struct {
	Name      string
	ID        string
	Etag      uint64
	Disabled  bool
	LockMode  LockMode
	Deletion  Deletion
	Encrypted bool `json:",omitempty"`
	Topology  Topology
	Settings  map[string]string
	Client    *ClientConfiguration `json:",omitempty"`
	Tasks     []*Task              `json:",omitempty"`
	Rest      json.RawMessage      // the opaque properties, as a JSON object

	Subscriptions     []Subscription `json:",omitempty"`
	SubscriptionsEtag uint64         `json:",omitempty"`
	Backups           []Backup       `json:",omitempty"`

	Restore *Restore `json:",omitempty"`

	Ongoing           []OngoingTask      `json:",omitempty"`
	ConnectionStrings []ConnectionString `json:",omitempty"`

	StrictSince uint64 `json:",omitempty"`

	UniqueConstraints []UniqueConstraint `json:",omitempty"`
	UniqueEtag        uint64             `json:",omitempty"`
}

// AppendState appends the snapshot encoding of s to dst. Equal States have equal encodings.
func AppendState(dst []byte, s *State) []byte {
	stored := storedState{
		Version: singleNodeFormatVersion, Index: s.Index, ClusterID: s.ClusterID, Nodes: s.Nodes,
		TopologyEtag: s.TopologyEtag, LastTag: s.LastTag, Removed: s.Removed,
		Recoveries: s.Recoveries, Client: s.Client, Databases: []storedDatabase{}, Requests: s.requests,
	}
	stored.Observer = s.observer
	stored.Silences = s.silences
	if s.LastTag != "" {
		stored.Version = multiNodeFormatVersion
	}
	if len(s.Recoveries) > 0 {
		stored.Version = recoveredFormatVersion
	}
	if s.Secured() {
		stored.Version, stored.Security = securedFormatVersion, s.security
	}
	if s.version > 0 {
		stored.Version, stored.ClusterVersion = raisedFormatVersion, s.version
		stored.Reserved = s.reservations
	}
	if s.version >= SubscriptionsVersion {
		stored.Version = subscriptionsFormatVersion
	}
	if s.version >= BackupsVersion {
		stored.Version, stored.Backups = backupsFormatVersion, s.ServerWideBackups
	}
	if s.version >= OngoingVersion {
		stored.Version, stored.Replications = newestFormatVersion, s.ServerWideReplications
	}
	if s.CodeEtag > 0 {
		stored.CodeEtag, stored.Analyzers, stored.Sorters = s.CodeEtag, s.Code(nil, Analyzers), s.Code(nil, Sorters)
	}
	for d := range s.AllDatabases() {
		stored.Databases = append(stored.Databases, storedDatabase{
			Name: d.Name, ID: d.ID, Etag: d.Etag, Disabled: d.Disabled, LockMode: d.LockMode, Deletion: d.Deletion,
			Encrypted: d.Encrypted, Topology: d.Topology, Settings: d.Settings, Client: d.Client, Tasks: d.Tasks, Rest: encodeObject(d.opaqueProperties),
			Subscriptions: d.Subscriptions, SubscriptionsEtag: d.SubscriptionsEtag, Backups: d.Backups,
			Restore: d.Restore, Ongoing: d.Ongoing, ConnectionStrings: d.ConnectionStrings, StrictSince: d.StrictSince,
			UniqueConstraints: d.UniqueConstraints, UniqueEtag: d.UniqueEtag,
		})
	}
	return append(dst, MustMarshal(stored)...)
}

// DecodeState decodes the output of AppendState. Errors: *DecodeError, *NewerVersionError.
func DecodeState(data []byte) (*State, error) {
	var stored storedState
	err := json.Unmarshal(data, &stored)
	if err != nil { // a later format may use other types for its fields, so decode only the version
		stored.Version = decodeFormatVersion(data)
	}
	if stored.Version > newestFormatVersion {
		return nil, &NewerVersionError{What: "cluster state", Version: stored.Version, Known: newestFormatVersion}
	}
	if err != nil {
		return nil, &DecodeError{What: "cluster state", Cause: err}
	}
	s, err := stored.toState()
	if err != nil {
		return nil, &DecodeError{What: "cluster state", Cause: err}
	}
	return s, nil
}

// decodeFormatVersion returns the format version in data, or 0 if there is none.
func decodeFormatVersion(data []byte) int {
	var head struct{ Version int }
	if json.Unmarshal(data, &head) != nil {
		return 0
	}
	return head.Version
}

// toState validates a decoded snapshot, and converts it to a State.
func (stored *storedState) toState() (*State, error) {
	s := &State{
		Index: stored.Index, ClusterID: stored.ClusterID, Nodes: stored.Nodes, TopologyEtag: stored.TopologyEtag,
		LastTag: stored.LastTag, Removed: stored.Removed, Recoveries: stored.Recoveries, Client: stored.Client,
		databases: make(map[string]*Database, len(stored.Databases)), requests: stored.Requests,
		reservations: stored.Reserved, security: stored.Security, version: stored.ClusterVersion, ownersIndex: stored.Index,
		ServerWideBackups:      stored.Backups,
		ServerWideReplications: stored.Replications,
		silences:               stored.Silences,
	}
	if len(s.Nodes) == 0 || s.ClusterID == "" {
		return nil, errors.New("it has no nodes or no cluster ID")
	}
	for _, n := range s.Nodes {
		if !validTag(n.Tag) {
			return nil, fmt.Errorf("node tag %q is invalid", n.Tag)
		}
		if !IsEncodableTime(n.AwaySince) {
			return nil, fmt.Errorf("node %s has a time out of range", n.Tag)
		}
	}
	if !slices.IsSortedFunc(s.Nodes, func(a, b Node) int { return cmp.Compare(a.Tag, b.Tag) }) {
		return nil, errors.New("its nodes are not sorted")
	}
	if s.observer = stored.Observer; slices.ContainsFunc(s.Decisions(), func(d Decision) bool { return !IsEncodableTime(d.At) }) {
		return nil, errors.New("a decision has a time out of range")
	}
	if err := cmp.Or(s.loadCode(stored), stored.checkBackups(), stored.checkOngoing(), stored.checkSilences()); err != nil {
		return nil, err
	}
	for i := range stored.Databases {
		d, err := stored.Databases[i].toDatabase()
		if err != nil {
			return nil, err
		}
		if _, ok := s.databases[Key(d.Name)]; ok {
			return nil, fmt.Errorf("database %q is listed twice", d.Name)
		}
		s.databases[Key(d.Name)] = d
	}
	return s, nil
}

func (s *State) loadCode(stored *storedState) error {
	if stored.CodeEtag == 0 {
		return nil
	}
	s.CodeEtag, s.code = stored.CodeEtag, map[CodeKind][]property{}
	for kind, text := range map[CodeKind]json.RawMessage{Analyzers: stored.Analyzers, Sorters: stored.Sorters} {
		fields, err := parseObject(text)
		if err != nil {
			return fmt.Errorf("%s: %w", kind, err)
		}
		s.code[kind] = fields
	}
	return nil
}

func (stored *storedDatabase) toDatabase() (*Database, error) {
	if err := ValidateName(stored.Name); err != nil {
		return nil, err
	}
	if !validDatabaseID(stored.ID) || !stored.LockMode.valid() {
		return nil, fmt.Errorf("database %q has the ID %q and the lock mode %q", stored.Name, stored.ID, stored.LockMode)
	}
	if !IsEncodableTime(stored.Topology.Stamp.At) || !IsEncodableTime(stored.Topology.NodesModifiedAt) {
		return nil, fmt.Errorf("database %q has times out of range", stored.Name)
	}
	switch stored.Deletion {
	case NotDeleting, SoftDelete, HardDelete:
	default:
		return nil, fmt.Errorf("database %q has the invalid deletion state %q", stored.Name, stored.Deletion)
	}
	opaque, err := parseObject(stored.Rest)
	if err = cmp.Or(err, stored.Restore.check(), stored.sortAndCheckTasks()); err != nil {
		return nil, fmt.Errorf("database %q: %w", stored.Name, err)
	}
	return &Database{
		Name: stored.Name, ID: stored.ID, Etag: stored.Etag, Disabled: stored.Disabled, LockMode: stored.LockMode,
		Deletion: stored.Deletion, Encrypted: stored.Encrypted, Topology: stored.Topology, Settings: stored.Settings,
		Client: stored.Client, Tasks: stored.Tasks, opaqueProperties: opaque,
		Subscriptions: stored.Subscriptions, SubscriptionsEtag: stored.SubscriptionsEtag, Backups: stored.Backups, Restore: stored.Restore,
		Ongoing: stored.Ongoing, ConnectionStrings: stored.ConnectionStrings, StrictSince: stored.StrictSince,
		UniqueConstraints: stored.UniqueConstraints, UniqueEtag: stored.UniqueEtag,
	}, nil
}

// sortAndCheckTasks sorts the tasks and checks that the subscriptions are sorted, because binary
// searches rely on both orders. Older builds stored tasks in the order in which they were created.
func (stored *storedDatabase) sortAndCheckTasks() error {
	if slices.Contains(stored.Tasks, nil) {
		return errors.New("a task is null")
	}
	slices.SortStableFunc(stored.Tasks, func(a, b *Task) int { return a.Compare(b.TaskName) })
	for i := 1; i < len(stored.Subscriptions); i++ {
		if compareKeys(stored.Subscriptions[i-1].Name, stored.Subscriptions[i].Name) >= 0 {
			return errors.New("its subscriptions are not sorted")
		}
	}
	return nil
}
