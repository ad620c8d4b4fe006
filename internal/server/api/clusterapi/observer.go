package clusterapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/observer"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor"
)

// getDecisions lists the observer's decisions, newest first. The observer runs on the leader, and
// changes database groups when nodes fail and return (see package observer). The Index and Term of
// a decision identify its entry in the Raft log.
func (h *handler) getDecisions(r *web.Request) error {
	type decision struct {
		Index, Term     uint64
		Date            time.Time
		Action          state.Action
		Database, Node  *string
		Reason, Message string
	}
	st, leadership, database := h.server.Cluster().State(), h.server.Cluster().Leadership(), r.Params.Get("database")
	list := []decision{}
	for _, d := range slices.Backward(st.Decisions()) {
		if database == "" || state.Key(database) == state.Key(d.Database) {
			list = append(list, decision{
				Index: d.Index, Term: d.Term, Date: d.At, Action: d.Action, Database: web.NilIfEmpty(d.Database),
				Node: web.NilIfEmpty(d.Node), Reason: d.Reason, Message: d.Text(),
			})
		}
	}
	return r.JSON(struct {
		LeaderNode  *string
		Term        uint64
		Suspended   bool
		ObserverLog []decision
	}{web.NilIfEmpty(leadership.Leader), leadership.Term, st.ObserverSuspended(), list})
}

// suspendObserver suspends or resumes the observer's changes to database groups.
func (h *handler) suspendObserver(r *web.Request) error {
	suspended, err := requiredBoolParam(r, "value")
	if err != nil {
		return err
	}
	if _, err := h.server.Propose(r.HTTP.Context(), r.RaftRequestID(), state.SuspendObserver{Suspended: suspended}); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// setDynamicDistribution sets whether the observer replaces lost replicas of a database.
func (h *handler) setDynamicDistribution(r *web.Request) error {
	name, param := r.Params.Get("name"), "enabled"
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	if !r.Params.Has(param) && r.Params.Has("enable") { // Clients differ in the name of the parameter.
		param = "enable"
	}
	enabled, err := requiredBoolParam(r, param)
	if err != nil {
		return err
	}
	if _, err := h.server.Propose(r.HTTP.Context(), r.RaftRequestID(),
		state.SetDynamicDistribution{Name: name, Enabled: enabled}); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// requiredBoolParam is like Request.BoolParam, but returns an error if the parameter is missing.
func requiredBoolParam(r *web.Request, name string) (bool, error) {
	if r.Params.Get(name) == "" {
		return false, &web.InvalidError{What: "parameter " + name, Want: "true or false"}
	}
	return r.BoolParam(name)
}

// getMaintenanceStats returns the input to the observer's decisions: the status of each node and of
// each replica on it. A node is "Away" if the leader has marked it as not responding, and "Suspect"
// if it is not marked, but its last health report is too old for the observer to use.
func (h *handler) getMaintenanceStats(r *web.Request) error {
	type replica struct {
		Role                string
		Status              state.ReplicaStatus
		LastEtag, Documents int64
		Error               *string
	}
	type node struct {
		Status     string
		ReportedAt *time.Time
		Databases  map[string]replica
	}
	overview, stats := h.monitor.ClusterOverview(), map[string]node{}
	for i, n := range overview.Nodes {
		entry := node{Status: "Ok", ReportedAt: web.NilIfZero(n.LastReport), Databases: map[string]replica{}}
		switch {
		case overview.State.Nodes[i].IsAway():
			entry.Status = "Away"
		case h.monitor.IsSuspect(n):
			entry.Status = "Suspect"
		}
		for d := range overview.State.Databases() {
			if !d.Topology.Has(n.Tag) {
				continue
			}
			status, problem := replicaStatus(&overview, d, n.Tag)
			rep := replica{Role: replicaRole(d, n.Tag), Status: status, Error: web.NilIfEmpty(problem)}
			if j := slices.IndexFunc(n.Record.Databases, func(reported gossip.Database) bool { return reported.Name == d.Name }); j >= 0 {
				rep.LastEtag, rep.Documents = n.Record.Databases[j].Etag, n.Record.Databases[j].Documents
			}
			entry.Databases[d.Name] = rep
		}
		stats[n.Tag] = entry
	}
	return r.JSON(stats)
}

func replicaRole(d *state.Database, tag string) string {
	switch {
	case slices.Contains(d.Topology.Promotables, tag):
		return "Promotable"
	case slices.Contains(d.Topology.Rehabs, tag):
		return "Rehab"
	}
	return "Member"
}

// replicaStatus returns the status of the replica of d on the node with the given tag, and its
// problem, if any. That node counts as not responding if this node has no recent report from it, or
// if the leader has marked it as not responding (state.Node.AwaySince) and it has not reported
// since.
func replicaStatus(overview *monitor.ClusterOverview, d *state.Database, tag string) (status state.ReplicaStatus, problem string) {
	nodeState, _ := overview.State.Node(tag)
	n, _ := overview.Node(tag)
	if !n.Responsive || nodeState.IsAway() && !n.LastReport.After(nodeState.AwaySince) {
		return state.StatusNotResponding, ""
	}
	return observer.ReplicaStatus(d, tag, &n.Record)
}

// catchUpStatus describes a promotable or rehab replica in the cluster status. Node, Mentor and
// Replaces are node tags. Replaces is set if the observer has added this replica to replace the
// replica on another node.
type catchUpStatus struct {
	Node, Role       string
	Mentor, Replaces *string
	Status           state.ReplicaStatus
	Reason           *string // why the replica was demoted from member to rehab
}

func catchUpStatuses(overview *monitor.ClusterOverview, d *state.Database) []catchUpStatus {
	list := []catchUpStatus{}
	for _, tag := range slices.Concat(d.Topology.Promotables, d.Topology.Rehabs) {
		status, _ := replicaStatus(overview, d, tag)
		list = append(list, catchUpStatus{
			Node: tag, Role: replicaRole(d, tag), Mentor: web.NilIfEmpty(overview.State.Mentor(d, tag)),
			Replaces: web.NilIfEmpty(d.Topology.Replacements[tag]),
			Status:   status, Reason: web.NilIfEmpty(d.Topology.Demotions[tag].Reason),
		})
	}
	return list
}
