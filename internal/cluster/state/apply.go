package state

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Entry is a command with its position in the log and the metadata of its proposal.
type Entry struct {
	Index, Term uint64
	Command     Command // nil in a new leader's first entry
	// RequestID identifies one logical request of a client. If a command with this ID has
	// succeeded, and is among the last requestsMax that are remembered, a second command with the
	// same ID has no effect, and returns the result of the first. RequestID is empty if the request
	// will not be retried.
	RequestID string
	At        time.Time // when it was proposed, by the proposer's clock
	// SealedFor is the ID of the encrypted database with whose key the command's names and values
	// are sealed. It is empty for a plaintext command.
	SealedFor string
}

// Result is the result of applying a command.
type Result struct {
	// Index is the index of the command's log entry. For a retried request, it is the index of the
	// first attempt.
	Index uint64
	// Outcomes has one element for each database, or other item such as a node, that the command
	// named, in the same order.
	Outcomes []Outcome `json:",omitempty"`
	// Err is the reason why the command was rejected, or nil if it took effect.
	Err error `json:"-"`
}

// Outcome is the result of a command for one of the databases, or other items, that it named.
type Outcome struct {
	Name   string
	Done   bool
	Reason string `json:",omitempty"` // why Done is false
}

// Apply returns the State after e, and the result of e's command. It is pure: equal arguments give
// equal results, on every node and in every replay. It does not modify s.
//
// An entry without a command, such as a new leader's first entry, only advances the index. So does
// a rejected command. For a command of another package, call State.WithIndex instead.
//
// After a successful command, Apply updates the derived parts of the State:
//   - the rolling deployments of indexes (see withIndexDeployments);
//   - Database.StrictSince (see withConsistencyModes);
//   - the home nodes of backup tasks (see assignBackupHomes);
//   - State.ownersIndex, on which SameOwnersAs relies;
//   - State.progressSaves, on which OnlyProgressSince relies.
//
// A command about individual tasks changes no other task's owner, so it leaves ownersIndex alone.
// Among these commands, only ChangeTask can affect a home node.
func Apply(s *State, e Entry) (*State, Result) {
	if previous, ok := s.findRequest(e.RequestID); ok {
		return s.WithIndex(e.Index), previous
	}
	next, outcomes, err := applyCommand(s, e)
	result := Result{Index: e.Index, Outcomes: outcomes, Err: err}
	if err != nil {
		return s.WithIndex(e.Index), result
	}
	if err := next.checkUniqueConstraints(e, outcomes); err != nil {
		return s.WithIndex(e.Index), Result{Index: e.Index, Err: err}
	}
	next = next.WithIndex(e.Index)
	switch cmd := e.Command.(type) {
	case SaveTasks:
		if !cmd.releasesAny() {
			next.progressSaves = s.progressSaves + 1
		}
	case ClaimTasks, CreateSubscription, UpdateSubscription, DeleteSubscription:
	case ChangeTask:
		next.assignBackupHomes()
	default:
		next = next.withIndexDeployments(s, e).withConsistencyModes(s, e)
		next.assignBackupHomes()
		next.ownersIndex = e.Index
	}
	if e.RequestID != "" {
		next.recordRequest(appliedRequest{ID: e.RequestID, Result: result})
	}
	return next, result
}

// WithIndex returns a copy of s whose applied index is index. It assumes that the entry at that
// index may have changed anything, so in the copy, OnlyProgressSince reports false for every
// earlier index.
func (s *State) WithIndex(index uint64) *State {
	next := *s
	next.Index, next.progressSaves = index, 0
	return &next
}

// WithProgress is like WithIndex, for an entry that OnlyProgressSince disregards.
func (s *State) WithProgress(index uint64) *State {
	next := s.WithIndex(index)
	next.progressSaves = s.progressSaves + 1
	return next
}

// OnlyProgressSince reports whether the entries after index only saved the progress of tasks, or
// ordered the writes of strict databases. Such entries can arrive hundreds of times per second, and
// most callers can ignore them. It may report false when it does not know.
func (s *State) OnlyProgressSince(index uint64) bool {
	return index <= s.Index && s.Index-index <= s.progressSaves
}

// SameOwnersAs reports whether each task has the same owner as in olderState, not counting tasks
// that have themselves changed. It may report false when it does not know.
func (s *State) SameOwnersAs(olderState *State) bool {
	return s.ownersIndex == olderState.ownersIndex && s.ClusterID == olderState.ClusterID && s.TopologyEtag == olderState.TopologyEtag
}

