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
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// clusterStatusResponse describes the whole cluster as this node sees it. Sizes are in bytes.
type clusterStatusResponse struct {
	NodeTag   string
	Leader    *string
	Term      uint64
	Upgrade   cluster.Upgrade
	Nodes     []clusterNode
	Databases []clusterDatabase
	Events    []eventlog.Event

	// ObserverSuspended is true if an operator has suspended the observer, which changes database
	// groups when nodes fail and return (see package observer).
	ObserverSuspended bool
}

// clusterNode is the status of one node. Role is "Leader" for the leader, and otherwise the result
// of roleName. LastHeard is the time of the node's last health report, and AwaySince is the time at
// which the leader marked it as not responding.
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
	Unreached []string // tags of the nodes that are up, but to which the described node cannot connect
	Load      nodeLoad
}

// nodeLoad describes how busy a node is. CPU is the usage of the server process, and MachineCPU the
// usage of the whole machine. Both are fractions of all cores, from 0 to 1, or nil if unknown.
type nodeLoad struct {
	CPU                     *float64 `json:"Cpu"`
	MachineCPU              *float64 `json:"MachineCpu"`
	Memory, AvailableMemory int64
	RequestsPerSecond       float64
	PendingWrites           int
}

// clusterDatabase is the status of one database group. Leaving lists the nodes that are deleting
// their replica, and CatchingUp has an entry for each promotable and rehab.
type clusterDatabase struct {
	Name                     string
	Disabled                 bool
	Members, Promotables     []string
	Rehabs, Leaving          []string
	ReplicationFactor        int
	DynamicNodesDistribution bool
	SurvivesNodeLoss         bool
	ConsistencyMode          string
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

// getClusterStatus returns the status of all nodes and databases, and recent events. It takes the
// health and load of each node from its last gossiped report (monitor.NodeOverview.Record).
func (h *handler) getClusterStatus(r *web.Request) error {
	overview := h.monitor.ClusterOverview()
	status := clusterStatusResponse{
		NodeTag: h.server.NodeTag(), Leader: web.NilIfEmpty(overview.Leader), Term: overview.Term, Nodes: []clusterNode{}, Databases: []clusterDatabase{},
	}
	status.Events, _ = h.monitor.Events(eventlog.Query{Limit: statusEventsMax})
	status.Upgrade = h.server.Cluster().UpgradeStatus()
	for _, n := range overview.Nodes {
		node := clusterNode{
			Tag: n.Tag, URL: h.nodeURL(r, overview.State, n.Tag), Role: roleName(overview.State, n.Tag), Responds: n.Responsive,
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
		nodeState, _ := overview.State.Node(n.Tag)
		node.AwaySince, node.Draining = web.NilIfZero(nodeState.AwaySince), nodeState.Draining
		if n.Tag == overview.Leader {
			node.Role = "Leader"
		}
		if n.Err != nil {
			node.Error = web.NilIfEmpty(n.Err.Error())
		}
		status.Nodes = append(status.Nodes, node)
	}
	status.ObserverSuspended = overview.State.ObserverSuspended()
	h.addConnectionErrors(r.HTTP.Context(), status.Nodes)
	for d := range overview.State.Databases() {
		status.Databases = append(status.Databases, databaseStatus(&overview, d))
	}
	return r.JSON(status)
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
func databaseStatus(overview *monitor.ClusterOverview, d *state.Database) clusterDatabase {
	status := clusterDatabase{
		Name: d.Name, Disabled: d.Disabled, Members: append([]string{}, d.Topology.Members...),
		Promotables: append([]string{}, d.Topology.Promotables...),
		Replicas:    []clusterReplica{}, Links: []clusterLink{},
		Rehabs: append([]string{}, d.Topology.Rehabs...), Leaving: append([]string{}, overview.State.DeletingNodes(d.Name)...),
		CatchingUp:        catchUpStatuses(overview, d),
		ReplicationFactor: d.Topology.ReplicationFactor, DynamicNodesDistribution: d.Topology.Dynamic,
		SurvivesNodeLoss: survivesNodeLoss(d), ConsistencyMode: d.ConsistencyMode(),
	}
	for _, tag := range d.Topology.Nodes() {
		n, _ := overview.Node(tag)
		i := slices.IndexFunc(n.Record.Databases, func(r gossip.Database) bool { return r.Name == d.Name })
		if i < 0 {
			continue // The node has not reported, or does not have the database open.
		}
		replica := n.Record.Databases[i]
		status.Replicas = append(status.Replicas, clusterReplica{Node: tag, LastEtag: replica.Etag, Documents: replica.Documents})
		for _, link := range replica.Links {
			if d.Topology.Has(link.To) {
				status.Links = append(status.Links, clusterLink{
					From: tag, To: link.To, Connected: !link.IsDown && n.Responsive, Pending: link.Items, PendingBytes: link.Bytes,
					LagInMs: link.Lag.Milliseconds(), Reason: web.NilIfEmpty(lagReason(overview, d, n, link)),
				})
			}
		}
	}
	return status
}

// lagReason explains why the link's target replica lags behind the replica on the source node. It
// returns "" if the target is up to date, or if nothing is known to be wrong with the link.
func lagReason(overview *monitor.ClusterOverview, d *state.Database, source monitor.NodeOverview, link gossip.Link) string {
	target, _ := overview.Node(link.To)
	switch {
	case !source.Responsive:
		return fmt.Sprintf("Node %s does not respond.", source.Tag)
	case !target.Responsive:
		return fmt.Sprintf("Node %s does not respond.", target.Tag)
	case link.Items == 0 && !link.IsDown:
		return ""
	}
	for _, p := range target.Record.Problems {
		if p.Database == d.Name && !p.IsBackupProblem() || p.Database == "" && p.Kind == gossip.SlowDisk {
			return fmt.Sprintf("Node %s: %s", target.Tag, p.Text)
		}
	}
	if link.Error == "" && slices.Contains(d.Topology.Promotables, link.To) {
		return "The replica is new."
	}
	return link.Error
}
