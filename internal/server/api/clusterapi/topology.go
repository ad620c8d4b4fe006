package clusterapi

import (
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// getDatabaseTopology returns the nodes to which clients may send requests for a database: the
// members of its group, followed by the rehabs. Promotables are not listed. It is the first request
// of every client.
//
// The property RetryableWrites announces that the nodes recognize write IDs (web.WriteIDHeader), so
// that a client can safely retry a write on another node.
func (h *handler) getDatabaseTopology(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the database's name"}
	}
	if err := r.Caller.Check(access.ReadDatabase, name); err != nil {
		return err
	}
	st := h.server.Cluster().State()
	db, ok := st.Database(name)
	if !ok {
		return &state.DatabaseMissingError{Name: name}
	}
	r.IntField(`{"Etag":`, int64(st.DatabaseTopologyEtag(db)))
	r.Str(`,"Nodes":[`)
	// Clients use a rehab only if no member responds.
	for i, tag := range slices.Concat(db.Topology.Members, db.Topology.Rehabs) {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Url":`)
		r.Quote(h.nodeURL(r, st, tag))
		r.Str(`,"Database":`)
		r.Quote(db.Name)
		r.Str(`,"ClusterTag":`)
		r.Quote(tag)
		r.Str(`,"ServerRole":`)
		r.Quote(replicaRole(db, tag))
		r.Str(`}`)
	}
	r.Str(`],"RetryableWrites":true}`)
	return nil
}

// nodeURL returns the URL of a node. For this node it is the URL that the client used, unless a
// public URL is set, because clients compare it with the URL that they were configured with.
func (h *handler) nodeURL(r *web.Request, st *state.State, tag string) string {
	if tag == h.server.NodeTag() {
		return h.env.BaseURL(r)
	}
	n, _ := st.Node(tag)
	return n.URL
}
