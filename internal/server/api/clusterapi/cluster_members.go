package clusterapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/membership"
)

// getClusterTopology returns the nodes, the leader, and the state of this node's connections to its
// peers. Here Members, Promotables and Watchers are the roles of nodes in Raft (see state.Role),
// and not the roles of replicas in a database group.
func (h *handler) getClusterTopology(r *web.Request) error {
	st, leadership := h.server.Cluster().State(), h.server.Cluster().Leadership()
	r.Str(`{"Topology":{"TopologyId":`)
	r.Quote(st.ClusterID)
	r.Str(`,"AllNodes":`)
	h.writeNodeMap(r, st, func(state.Role) bool { return true })
	for _, group := range []struct {
		name string
		role state.Role
	}{{`,"Members":`, state.Member}, {`,"Promotables":`, state.Promotable}, {`,"Watchers":`, state.Watcher}} {
		r.Str(group.name)
		h.writeNodeMap(r, st, func(role state.Role) bool { return role == group.role })
	}
	r.Str(`,"LastNodeId":`)
	r.Quote(st.Nodes[len(st.Nodes)-1].Tag)
	r.IntField(`,"Etag":`, int64(st.TopologyEtag))
	r.IntField(`},"Etag":`, int64(st.TopologyEtag))
	r.Str(`,"Leader":`)
	if leadership.Leader == "" {
		r.Str(`null`)
	} else {
		r.Quote(leadership.Leader)
	}
	r.IntField(`,"LeaderShipDuration":`, h.now().Sub(leadership.Since).Milliseconds())
	r.Str(`,"CurrentState":`)
	r.Quote(string(leadership.Role))
	r.Str(`,"NodeTag":`)
	r.Quote(h.server.NodeTag())
	r.Str(`,"ServerRole":`)
	r.Quote(roleName(st, h.server.NodeTag()))
	r.IntField(`,"CurrentTerm":`, int64(leadership.Term))
	r.Str(`,"NodeLicenseDetails":{},"LastStateChangeReason":`)
	r.Quote(describeLeadership(st, leadership))
	r.Str(`,"Status":{`)
	for i, p := range h.server.Cluster().Peers(r.HTTP.Context()) {
		writePeerStatus(r.Response, i, p)
	}
	r.Str(`}}`)
	return nil
}

// writePeerStatus writes the i-th property of the Status object, which describes the connection to
// p.
func writePeerStatus(r *web.Response, i int, p cluster.Peer) {
	if i > 0 {
		r.Str(`,`)
	}
	r.Quote(p.Tag)
	r.Str(`:{"Name":`)
	r.Quote(p.Tag)
	r.Str(`,"Connected":`)
	r.Bool(p.Connected)
	r.TimeField(`,"LastSent":`, p.LastSent)
	r.TimeField(`,"LastReply":`, p.LastReply)
	r.IntField(`,"LastMatchingIndex":`, int64(p.MatchIndex))
	r.Str(`,"ErrorDetails":`)
	if p.Err == nil {
		r.Str(`null}`)
		return
	}
	r.Quote(p.Err.Error())
	r.Str(`}`)
}

// writeNodeMap writes a JSON object that maps tags to URLs, for the nodes whose role satisfies
// include.
func (h *handler) writeNodeMap(r *web.Request, st *state.State, include func(state.Role) bool) {
	r.Str(`{`)
	first := true
	for _, n := range st.Nodes {
		if !include(n.Role) {
			continue
		}
		if !first {
			r.Str(`,`)
		}
		first = false
		r.Quote(n.Tag)
		r.Str(`:`)
		r.Quote(h.nodeURL(r, st, n.Tag))
	}
	r.Str(`}`)
}

// roleName returns the name that clients use for the role of a node, or "None" for an unknown tag.
// state.Member needs a case of its own, because its value is the empty string.
func roleName(st *state.State, tag string) string {
	n, ok := st.Node(tag)
	switch {
	case !ok:
		return "None"
	case n.Role == state.Member:
		return "Member"
	}
	return string(n.Role)
}

// describeLeadership returns a short description of the cluster's leadership.
func describeLeadership(st *state.State, leadership cluster.Leadership) string {
	switch {
	case len(st.Nodes) == 1:
		return "leader of a single node cluster"
	case leadership.Leader == "":
		return "no leader"
	}
	return "node " + leadership.Leader + " leads"
}

