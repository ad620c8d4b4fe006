package api

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
)

// getClusterTopology lists the nodes, who leads, and how this node is connected to the others.
func (h *handler) getClusterTopology(r *request) error {
	st, lead := h.server.Cluster().State(), h.server.Cluster().Leadership()
	r.str(`{"Topology":{"TopologyId":`)
	r.quote(st.ClusterID)
	r.str(`,"AllNodes":`)
	h.nodeMap(r, st, func(state.Role) bool { return true })
	for _, of := range []struct {
		name string
		role state.Role
	}{{`,"Members":`, state.Member}, {`,"Promotables":`, state.Promotable}, {`,"Watchers":`, state.Watcher}} {
		r.str(of.name)
		h.nodeMap(r, st, func(role state.Role) bool { return role == of.role })
	}
	r.str(`,"LastNodeId":`)
	r.quote(st.Nodes[len(st.Nodes)-1].Tag)
	r.member(`,"Etag":`, int64(st.TopologyEtag))
	r.member(`},"Etag":`, int64(st.TopologyEtag))
	r.str(`,"Leader":`)
	if lead.Leader == "" {
		r.str(`null`)
	} else {
		r.quote(lead.Leader)
	}
	r.member(`,"LeaderShipDuration":`, h.now().Sub(lead.Since).Milliseconds())
	r.str(`,"CurrentState":`)
	r.quote(string(lead.Role))
	r.str(`,"NodeTag":`)
	r.quote(h.server.NodeTag())
	r.str(`,"ServerRole":`)
	r.quote(roleName(st, h.server.NodeTag()))
	r.member(`,"CurrentTerm":`, int64(lead.Term))
	r.str(`,"NodeLicenseDetails":{},"LastStateChangeReason":`)
	r.quote(clusterStatus(st, lead))
	r.str(`,"Status":{`)
	for i, p := range h.server.Cluster().Peers(r.http.Context()) {
		r.peerStatus(i, p)
	}
	r.str(`}}`)
	return nil
}

func (r *reply) peerStatus(i int, p cluster.Peer) {
	if i > 0 {
		r.str(`,`)
	}
	r.quote(p.Tag)
	r.str(`:{"Name":`)
	r.quote(p.Tag)
	r.str(`,"Connected":`)
	r.bool(p.Connected)
	r.moment(`,"LastSent":`, p.LastSent)
	r.moment(`,"LastReply":`, p.LastReply)
	r.member(`,"LastMatchingIndex":`, int64(p.Matches))
	r.str(`,"ErrorDetails":`)
	if p.Err == nil {
		r.str(`null}`)
		return
	}
	r.quote(p.Err.Error())
	r.str(`}`)
}

// nodeMap writes the JSON object from tags to addresses of the nodes with some role.
func (h *handler) nodeMap(r *request, st *state.State, has func(state.Role) bool) {
	r.str(`{`)
	first := true
	for _, n := range st.Nodes {
		if !has(n.Role) {
			continue
		}
		if !first {
			r.str(`,`)
		}
		first = false
		r.quote(n.Tag)
		r.str(`:`)
		r.quote(h.nodeURL(r, st, n.Tag))
	}
	r.str(`}`)
}

// roleName returns the role of a node as clients know it.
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

// clusterStatus says in a few words how things stand.
func clusterStatus(st *state.State, lead cluster.Leadership) string {
	switch {
	case len(st.Nodes) == 1:
		return "leader of a single node cluster"
	case lead.Leader == "":
		return "no leader"
	}
	return "node " + lead.Leader + " leads"
}

// putNode lets a node join.
func (h *handler) putNode(r *request) error {
	nodeURL := r.params.get("url")
	if nodeURL == "" {
		return &invalidError{what: "parameter url", want: "the URL of the node that shall join"}
	}
	watcher, err := r.boolParam("watcher")
	if err != nil {
		return err
	}
	result, err := h.server.AddNode(r.http.Context(), r.raftRequestID(), nodeURL, r.params.get("tag"), watcher)
	return h.memberResult(r, result, err)
}

// moveNode says where a node is now.
func (h *handler) moveNode(r *request) error {
	tag, nodeURL := r.params.get("nodeTag"), r.params.get("url")
	if tag == "" || nodeURL == "" {
		return &invalidError{what: "parameters nodeTag and url", want: "the tag of a node and the new URL of its HTTP API"}
	}
	result, err := h.server.MoveNode(r.http.Context(), r.raftRequestID(), tag, nodeURL)
	return h.memberResult(r, result, err)
}

func (h *handler) deleteNode(r *request) error {
	removal, err := r.removal()
	if err != nil {
		return err
	}
	result, warnings, err := h.server.RemoveNode(r.http.Context(), removal)
	return h.memberResult(r, result, err, warnings...)
}

// removal reads the parameters of a route that removes a node.
func (r *request) removal() (server.Removal, error) {
	tag, err := r.nodeTagParam()
	if err != nil {
		return server.Removal{}, err
	}
	force, err := r.boolParam("force")
	return server.Removal{Tag: tag, RequestID: r.raftRequestID(), Force: force}, err
}

func (h *handler) promoteNode(r *request) error { return h.changeRole(r, state.Member) }

func (h *handler) demoteNode(r *request) error { return h.changeRole(r, state.Watcher) }

