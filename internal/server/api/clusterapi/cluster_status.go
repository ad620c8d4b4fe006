package clusterapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor"
)

// clusterStatusResponse describes the whole cluster as this node sees it. Sizes are in bytes.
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

// clusterNode is the status of one node. LastHeard is the time of its last report, and AwaySince is
// the time at which the leader marked it as not responding.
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
	Problems  []gossip.Problem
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

// clusterDatabase is the status of one database group. Leaving lists the nodes that are deleting
// their replica.
type clusterDatabase struct {
	Name                     string
	Disabled                 bool
	Members, Promotables     []string
	Rehabs, Leaving          []string
	ReplicationFactor        int
	DynamicNodesDistribution bool
	SurvivesNodeLoss         bool
	CatchingUp               []catchUpStatus
	Replicas                 []clusterReplica
	Links                    []clusterLink
}

type clusterReplica struct {
	Node      string
	LastEtag  int64
	Documents int64
}

// clusterLink is the status of replication from one replica to another.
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
const peerStatusTimeout = 500 * time.Millisecond

// getClusterStatus returns the status of all nodes and databases, and recent events.
func (h *handler) getClusterStatus(r *web.Request) error {
	o := h.monitor.ClusterOverview()
	metrics := clusterMetrics{
		NodeTag: h.server.NodeTag(), Leader: web.NilIfEmpty(o.Leader), Term: o.Term, Nodes: []clusterNode{}, Databases: []clusterDatabase{},
	}
	metrics.Events, _ = h.monitor.Events(eventlog.Query{Limit: statusEventsMax})
	metrics.Upgrade = h.server.Cluster().Upgrade()
	for _, n := range o.Nodes {
		node := clusterNode{
			Tag: n.Tag, URL: h.nodeURL(r, o.State, n.Tag), Role: roleName(o.State, n.Tag), Responds: n.Responsive,
			LastHeard: web.NilIfZero(n.LastReport),
			Started:   web.NilIfZero(n.Record.Started), Version: n.Record.Version,
			Problems: append([]gossip.Problem{}, n.Record.Problems...),
			Load: nodeLoad{
				CPU: n.Record.Load.CPU, MachineCPU: n.Record.Load.MachineCPU, Memory: n.Record.Load.MemoryBytes,
				AvailableMemory:   n.Record.Load.AvailableBytes,
				RequestsPerSecond: n.Record.Load.RequestsPerSecond, PendingWrites: n.Record.Load.PendingWrites,
			},
		}
		node.Unreached = append([]string{}, n.Record.Unreached...)
		member, _ := o.State.Node(n.Tag)
		node.AwaySince, node.Draining = web.NilIfZero(member.AwaySince), member.Draining
		if n.Tag == o.Leader {
			node.Role = "Leader"
		}
		if n.Err != nil {
			node.Error = web.NilIfEmpty(n.Err.Error())
		}
		metrics.Nodes = append(metrics.Nodes, node)
	}
	metrics.ObserverSuspended = o.State.ObserverSuspended()
	h.addConnectionErrors(r.HTTP.Context(), metrics.Nodes)
	for d := range o.State.Databases() {
		metrics.Databases = append(metrics.Databases, databaseStatus(&o, d))
	}
	return r.JSON(metrics)
}

// addConnectionErrors sets the Error of each unresponsive node to the reason why this node cannot
// connect to it, if that is known.
func (h *handler) addConnectionErrors(ctx context.Context, nodes []clusterNode) {
	if !slices.ContainsFunc(nodes, func(n clusterNode) bool { return !n.Responds }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, peerStatusTimeout)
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
func databaseStatus(o *monitor.ClusterOverview, d *state.Database) clusterDatabase {
	status := clusterDatabase{
		Name: d.Name, Disabled: d.Disabled, Members: append([]string{}, d.Topology.Members...),
		Promotables: append([]string{}, d.Topology.Promotables...),
		Replicas:    []clusterReplica{}, Links: []clusterLink{},
		Rehabs: append([]string{}, d.Topology.Rehabs...), Leaving: append([]string{}, o.State.DeletingNodes(d.Name)...),
		CatchingUp:        catchUpStatuses(o, d),
		ReplicationFactor: d.Topology.ReplicationFactor, DynamicNodesDistribution: d.Topology.Dynamic,
		SurvivesNodeLoss: survivesNodeLoss(d),
	}
	for _, tag := range d.Topology.Nodes() {
		n, _ := o.Node(tag)
		i := slices.IndexFunc(n.Record.Databases, func(r gossip.Database) bool { return r.Name == d.Name })
		if i < 0 {
			continue // The node has not reported, or does not have the database open.
		}
		replica := n.Record.Databases[i]
		status.Replicas = append(status.Replicas, clusterReplica{Node: tag, LastEtag: replica.Etag, Documents: replica.Documents})
		for _, l := range replica.Links {
			if d.Topology.Has(l.To) {
				status.Links = append(status.Links, clusterLink{
					From: tag, To: l.To, Connected: !l.IsDown && n.Responsive, Pending: l.Items, PendingBytes: l.Bytes,
					LagInMs: l.Lag.Milliseconds(), Reason: web.NilIfEmpty(lagReason(o, d, n, l)),
				})
			}
		}
	}
	return status
}

// lagReason explains why the target of link lags behind the replica on node from. It returns "" if
// the target is up to date, or if nothing is known to be wrong with the link.
func lagReason(o *monitor.ClusterOverview, d *state.Database, from monitor.NodeOverview, l gossip.Link) string {
	to, _ := o.Node(l.To)
	switch {
	case !from.Responsive:
		return fmt.Sprintf("Node %s does not respond.", from.Tag)
	case !to.Responsive:
		return fmt.Sprintf("Node %s does not respond.", to.Tag)
	case l.Items == 0 && !l.IsDown:
		return ""
	}
	for _, p := range to.Record.Problems {
		if p.Database == d.Name && !p.IsBackupProblem() || p.Database == "" && p.Kind == gossip.SlowDisk {
			return fmt.Sprintf("Node %s: %s", to.Tag, p.Text)
		}
	}
	if l.Error == "" && slices.Contains(d.Topology.Promotables, l.To) {
		return "The replica is new."
	}
	return l.Error
}
