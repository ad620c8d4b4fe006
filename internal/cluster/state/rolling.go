package state

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// rollingIndexes is the property of the record that holds the unfinished deployments.
const rollingIndexes = "RollingIndexes"

// IndexDeployment is the progress of an index that the replicas build one at a time. Its JSON is
// the form that clients read.
type IndexDeployment struct {
	ActiveDeployments map[string]NodeDeployment // by node tag
	RaftCommandIndex  uint64                    // the log index of the change to the definition
}

// NodeDeployment is the progress of a deployment on one node. The times are in the format of
// documents, and nil until they are reached.
type NodeDeployment struct {
	State                            DeploymentState
	CreatedAt, StartedAt, FinishedAt *string
}

// DeploymentState is the state of a NodeDeployment.
type DeploymentState string

// The states of a NodeDeployment.
const (
	DeploymentPending DeploymentState = "Pending"
	DeploymentRunning DeploymentState = "Running"
	DeploymentDone    DeploymentState = "Done"
)

// FinishIndexDeployment records that the node with the given Tag has built an index, so that the
// next node can start. It has no effect if the deployment has ended or was superseded.
type FinishIndexDeployment struct {
	Name       string // database name
	Index, Tag string
	Deployment uint64 // IndexDeployment.RaftCommandIndex
}