// applyCommand applies the command of e. The result may be s itself, and its index is not updated
// yet.
func applyCommand(s *State, e Entry) (*State, []Outcome, error) {
	switch cmd := e.Command.(type) {
	case nil:
		return s, nil, nil
	case CreateDatabase:
		return s.createDatabase(e, cmd)
	case UpdateDatabase:
		return s.updateDatabase(e, cmd)
	case DeleteDatabases:
		return s.deleteDatabases(e, cmd)
	case BeginRestore:
		return s.beginRestore(e, cmd)
	case FinishRestore:
		return s.finishRestore(e, cmd)
	case AbandonRestore:
		return s.abandonRestore(e, cmd)
	case ResumeTasks:
		return s.resumeTasks(e, cmd)
	case ConfirmDeletion:
		return s.confirmDeletion(cmd)
	case SetDisabled:
		return s.setDisabled(e, cmd)
	case SetLockMode:
		return s.setLockMode(e, cmd)
	case PutSettings:
		return s.putSettings(e, cmd)
	case PutClientConfiguration:
		return s.putClientConfiguration(e, cmd)
	case PutRecordFields:
		return s.putRecordFields(e, cmd)
	case PutIndexes:
		return s.putIndexes(e, cmd)
	case FinishIndexDeployment:
		return s, nil, nil // see withIndexDeployments
	case AddUniqueConstraint:
		return s.addUniqueConstraint(e, cmd)
	case AdvanceUniqueConstraint:
		return s.advanceUniqueConstraint(e, cmd)
	case DeleteUniqueConstraint:
		return s.deleteUniqueConstraint(e, cmd)
	case PutCode:
		return s.putCode(e, cmd)
	case ChangeSecurity:
		return s.changeSecurity(e, cmd)
	case SetNodeURL:
		return s.setNodeURL(e, cmd)
	case AddNode:
		return s.addNode(e, cmd)
	case ChangeRole:
		return s.changeRole(e, cmd)
	case RemoveNode:
		return s.removeNode(e, cmd)
	case AddReplica:
		return s.addReplica(e, cmd)
	case PromoteReplica:
		return s.promoteReplica(e, cmd)
	case ClaimTasks:
		return s.claimTasks(e, cmd)
	case SaveTasks:
		return s.saveTasks(cmd)
	case ChangeTask:
		return s.changeTask(e, cmd)
	case CreateSubscription:
		return s.createSubscription(e, cmd)
	case UpdateSubscription:
		return s.updateSubscription(e, cmd)
	case DeleteSubscription:
		return s.deleteSubscription(e, cmd)
	case PutBackup:
		return s.putBackup(e, cmd)
	case DeleteBackup:
		return s.deleteBackup(e, cmd)
	case PutServerWideBackup:
		return s.putServerWideBackup(e, cmd)
	case DeleteServerWideBackup:
		return s.deleteServerWideBackup(e, cmd)
	case PutOngoingTask:
		return s.putOngoingTask(e, cmd)
	case DeleteOngoingTask:
		return s.deleteOngoingTask(e, cmd)
	case PutConnectionString:
		return s.putConnectionString(e, cmd)
	case DeleteConnectionString:
		return s.deleteConnectionString(e, cmd)
	case PutServerWideReplication:
		return s.putServerWideReplication(e, cmd)
	case DeleteServerWideReplication:
		return s.deleteServerWideReplication(e, cmd)
	case ReorderMembers:
		return s.reorderMembers(e, cmd)
	case AddMentoredReplica:
		return s.addMentoredReplica(e, cmd)
	case SetDynamicDistribution:
		return s.setDynamicDistribution(e, cmd)
	case Regroup:
		return s.regroup(e, cmd)
	case SuspendObserver:
		return s.suspendObserver(e, cmd)
	case SilenceAlert:
		return s.silenceAlert(e, cmd)
	case RaiseVersion:
		return s.raiseVersion(cmd)
	case SetAway:
		return s.setAway(e, cmd)
	case MoveReplica:
		return s.moveReplica(e, cmd)
	case ReserveTag:
		return s.reserveTag(cmd)
	case SetDraining:
		return s.setDraining(e, cmd)
	}
	panic(fmt.Sprintf("BUG: no apply for %T", e.Command))
}