// putNode adds a node to the cluster.
func (h *handler) putNode(r *web.Request) error {
	nodeURL := r.Params.Get("url")
	if nodeURL == "" {
		return &web.InvalidError{What: "parameter url", Want: "the URL of the node to add"}
	}
	watcher, err := r.BoolParam("watcher")
	if err != nil {
		return err
	}
	result, err := h.membership.AddNode(r.HTTP.Context(), r.RaftRequestID(), nodeURL, r.Params.Get("tag"), watcher)
	return h.writeMemberResult(r, result, err)
}

// changeNodeURL changes the URL of a node.
func (h *handler) changeNodeURL(r *web.Request) error {
	tag, nodeURL := r.Params.Get("nodeTag"), r.Params.Get("url")
	if tag == "" || nodeURL == "" {
		return &web.InvalidError{What: "parameters nodeTag and url", Want: "the tag of a node and the new URL of its HTTP API"}
	}
	result, err := h.membership.UpdateNodeURL(r.HTTP.Context(), r.RaftRequestID(), tag, nodeURL)
	return h.writeMemberResult(r, result, err)
}

func (h *handler) deleteNode(r *web.Request) error {
	removal, err := readRemoval(r)
	if err != nil {
		return err
	}
	result, warnings, err := h.membership.RemoveNode(r.HTTP.Context(), removal)
	return h.writeMemberResult(r, result, err, warnings...)
}

// readRemoval reads the parameters of a route that removes a node. The parameter "force" removes
// the node even if the cluster then loses its majority.
func readRemoval(r *web.Request) (membership.RemoveNodeRequest, error) {
	tag, err := nodeTagParam(r)
	if err != nil {
		return membership.RemoveNodeRequest{}, err
	}
	force, err := r.BoolParam("force")
	return membership.RemoveNodeRequest{Tag: tag, RequestID: r.RaftRequestID(), Force: force}, err
}

// promoteNode makes a node a voter in Raft.
func (h *handler) promoteNode(r *web.Request) error { return h.changeRole(r, state.Member) }

// demoteNode makes a node a watcher, which receives the Raft log but does not vote.
func (h *handler) demoteNode(r *web.Request) error { return h.changeRole(r, state.Watcher) }

// changeRole changes the Raft role of the node in the parameter "nodeTag". The parameter "force"
// makes the change even if the nodes that respond would not be a majority afterwards.
func (h *handler) changeRole(r *web.Request, role state.Role) error {
	tag, err := nodeTagParam(r)
	if err != nil {
		return err
	}
	force, err := r.BoolParam("force")
	if err != nil {
		return err
	}
	change := cluster.MemberChange{Role: &state.ChangeRole{Tag: tag, Role: role}, Request: r.RaftRequestID(), Force: force}
	result, err := h.membership.ChangeMembers(r.HTTP.Context(), change)
	return h.writeMemberResult(r, result, err)
}

func nodeTagParam(r *web.Request) (string, error) {
	tag := r.Params.Get("nodeTag")
	if tag == "" {
		return "", &web.InvalidError{What: "parameter nodeTag", Want: "the tag of a node, such as B"}
	}
	return tag, nil
}

// expectsEmptyResponse reports whether the request comes from one of RavenDB's official client
// libraries. On routes where these clients expect an empty response, they fail if it has a body.
func expectsEmptyResponse(r *web.Request) bool { return r.Client().IsLibrary() }

// writeMemberResult writes the result of a change to the cluster's nodes. If a node was removed,
// the result lists the databases that had no replica on any other node, and are therefore gone.
// RavenDB's clients get an empty response instead (see expectsEmptyResponse). If err is not nil,
// writeMemberResult writes nothing and returns err.
func (h *handler) writeMemberResult(r *web.Request, result cluster.MemberResult, err error, warnings ...string) error {
	if err != nil {
		return err
	}
	if expectsEmptyResponse(r) {
		r.NoContent()
		return nil
	}
	r.IntField(`{"RaftCommandIndex":`, int64(result.Index))
	r.Str(`,"NodeTag":`)
	r.Quote(result.Tag)
	r.Str(`,"RemovedDatabases":[`)
	for i, outcome := range result.Outcomes {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(outcome.Name)
	}
	r.Str(`]`)
	r.Warnings(warnings)
	r.Str(`}`)
	return nil
}