func (h *handler) changeRole(r *request, role state.Role) error {
	tag, err := r.nodeTagParam()
	if err != nil {
		return err
	}
	force, err := r.boolParam("force")
	if err != nil {
		return err
	}
	change := cluster.MemberChange{Role: &state.ChangeRole{Tag: tag, Role: role}, Request: r.raftRequestID(), Force: force}
	result, err := h.server.ChangeMembers(r.http.Context(), change)
	return h.memberResult(r, result, err)
}

func (r *request) nodeTagParam() (string, error) {
	tag := r.params.get("nodeTag")
	if tag == "" {
		return "", &invalidError{what: "parameter nodeTag", want: "the tag of a node, such as B"}
	}
	return tag, nil
}

// wantsNoAnswer tells whether an official client asks: where these expect an empty answer, they fail at any other.
func (r *request) wantsNoAnswer() bool { return r.header["Raven-Client-Version"] != nil }

// memberResult tells what became of a change of members, and which databases have left the cluster with a node.
func (h *handler) memberResult(r *request, result cluster.MemberResult, err error, warnings ...string) error {
	if err != nil {
		return err
	}
	if r.wantsNoAnswer() {
		r.noContent()
		return nil
	}
	r.member(`{"RaftCommandIndex":`, int64(result.Index))
	r.str(`,"NodeTag":`)
	r.quote(result.Tag)
	r.str(`,"RemovedDatabases":[`)
	for i, o := range result.Outcomes {
		if i > 0 {
			r.str(`,`)
		}
		r.quote(o.Name)
	}
	r.str(`]`)
	r.warnings(warnings)
	r.str(`}`)
	return nil
}

// bootstrapCluster does nothing: a node is a cluster of one from its first start.
func (h *handler) bootstrapCluster(r *request) error {
	r.noContent()
	return nil
}

// awaitIndex answers when this node has applied the cluster's log up to an index.
func (h *handler) awaitIndex(r *request) error {
	index, err := r.int64Param("index")
	if err != nil {
		return err
	}
	if index <= 0 {
		return &invalidError{what: "parameter index", value: r.params.get("index"), want: "a RaftCommandIndex that a node has answered"}
	}
	if err := h.waitIndex(r, uint64(index)); err != nil {
		return err
	}
	r.noContent()
	return nil
}

func (h *handler) reelectLeader(r *request) error {
	if err := h.server.Reelect(r.http.Context()); err != nil {
		return err
	}
	r.noContent()
	return nil
}

func (h *handler) startElection(r *request) error {
	if err := h.server.Cluster().Campaign(r.http.Context()); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// putReplica puts a copy of a database on another node.
func (h *handler) putReplica(r *request) error {
	return h.changeGroup(r, func(name string) (state.Command, error) {
		if mentor := r.params.get("mentor"); mentor != "" {
			return state.AddMentoredReplica{Name: name, Tag: r.params.get("node"), Mentor: mentor}, nil
		}
		return state.AddReplica{Name: name, Tag: r.params.get("node")}, nil
	})
}

func (h *handler) promoteReplica(r *request) error {
	return h.changeGroup(r, func(name string) (state.Command, error) {
		return state.PromoteReplica{Name: name, Tag: r.params.get("node")}, nil
	})
}

// reorderMembers sets the order in which clients prefer the nodes of a database.
func (h *handler) reorderMembers(r *request) error {
	err := h.changeGroup(r, func(name string) (state.Command, error) {
		body, err := r.readObject()
		if err != nil {
			return nil, err
		}
		order, err := namesField(body, "MembersOrder")
		if err != nil {
			return nil, err
		}
		fixed, err := boolMember(body, "Fixed")
		return state.ReorderMembers{Name: name, Order: order, Fixed: fixed}, err
	})
	if err == nil && r.wantsNoAnswer() {
		r.reset()
		r.noContent()
	}
	return err
}

// modifyTopology puts a database on the nodes that the body names, and on no others. New replicas become members when they have all data.
func (h *handler) modifyTopology(r *request) error {
	name := r.params.get("name")
	if name == "" {
		return &invalidError{what: "parameter name", want: "the database's name"}
	}
	body, err := r.readObject()
	if err != nil {
		return err
	}
	var nodes []string
	for _, role := range []string{"Members", "Promotables", "Rehabs"} {
		if f, ok := body.Field(role); role != "Members" && (!ok || f.Kind() == jsondoc.Null) {
			continue
		}
		list, err := arrayMember(body, role, "node tags")
		if err != nil {
			return err
		}
		tags, err := texts(list, role)
		if err != nil {
			return err
		}
		nodes = append(nodes, tags...)
	}
	index, err := h.server.MoveDatabase(r.http.Context(), r.raftRequestID(), name, nodes)
	if err != nil {
		return err
	}
	r.member(`{"RaftCommandIndex":`, int64(index))
	r.str(`}`)
	return nil
}

func (h *handler) changeGroup(r *request, command func(name string) (state.Command, error)) error {
	name := r.params.get("name")
	if name == "" {
		return &invalidError{what: "parameter name", want: "the database's name"}
	}
	cmd, err := command(name)
	if err != nil {
		return err
	}
	result, err := h.server.Propose(r.http.Context(), r.raftRequestID(), cmd)
	if err != nil {
		return err
	}
	return h.putResult(r, name, result)
}