// Type returns the command's name in the log.
func (FinishIndexDeployment) Type() string { return "FinishIndexDeployment" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (FinishIndexDeployment) ClusterVersion() int { return DurabilityVersion }

// PutsRollingIndex reports whether cmd puts an index whose deployment mode is Rolling. Below
// DurabilityVersion, all replicas build such an index at once.
func PutsRollingIndex(cmd Command) bool {
	put, ok := cmd.(PutIndexes)
	if !ok {
		return false
	}
	for _, definition := range parseIndexSummaries(put.Static) {
		if definition.rolling {
			return true
		}
	}
	return false
}

// IndexDeployments returns the unfinished deployments by index name, in a new map.
func (d *Database) IndexDeployments() map[string]IndexDeployment {
	var byName map[string]IndexDeployment
	if json.Unmarshal(d.Field(rollingIndexes), &byName) != nil {
		return nil
	}
	return byName
}

// PendingIndexes returns the indexes of d that the given node must not start to build yet. Only
// members wait: other replicas serve no clients, and must catch up to be promoted.
func (s *State) PendingIndexes(d *Database, tag string) (names []string) {
	if s.ClusterVersion() < DurabilityVersion || !slices.Contains(d.Topology.Members, tag) {
		return nil
	}
	for name, deployment := range d.IndexDeployments() {
		if deployment.ActiveDeployments[tag].State == DeploymentPending {
			names = append(names, name)
		}
	}
	return names
}

// indexSummary holds the parts of an index definition that matter to its deployment.
type indexSummary struct {
	name    string
	rolling bool
	content string // the properties that affect the entries of the index
}

// parseIndexSummaries parses a JSON object of definitions, and returns them by the Key of their
// names. It skips invalid definitions, which no node builds.
func parseIndexSummaries(text []byte) map[string]indexSummary {
	definitions, _ := parseOptionalObject(text)
	byKey := map[string]indexSummary{}
	for _, p := range definitions {
		var definition struct {
			indexContent
			DeploymentMode string
		}
		if json.Unmarshal(p.value, &definition) != nil {
			continue
		}
		definition.normalize()
		byKey[Key(p.name)] = indexSummary{
			name:    p.name,
			rolling: definition.DeploymentMode == "Rolling",
			content: string(MustMarshal(definition.indexContent)),
		}
	}
	return byKey
}

// withIndexDeployments returns s with the deployments started, advanced and ended as the command of
// e requires. previous is the State before that command. Deployments are derived in this one place,
// so that no command that changes definitions, groups or nodes can leave one stuck.
func (s *State) withIndexDeployments(previous *State, e Entry) *State {
	if s.ClusterVersion() < DurabilityVersion {
		return s
	}
	next := s
	for key, d := range s.databases {
		before := previous.databases[key]
		if before == nil {
			before = &Database{}
		}
		if d == before && len(d.Field(rollingIndexes)) <= len(emptyObject) {
			continue
		}
		if updated := s.updateDeployments(before, d, e); updated != d {
			next = next.withDatabase(updated)
		}
	}
	return next
}

// updateDeployments returns d with its deployments after e, or d itself if they are unchanged. It
// takes their progress from the earlier record, because a client may have replaced the whole record.
func (s *State) updateDeployments(before, d *Database, e Entry) *Database {
	now := e.At.UTC().Format("2006-01-02T15:04:05.0000000Z")
	deployments := currentDeployments(before, d, e.Index, now)
	if len(deployments) == 0 && len(d.Field(rollingIndexes)) <= len(emptyObject) {
		return d
	}
	if cmd, ok := e.Command.(FinishIndexDeployment); ok && Key(cmd.Name) == Key(d.Name) {
		deployments[cmd.Index].finish(cmd, now)
	}
	next := d.modifiedBy(e)
	next.opaqueProperties = slices.Clone(d.opaqueProperties)
	var unfinished []property
	for _, name := range slices.Sorted(maps.Keys(deployments)) {
		deployment := deployments[name]
		s.advanceDeployment(deployment.ActiveDeployments, &d.Topology, now)
		next.recordDeployment(name, deployment)
		if !deployment.isDone() {
			unfinished = append(unfinished, property{name, MustMarshal(deployment)})
		}
	}
	next.setObjectProperty(rollingIndexes, unfinished)
	if bytes.Equal(next.Field(rollingIndexes), d.Field(rollingIndexes)) &&
		bytes.Equal(next.Field(indexHistory), d.Field(indexHistory)) {
		return d
	}
	return next
}

// currentDeployments returns a new deployment for each rolling index of d that differs from its
// earlier definition, and the unfinished deployments of the other rolling indexes.
func currentDeployments(before, d *Database, logIndex uint64, now string) map[string]IndexDeployment {
	if !bytes.Contains(d.Field(staticIndexes), []byte(`"Rolling"`)) {
		return nil
	}
	oldDefinitions := parseIndexSummaries(before.Field(staticIndexes))
	unfinished := before.IndexDeployments()
	deployments := map[string]IndexDeployment{}
	for key, definition := range parseIndexSummaries(d.Field(staticIndexes)) {
		if !definition.rolling {
			continue
		}
		if old := oldDefinitions[key]; old.content == definition.content {
			if deployment, ok := unfinished[old.name]; ok {
				deployments[definition.name] = deployment
			}
			continue
		}
		nodes := map[string]NodeDeployment{}
		for _, tag := range d.Topology.Nodes() {
			nodes[tag] = NodeDeployment{State: DeploymentPending, CreatedAt: &now}
		}
		deployments[definition.name] = IndexDeployment{ActiveDeployments: nodes, RaftCommandIndex: logIndex}
	}
	return deployments
}

func (d IndexDeployment) finish(cmd FinishIndexDeployment, now string) {
	node, ok := d.ActiveDeployments[cmd.Tag]
	if !ok || node.State == DeploymentDone || d.RaftCommandIndex != cmd.Deployment {
		return
	}
	if node.StartedAt == nil { // the node did not have to wait for its turn
		node.StartedAt = node.CreatedAt
	}
	node.State, node.FinishedAt = DeploymentDone, &now
	d.ActiveDeployments[cmd.Tag] = node
}

func (d IndexDeployment) isDone() bool {
	for _, node := range d.ActiveDeployments {
		if node.State != DeploymentDone {
			return false
		}
	}
	return true
}

// advanceDeployment drops the nodes that have left the group, and takes the turn from a node that
// is away or no longer a member. If no node is running then, it starts the last available member,
// because clients prefer the first.
func (s *State) advanceDeployment(nodes map[string]NodeDeployment, t *Topology, now string) {
	isAvailable := func(tag string) bool {
		n, ok := s.Node(tag)
		return ok && !n.IsAway() && slices.Contains(t.Members, tag)
	}
	running := false
	for tag, node := range nodes {
		switch {
		case !t.Has(tag):
			delete(nodes, tag)
		case node.State != DeploymentRunning:
		case isAvailable(tag):
			running = true
		default:
			nodes[tag] = NodeDeployment{State: DeploymentPending, CreatedAt: node.CreatedAt}
		}
	}
	if running {
		return
	}
	for _, tag := range slices.Backward(t.Members) {
		if node := nodes[tag]; node.State == DeploymentPending && isAvailable(tag) {
			node.State, node.StartedAt = DeploymentRunning, &now
			nodes[tag] = node
			return
		}
	}
}

// recordDeployment copies the progress of a deployment to the newest version in the history of its
// index, if there is one. d.opaqueProperties must not be shared.
func (d *Database) recordDeployment(name string, deployment IndexDeployment) {
	history, _ := parseOptionalObject(d.Field(indexHistory))
	i := slices.IndexFunc(history, func(h property) bool { return Key(h.name) == Key(name) })
	var versions []json.RawMessage
	if i < 0 || json.Unmarshal(history[i].value, &versions) != nil || len(versions) == 0 {
		return
	}
	newest, _ := parseOptionalObject(versions[0])
	progress := property{"RollingDeployment", MustMarshal(deployment.ActiveDeployments)}
	newest, _ = mergeProperties(newest, []property{progress}, nil)
	versions[0] = encodeObject(newest)
	history[i].value = MustMarshal(versions)
	d.setObjectProperty(indexHistory, history)
}