// doneOutcomes returns the outcomes of a command that has succeeded for the single item name.
func doneOutcomes(name string) []Outcome { return []Outcome{{Name: name, Done: true}} }

func (s *State) createDatabase(e Entry, cmd CreateDatabase) (*State, []Outcome, error) {
	if err := ValidateName(cmd.Name); err != nil {
		return nil, nil, err
	}
	if d, ok := s.databases[Key(cmd.Name)]; ok {
		exists := &DatabaseExistsError{Name: d.Name}
		if d.Deletion != NotDeleting {
			exists.Deleting = s.DeletingNodes(d.Name)
		}
		return nil, nil, exists
	}
	for _, id := range []string{cmd.DatabaseID, cmd.TopologyID, cmd.ClusterTransactionID} {
		if !validDatabaseID(id) {
			return nil, nil, &InvalidCommandError{Field: "DatabaseID", Reason: fmt.Sprintf("%q must be 16 bytes in base64", id)}
		}
	}
	r, err := parseRecord(cmd.Record)
	if err != nil {
		return nil, nil, err
	}
	if r.encrypted != nil && *r.encrypted != cmd.Encrypted {
		return nil, nil, &InvalidCommandError{Field: "Record.Encrypted", Reason: "does not match how the database would be stored"}
	}
	members, err := s.chooseMembers(r.members, cmd.ReplicationFactor, cmd.Prefer)
	if err != nil {
		return nil, nil, err
	}
	d := &Database{
		Name: cmd.Name, ID: cmd.DatabaseID, Deletion: NotDeleting, Encrypted: cmd.Encrypted,
		Topology: Topology{
			Members: members, ReplicationFactor: len(members), TopologyID: cmd.TopologyID, ClusterTransactionID: cmd.ClusterTransactionID,
			Stamp: Stamp{Index: e.Index, Term: e.Term, At: e.At}, NodesModifiedAt: e.At,
		},
	}
	if d.Topology.Dynamic, err = s.useDynamicDistribution(r, cmd.Encrypted, len(members)); err != nil {
		return nil, nil, err
	}
	if d, err = d.withRecord(e, r); err != nil {
		return nil, nil, err
	}
	for _, b := range s.ServerWideBackups {
		d = d.withServerWideBackupUnlessExcluded(e, b)
	}
	for _, r := range s.ServerWideReplications {
		if !databaseKeySet(r.Excluded)[Key(d.Name)] {
			d = d.withReplication(e, r)
		}
	}
	return s.withDatabase(d), doneOutcomes(d.Name), nil
}

// chooseMembers returns the nodes for a new database. If requested is not empty, it validates and
// returns those nodes. Otherwise it picks replicationFactor nodes, and at least one: first the node
// with preferredTag, and then the nodes with the fewest replicas. Nodes that are away or draining
// come last, even if preferred.
func (s *State) chooseMembers(requested []string, replicationFactor int, preferredTag string) ([]string, error) {
	for i, tag := range requested {
		if _, ok := s.findNode(tag); !ok {
			return nil, &NodeMissingError{Tag: tag}
		}
		if slices.Contains(requested[:i], tag) {
			return nil, &InvalidCommandError{Field: "Record.Topology", Reason: fmt.Sprintf("member %s is listed twice", tag)}
		}
	}
	if len(requested) > 0 {
		return requested, nil
	}
	replicationFactor = max(replicationFactor, 1)
	if replicationFactor > len(s.Nodes) {
		return nil, &InvalidCommandError{
			Field: "replicationFactor", Reason: fmt.Sprintf("%d replicas need as many nodes, but the cluster has %d", replicationFactor, len(s.Nodes)),
		}
	}
	replicaCounts := map[string]int{}
	for _, d := range s.databases {
		for _, tag := range d.Topology.Nodes() {
			replicaCounts[tag]++
		}
	}
	nodes := slices.Clone(s.Nodes)
	slices.SortStableFunc(nodes, func(a, b Node) int {
		if c := cmp.Compare(boolToInt(a.IsAway() || a.Draining), boolToInt(b.IsAway() || b.Draining)); c != 0 {
			return c
		}
		if (a.Tag == preferredTag) != (b.Tag == preferredTag) {
			return cmp.Compare(boolToInt(b.Tag == preferredTag), boolToInt(a.Tag == preferredTag))
		}
		return cmp.Compare(replicaCounts[a.Tag], replicaCounts[b.Tag])
	})
	members := make([]string, replicationFactor)
	for i := range members {
		members[i] = nodes[i].Tag
	}
	return members, nil
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (s *State) updateDatabase(e Entry, cmd UpdateDatabase) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if err := d.CheckEtag(cmd.Expected); err != nil {
		return nil, nil, err
	}
	r, err := parseRecord(cmd.Record)
	if err != nil {
		return nil, nil, err
	}
	if r.encrypted != nil && *r.encrypted != d.Encrypted {
		return nil, nil, &InvalidCommandError{
			Field: "Record.Encrypted", Reason: "cannot be changed; create a new database with or without encryption, and copy the documents",
		}
	}
	if d, err = d.withRecord(e, r); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(d.Name), nil
}