// bootstrapCluster does nothing, because a node is a single-node cluster from its first start.
func (h *handler) bootstrapCluster(r *web.Request) error {
	r.NoContent()
	return nil
}

// awaitRaftIndex responds once this node has applied the Raft log up to the given index.
func (h *handler) awaitRaftIndex(r *web.Request) error {
	index, err := r.Int64Param("index")
	if err != nil {
		return err
	}
	if index <= 0 {
		return &web.InvalidError{What: "parameter index", Value: r.Params.Get("index"), Want: "a RaftCommandIndex from an earlier response"}
	}
	if err := h.env.WaitRaftIndex(r, uint64(index)); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// reelectLeader makes the leader transfer its leadership to another voter.
func (h *handler) reelectLeader(r *web.Request) error {
	if err := h.membership.Reelect(r.HTTP.Context()); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// startElection makes this node start an election, as if its election timeout had passed.
func (h *handler) startElection(r *web.Request) error {
	if err := h.server.Cluster().Campaign(r.HTTP.Context()); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// putReplica adds a replica of a database on another node.
func (h *handler) putReplica(r *web.Request) error {
	return h.changeGroup(r, func(name string) (state.Command, error) {
		if mentor := r.Params.Get("mentor"); mentor != "" {
			return state.AddMentoredReplica{Name: name, Tag: r.Params.Get("node"), Mentor: mentor}, nil
		}
		return state.AddReplica{Name: name, Tag: r.Params.Get("node")}, nil
	})
}

// promoteReplica makes the replica of a database on the given node a member of its database group.
func (h *handler) promoteReplica(r *web.Request) error {
	return h.changeGroup(r, func(name string) (state.Command, error) {
		return state.PromoteReplica{Name: name, Tag: r.Params.Get("node")}, nil
	})
}

// reorderMembers sets the order in which clients prefer the nodes of a database. If Fixed is true
// in the body, that order is restored when a member returns after a failure. For RavenDB's clients,
// reorderMembers discards the response that changeGroup has written (see expectsEmptyResponse).
func (h *handler) reorderMembers(r *web.Request) error {
	err := h.changeGroup(r, func(name string) (state.Command, error) {
		body, err := r.ReadObject()
		if err != nil {
			return nil, err
		}
		order, err := namesField(body, "MembersOrder")
		if err != nil {
			return nil, err
		}
		fixed, err := web.BoolField(body, "Fixed")
		return state.ReorderMembers{Name: name, Order: order, Fixed: fixed}, err
	})
	if err == nil && expectsEmptyResponse(r) {
		r.Reset()
		r.NoContent()
	}
	return err
}

// modifyTopology places a database on exactly the nodes listed in the body. It treats Members,
// Promotables and Rehabs as one list of nodes, and requires only Members to be present. New
// replicas become members once they have caught up, regardless of which list names them.
func (h *handler) modifyTopology(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	var nodes []string
	for _, role := range []string{"Members", "Promotables", "Rehabs"} {
		if f, ok := body.Field(role); role != "Members" && (!ok || f.Kind() == jsondoc.Null) {
			continue
		}
		list, err := web.ArrayField(body, role, "node tags")
		if err != nil {
			return err
		}
		tags, err := stringItems(list, role)
		if err != nil {
			return err
		}
		nodes = append(nodes, tags...)
	}
	index, err := h.membership.MoveDatabase(r.HTTP.Context(), r.RaftRequestID(), name, nodes)
	if err != nil {
		return err
	}
	r.IntField(`{"RaftCommandIndex":`, int64(index))
	r.Str(`}`)
	return nil
}

// changeGroup proposes a change to the database group that the name parameter selects, and writes
// the resulting topology.
func (h *handler) changeGroup(r *web.Request, newCommand func(name string) (state.Command, error)) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	cmd, err := newCommand(name)
	if err != nil {
		return err
	}
	result, err := h.server.Propose(r.HTTP.Context(), r.RaftRequestID(), cmd)
	if err != nil {
		return err
	}
	var warnings []string
	if d, exists := h.server.Cluster().State().Database(name); exists && !d.IsStrict() {
		warnings = h.server.DatabaseSettings().StartWarnings(r.HTTP.Context(), name)
	}
	return h.writeDatabaseResult(r, name, result, warnings...)
}
