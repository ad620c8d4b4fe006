package clusterapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor"
)

// clusterMetrics describes the whole cluster as this node sees it. Sizes are in bytes.
type clusterMetrics struct {
	NodeTag   string
	Leader    *string
	Term      uint64
	Upgrade   cluster.Upgrade
	Nodes     []clusterNode
	Databases []clusterDatabase
	Events    []eventlog.Event

	ObserverSuspended bool
}

type clusterNode struct {
	Tag       string
	URL       string `json:"Url"`
	Role      string
	Responds  bool
	LastHeard *time.Time
	AwaySince *time.Time
	Draining  bool
	Error     *string // why the node does not respond, or its report cannot be decoded
	Started   *time.Time
	Version   string
	Problems  []peers.Problem
	Unreached []string // tags of the nodes that this node cannot connect to
	Load      nodeLoad
}

type nodeLoad struct {
	CPU                     *float64 `json:"Cpu"`
	MachineCPU              *float64 `json:"MachineCpu"`
	Memory, AvailableMemory int64
	RequestsPerSecond       float64
	PendingWrites           int
}

type clusterDatabase struct {
	Name                     string
	Disabled                 bool
	Members, Promotables     []string
	Rehabs, Leaving          []string
	ReplicationFactor        int
	DynamicNodesDistribution bool
	SurvivesNodeLoss         bool
	CatchingUp               []catchingUp
	Replicas                 []clusterReplica
	Links                    []clusterLink
}

type clusterReplica struct {
	Node      string
	LastEtag  int64
	Documents int64
}

type clusterLink struct {
	From, To     string
	Connected    bool
	Pending      int64 // number of changes that To has not received
	PendingBytes int64 // approximate size of the pending changes
	LagInMs      int64
	Reason       *string // why To is lagging
}

// peerStatusTimeout limits the time spent finding out why a node does not respond. That requires a
// call into the Raft loop, which may be blocked on the disk.
const reasonTimeout = 500 * time.Millisecond

// getClusterStatus returns the status of all nodes and databases, and recent events.
func (h *handler) getClusterStatus(r *web.Request) error {
	o := h.monitor.ClusterOverview()
	told := clusterMetrics{NodeTag: h.server.NodeTag(), Leader: web.NilIfEmpty(o.Leader), Term: o.Term, Nodes: []clusterNode{}, Databases: []clusterDatabase{}}
	told.Events, _ = h.monitor.Events(eventlog.Query{Limit: statusEvents})
	told.Upgrade = h.server.Cluster().Upgrade()
	for _, n := range o.Nodes {
		one := clusterNode{
			Tag: n.Tag, URL: h.nodeURL(r, o.State, n.Tag), Role: roleName(o.State, n.Tag), Responds: n.Responds, LastHeard: web.NilIfZero(n.Heard),
			Started: web.NilIfZero(n.Record.Started), Version: n.Record.Version, Problems: append([]peers.Problem{}, n.Record.Problems...),
			Load: nodeLoad{
				CPU: n.Record.Load.CPU, MachineCPU: n.Record.Load.MachineCPU, Memory: n.Record.Load.MemoryBytes, AvailableMemory: n.Record.Load.AvailableBytes,
				RequestsPerSecond: n.Record.Load.RequestsPerSecond, PendingWrites: n.Record.Load.PendingWrites,
			},
		}
		one.Unreached = append([]string{}, n.Record.Unreached...)
		decided, _ := o.State.Node(n.Tag)
		one.AwaySince, one.Draining = web.NilIfZero(decided.AwaySince), decided.Draining
		if n.Tag == o.Leader {
			one.Role = "Leader"
		}
		if n.Err != nil {
			one.Error = web.NilIfEmpty(n.Err.Error())
		}
		told.Nodes = append(told.Nodes, one)
	}
	told.ObserverSuspended = o.State.ObserverSuspended()
	h.explainSilence(r.HTTP.Context(), told.Nodes)
	for d := range o.State.Databases() {
		told.Databases = append(told.Databases, databaseIn(&o, d))
	}
	return r.JSON(told)
}

// addConnectionErrors sets the Error of each unresponsive node to the reason why this node cannot
// connect to it, if that is known.
func (h *handler) explainSilence(ctx context.Context, nodes []clusterNode) {
	if !slices.ContainsFunc(nodes, func(n clusterNode) bool { return !n.Responds }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reasonTimeout)
	defer cancel()
	for _, p := range h.server.Cluster().Peers(ctx) {
		for i := range nodes {
			if n := &nodes[i]; n.Tag == p.Tag && !n.Responds && p.Err != nil {
				n.Error = web.NilIfEmpty(p.Err.Error())
			}
		}
	}
}

// databaseStatus combines the topology of d with the status that its nodes report for their
// replicas.
func databaseIn(o *monitor.ClusterOverview, d *state.Database) clusterDatabase {
	told := clusterDatabase{
		Name: d.Name, Disabled: d.Disabled, Members: append([]string{}, d.Topology.Members...), Promotables: append([]string{}, d.Topology.Promotables...),
		Replicas: []clusterReplica{}, Links: []clusterLink{},
		Rehabs: append([]string{}, d.Topology.Rehabs...), Leaving: append([]string{}, o.State.Deleting(d.Name)...), CatchingUp: catchingUpIn(o, d),
		ReplicationFactor: d.Topology.ReplicationFactor, DynamicNodesDistribution: d.Topology.Dynamic,
		SurvivesNodeLoss: survivesNodeLoss(d),
	}
	for _, tag := range d.Topology.Nodes() {
		n, _ := o.Node(tag)
		i := slices.IndexFunc(n.Record.Databases, func(r peers.Database) bool { return r.Name == d.Name })
		if i < 0 {
			continue // The node has not reported, or does not have the database open.
		}
		replica := n.Record.Databases[i]
		told.Replicas = append(told.Replicas, clusterReplica{Node: tag, LastEtag: replica.Etag, Documents: replica.Documents})
		for _, l := range replica.Links {
			if d.Topology.Has(l.To) {
				told.Links = append(told.Links, clusterLink{
					From: tag, To: l.To, Connected: !l.IsDown && n.Responds, Pending: l.Items, PendingBytes: l.Bytes, LagInMs: l.Lag.Milliseconds(), Reason: web.NilIfEmpty(reasonOf(o, d, n, l)),
				})
			}
		}
	}
	return told
}

// lagReason explains why the target of link l lags behind the replica on node from. It returns ""
// if the target is up to date or is only waiting for its turn.
func reasonOf(o *monitor.ClusterOverview, d *state.Database, from monitor.NodeOverview, l peers.Link) string {
	to, _ := o.Node(l.To)
	switch {
	case !from.Responds:
		return fmt.Sprintf("Node %s does not respond.", from.Tag)
	case !to.Responds:
		return fmt.Sprintf("Node %s does not respond.", to.Tag)
	case l.Items == 0 && !l.IsDown:
		return ""
	}
	for _, p := range to.Record.Problems {
		if p.Database == d.Name && !p.IsOfBackups() || p.Database == "" && p.Kind == peers.SlowDisk {
			return fmt.Sprintf("Node %s: %s", to.Tag, p.Text)
		}
	}
	if l.Error == "" && slices.Contains(d.Topology.Promotables, l.To) {
		return "The replica is new."
	}
	return l.Error
}
