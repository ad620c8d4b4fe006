package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// DrainService is the name of the node-to-node service that returns a DrainProgress. The request is
// an index of the Raft log; the node waits until it has applied the log up to that index before it
// responds.
const DrainService = "drain"

// DrainProgress describes the progress of a node's drain.
type DrainProgress struct {
	NodeTag                string
	Draining, MoveReplicas bool
	SafeToStop             bool
	Waiting                []string // the reasons why the node is not yet safe to stop
	Warnings               []string // the consequences of stopping the node even when that is safe
	Databases              []ReplicaDrainStatus
}

// ReplicaDrainStatus is the status of a replica on a draining node.
type ReplicaDrainStatus struct {
	Name  string
	State string // one of the constants below
}

// The states of a ReplicaDrainStatus.
const (
	// drainReplicated means that all available members have the replica's writes.
	drainReplicated = "Replicated"
	// drainReplicating means that other members do not have all of the replica's writes yet, or
	// that this cannot be confirmed yet.
	drainReplicating = "Replicating"
	// drainSoleMember means that the database has no member on another node.
	drainSoleMember = "OnlyHere"
	// drainDisabled means that the database is disabled, and so does not replicate.
	drainDisabled = "Disabled"
	// drainFailed means that the replica cannot be opened or read.
	drainFailed = "Failed"
	// drainMoving means that the replica has yet to move to another node; see planMove.
	drainMoving = "Moving"
	// drainHandingOver means that the replica has left its group, and sends its last writes to the
	// other replicas before it is deleted.
	drainHandingOver = "HandingOver"
)

// DrainProgress returns the progress of a node's drain. It takes up to drainCheckTimeout while
// replicas lag. The error is a *state.NodeMissingError.
func (s *Service) DrainProgress(ctx context.Context, tag string) (DrainProgress, error) {
	st := s.cluster.State()
	node, ok := st.Node(tag)
	progress := newDrainProgress(node)
	switch {
	case !ok:
		return progress, &state.NodeMissingError{Tag: tag}
	case !node.Draining:
		return progress, nil
	case tag == s.cluster.Tag():
		return s.localDrainProgress(ctx), nil
	}
	if err := s.fetchDrainProgress(ctx, tag, st.Index, &progress); err != nil {
		progress = newDrainProgress(node)
		progress.Waiting = append(progress.Waiting, fmt.Sprintf("node %s does not respond: %v", tag, err))
	}
	return progress, nil
}

func newDrainProgress(n state.Node) DrainProgress {
	return DrainProgress{
		NodeTag: n.Tag, Draining: n.Draining, MoveReplicas: n.MovesReplicas, Waiting: []string{},
		Warnings: []string{}, Databases: []ReplicaDrainStatus{},
	}
}

// fetchDrainProgress requests the progress from the draining node. That node first applies the Raft
// log up to index, so that it knows about its drain.
func (s *Service) fetchDrainProgress(ctx context.Context, tag string, index uint64, progress *DrainProgress) error {
	ctx, cancel := context.WithTimeout(ctx, 3*drainCheckTimeout)
	defer cancel()
	return noderpc.Call(ctx, s.cluster, noderpc.Endpoint{Tag: tag, Service: DrainService}, index, progress)
}

// ServeDrainProgress handles a connection to DrainService.
func (s *Service) ServeDrainProgress(ctx context.Context, conn *transport.Conn) {
	ctx, cancel := context.WithTimeout(ctx, 3*drainCheckTimeout)
	defer cancel()
	noderpc.Serve(conn, func(index uint64) (DrainProgress, bool) {
		if s.cluster.WaitIndex(ctx, index) != nil {
			return DrainProgress{}, false
		}
		return s.localDrainProgress(ctx), true
	})
}

func (s *Service) localDrainProgress(ctx context.Context) DrainProgress {
	st := s.cluster.State()
	self, _ := st.Node(s.cluster.Tag())
	progress := newDrainProgress(self)
	if !self.Draining {
		return progress
	}
	ctx, cancel := context.WithTimeout(ctx, drainCheckTimeout)
	defer cancel()
	available := s.availableNodes(ctx, st)
	progress.checkQuorum(st, self, available)
	if s.cluster.Leadership().Role == raft.Leader && st.VoterCount() > 1 {
		progress.Waiting = append(progress.Waiting, "it is still the leader")
	}
	for d := range st.Databases() {
		_, isLeaving := d.Topology.LeavingReplica(self.Tag)
		switch {
		case isLeaving:
			progress.addWaiting(d, drainHandingOver, "it hands over its last writes")
		case !d.Topology.Has(self.Tag):
		case self.MovesReplicas:
			step := planMove(st, d, self.Tag, available)
			if progress.addWaiting(d, drainMoving, step.reason); step.losesReplica {
				progress.Warnings = append(progress.Warnings, fmt.Sprintf("database %q loses a replica: %s", d.Name, step.reason))
			}
		default:
			s.checkReplica(ctx, &progress, d, available)
		}
	}
	progress.SafeToStop = len(progress.Waiting) == 0
	return progress
}