// withRecord returns a copy of d in which the properties that a client may set are taken from r.
func (d *Database) withRecord(e Entry, r record) (*Database, error) {
	client, err := updateClientConfiguration(d.Client, r.client, e.Index)
	if err != nil {
		return nil, err
	}
	next := d.modifiedBy(e)
	next.Disabled, next.LockMode, next.Settings, next.Client, next.opaqueProperties = r.disabled, r.lockMode, r.settings, client, r.opaqueProperties
	next.dropOpaqueUniqueProperty()
	return next, nil
}

func (s *State) deleteDatabases(e Entry, cmd DeleteDatabases) (*State, []Outcome, error) {
	list, err := s.findAll(cmd.Names)
	if err != nil {
		return nil, nil, err
	}
	for _, d := range list {
		if d.LockMode == PreventDeletesError && !cmd.IgnoreLock {
			return nil, nil, &LockModeError{Name: d.Name}
		}
		for _, tag := range cmd.FromNodes {
			if !d.Topology.Has(tag) {
				return nil, nil, &NodeMissingError{Tag: tag, Database: d.Name}
			}
		}
	}
	next, outcomes := s, make([]Outcome, 0, len(list))
	for _, d := range list {
		if d.LockMode == PreventDeletesIgnore && !cmd.IgnoreLock {
			outcomes = append(outcomes, Outcome{
				Name: d.Name, Reason: "cannot be deleted because of the set lock mode (PreventDeletesIgnore)",
			})
			continue
		}
		next = next.withDatabase(d.withDeletion(e, s.ClusterVersion(), cmd))
		outcomes = append(outcomes, Outcome{Name: d.Name, Done: true})
	}
	return next, outcomes, nil
}

// withDeletion returns a copy of d that is marked for deletion. If cmd names only some of its
// nodes, only their replicas are marked.
func (d *Database) withDeletion(e Entry, clusterVersion int, cmd DeleteDatabases) *Database {
	if len(cmd.FromNodes) > 0 &&
		slices.ContainsFunc(d.Topology.Nodes(), func(tag string) bool { return !slices.Contains(cmd.FromNodes, tag) }) {
		return d.dropReplicas(e, clusterVersion, cmd.FromNodes, cmd.HardDelete)
	}
	next := d.modifiedBy(e)
	next.Deletion = SoftDelete
	// The files of an unfinished restore are always erased, or a later database with this name
	// would adopt them as its data.
	if cmd.HardDelete || d.IsRestoring() {
		next.Deletion = HardDelete
	}
	return next
}

// confirmDeletion removes the node's replica from the topology. The last confirmation removes the
// database from the State, which frees its name.
func (s *State) confirmDeletion(cmd ConfirmDeletion) (*State, []Outcome, error) {
	d, ok := s.databases[Key(cmd.Name)]
	if !ok || d.ID != cmd.DatabaseID {
		return s, nil, nil
	}
	next := *d
	isTag := func(tag string) bool { return tag == cmd.Tag }
	if _, isLeaving := d.Topology.LeavingReplica(cmd.Tag); isLeaving {
		next.Topology.finishLeaving(cmd.Tag)
	} else {
		if d.Deletion == NotDeleting || !d.Topology.Has(cmd.Tag) {
			return s, nil, nil
		}
		next.Topology.Members = slices.DeleteFunc(slices.Clone(d.Topology.Members), isTag)
		next.Topology.Promotables = slices.DeleteFunc(slices.Clone(d.Topology.Promotables), isTag)
		next.Topology.Rehabs = slices.DeleteFunc(slices.Clone(d.Topology.Rehabs), isTag)
	}
	if !next.Topology.isEmpty() {
		return s.withDatabase(&next), doneOutcomes(d.Name), nil
	}
	return s.withoutDatabase(d.Name), doneOutcomes(d.Name), nil
}