// checkQuorum checks whether the available voters are a majority of all voters once this node has
// stopped. If they are not, it adds a reason to p.Waiting, or a warning to p.Warnings if waiting
// would not help.
func (p *DrainProgress) checkQuorum(st *state.State, self state.Node, available map[string]bool) {
	var unavailable []string
	for _, n := range st.Nodes {
		if n.Role == state.Member && n.Tag != self.Tag && !available[n.Tag] {
			unavailable = append(unavailable, n.Tag)
		}
	}
	switch voters := st.VoterCount(); {
	case self.Role != state.Member || 2*(voters-1-len(unavailable)) > voters:
	case len(unavailable) == 0:
		// No other voter is unavailable, so waiting would not help. This is the case with one or
		// two voters.
		p.Warnings = append(p.Warnings, fmt.Sprintf("the cluster has no majority while node %s is down", self.Tag))
	default:
		p.Waiting = append(p.Waiting, "the cluster would lose its majority; unreachable or draining: "+strings.Join(unavailable, ", "))
	}
}

// checkReplica records whether the available members have all writes to this node's replica of d,
// whether clients have written to the replica within drainQuietPeriod, and whether tasks still have
// to move. It waits for lagging members until ctx ends.
func (s *Service) checkReplica(ctx context.Context, progress *DrainProgress, d *state.Database, available map[string]bool) {
	others := slices.DeleteFunc(slices.Clone(d.Topology.Members), func(tag string) bool { return tag == progress.NodeTag })
	switch {
	case len(others) == 0:
		progress.addWarning(d, drainSoleMember, fmt.Sprintf("has no member on another node, and is unavailable while node %s is down", progress.NodeTag))
		return
	case d.Disabled:
		progress.addWarning(d, drainDisabled, "is disabled: writes that it has not replicated stay on this node")
		return
	}
	if others = slices.DeleteFunc(others, func(tag string) bool { return !available[tag] }); len(others) == 0 {
		progress.addWaiting(d, drainReplicating, "its other members are unreachable or draining")
		return
	}
	if err := s.node.AwaitLoad(ctx, d.Name); err != nil {
		progress.addWaiting(d, drainReplicating, "it is being loaded")
		return
	}
	var lastEtag int64
	rep, err := s.replicas.Await(ctx, d.Name)
	if err == nil {
		err = rep.DB.View(func(tx *storage.ReadTx) (err error) { lastEtag, err = rep.DB.Store().LastEtag(tx); return err })
	}
	if err != nil {
		progress.addWarning(d, drainFailed, fmt.Sprintf("cannot be read: writes that it has not replicated stay on this node (%v)", err))
		return
	}
	st, jobs := s.cluster.State(), rep.Jobs.States()
	for _, t := range d.Tasks {
		// A task still has to move if this node has claimed it (t.Holder), but another node should
		// run it now (nextOwner). A disabled task does not move, so do not wait for it.
		isActive := t.Kind == state.SubscriptionKind ||
			slices.ContainsFunc(jobs, func(j job.State) bool { return j.Name == t.Name && j.Enabled })
		if nextOwner := st.TaskOwner(d, *t).Tag; isActive && t.Holder == progress.NodeTag && nextOwner != progress.NodeTag && nextOwner != "" {
			progress.Waiting = append(progress.Waiting, fmt.Sprintf("database %q: task %s is moving to node %s", d.Name, t.Name, nextOwner))
		}
	}
	for {
		links := rep.Links.States()
		if slices.ContainsFunc(links, func(l replication.LinkState) bool {
			return slices.Contains(others, l.Tag) && s.now().Sub(l.LastWrite) < drainQuietPeriod
		}) {
			progress.addWaiting(d, drainReplicating, "clients still write to this node")
			return
		}
		lagging := slices.DeleteFunc(slices.Clone(others), func(tag string) bool {
			return slices.ContainsFunc(links, func(l replication.LinkState) bool {
				return l.Tag == tag && l.Connected && l.AcknowledgedEtag >= lastEtag
			})
		})
		if len(lagging) == 0 {
			progress.Databases = append(progress.Databases, ReplicaDrainStatus{Name: d.Name, State: drainReplicated})
			return
		}
		if !sleep(ctx, replicaPollInterval) {
			progress.addWaiting(d, drainReplicating, "its last writes have not reached "+strings.Join(lagging, ", "))
			return
		}
	}
}

// addWaiting lists d with a status, and adds a reason why the node is not safe to stop.
func (p *DrainProgress) addWaiting(d *state.Database, status, reason string) {
	p.Databases = append(p.Databases, ReplicaDrainStatus{Name: d.Name, State: status})
	p.Waiting = append(p.Waiting, fmt.Sprintf("database %q: %s", d.Name, reason))
}

// addWarning lists d with a status, and adds a warning, which does not affect SafeToStop.
func (p *DrainProgress) addWarning(d *state.Database, status, text string) {
	p.Databases = append(p.Databases, ReplicaDrainStatus{Name: d.Name, State: status})
	p.Warnings = append(p.Warnings, fmt.Sprintf("database %q %s", d.Name, text))
}