func (s *State) setDisabled(e Entry, cmd SetDisabled) (*State, []Outcome, error) {
	if err := checkNameCount(cmd.Names); err != nil {
		return nil, nil, err
	}
	next, outcomes := s, make([]Outcome, 0, len(cmd.Names))
	for _, name := range cmd.Names {
		d, err := next.Find(name)
		if err != nil {
			outcomes = append(outcomes, Outcome{Name: name, Reason: err.Error()})
			continue
		}
		outcomes = append(outcomes, Outcome{Name: d.Name, Done: true})
		if d.Disabled != cmd.Disabled {
			changed := d.modifiedBy(e)
			changed.Disabled = cmd.Disabled
			next = next.withDatabase(changed)
		}
	}
	return next, outcomes, nil
}

func (s *State) setLockMode(e Entry, cmd SetLockMode) (*State, []Outcome, error) {
	if !cmd.Mode.valid() {
		return nil, nil, &InvalidCommandError{
			Field: "Mode", Reason: fmt.Sprintf("%q is not Unlock, PreventDeletesIgnore or PreventDeletesError", cmd.Mode),
		}
	}
	list, err := s.findAll(cmd.Names)
	if err != nil {
		return nil, nil, err
	}
	next, outcomes := s, make([]Outcome, 0, len(list))
	for _, d := range list {
		changed := d.modifiedBy(e)
		changed.LockMode = cmd.Mode
		next = next.withDatabase(changed)
		outcomes = append(outcomes, Outcome{Name: d.Name, Done: true})
	}
	return next, outcomes, nil
}

func (s *State) putSettings(e Entry, cmd PutSettings) (*State, []Outcome, error) {
	d, err := s.findWithEtag(cmd.Name, cmd.Expected)
	if err != nil {
		return nil, nil, err
	}
	settings, err := ParseSettings(cmd.Settings)
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Settings", Reason: err.Error()}
	}
	next := d.modifiedBy(e)
	next.Settings = settings
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

func (s *State) putClientConfiguration(e Entry, cmd PutClientConfiguration) (*State, []Outcome, error) {
	client, err := newClientConfiguration(cmd.Configuration, e.Index)
	if err != nil {
		return nil, nil, err
	}
	if cmd.Name == "" {
		next := *s
		next.Client = client
		return &next, nil, nil
	}
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	next := d.modifiedBy(e)
	next.Client = client
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

func (s *State) putRecordFields(e Entry, cmd PutRecordFields) (*State, []Outcome, error) {
	d, err := s.findWithEtag(cmd.Name, cmd.Expected)
	if err != nil {
		return nil, nil, err
	}
	properties, err := parseObject(cmd.Fields)
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Fields", Reason: err.Error()}
	}
	next := d.modifiedBy(e)
	next.opaqueProperties = slices.Clone(d.opaqueProperties)
	for _, p := range properties {
		if isInterpreted(p.name) {
			return nil, nil, &InvalidCommandError{Field: p.name, Reason: "has a command of its own, or cannot be changed"}
		}
		next.opaqueProperties = slices.DeleteFunc(next.opaqueProperties, func(old property) bool { return old.name == p.name })
		if string(p.value) != "null" {
			next.opaqueProperties = append(next.opaqueProperties, p)
		}
	}
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// Find returns the named database, or a *DatabaseMissingError.
func (s *State) Find(name string) (*Database, error) {
	d, ok := s.Database(name)
	if !ok {
		return nil, &DatabaseMissingError{Name: name}
	}
	return d, nil
}

// findAll returns the named databases, without duplicates.
func (s *State) findAll(names []string) ([]*Database, error) {
	if err := checkNameCount(names); err != nil {
		return nil, err
	}
	var list []*Database
	for _, name := range names {
		d, err := s.Find(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(list, d) {
			list = append(list, d)
		}
	}
	return list, nil
}

func checkNameCount(names []string) error {
	if len(names) == 0 || len(names) > namesMax {
		return &InvalidCommandError{Field: "DatabaseNames", Reason: fmt.Sprintf("has %d names, but must have 1 to %d", len(names), namesMax)}
	}
	return nil
}
