package clusterapi

import (
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getClusterLog returns the index range of this node's Raft log and the applied index. It returns
// no entries, because they contain user data.
func (h *handler) getClusterLog(r *web.Request) error {
	c := h.server.Cluster()
	leadership, applied := c.Leadership(), c.State().Index
	first, last, err := c.LogRange(r.HTTP.Context())
	if err != nil {
		return err
	}
	r.Str(`{"Role":`)
	r.Quote(string(leadership.Role))
	r.IntField(`,"Term":`, int64(leadership.Term))
	r.IntField(`,"FirstEntryIndex":`, int64(first))
	r.IntField(`,"LastLogEntryIndex":`, int64(last))
	r.IntField(`,"AppliedIndex":`, int64(applied))
	r.Str(`}`)
	return nil
}

// pingResult is the outcome of connecting to one node.
type pingResult struct {
	NodeTag      string
	URL          string `json:"Url"`
	DurationInMs int64
	Error        string `json:",omitempty"`
}

// pingNodes tests the connection to the other nodes. The parameters only select among the cluster's
// nodes, so a request cannot make the server connect to an arbitrary address.
func (h *handler) pingNodes(r *web.Request) error {
	c, tag, nodeURL := h.server.Cluster(), r.Params.Get("node"), strings.TrimRight(r.Params.Get("url"), "/")
	nodes := slices.DeleteFunc(slices.Clone(c.State().Nodes), func(n state.Node) bool {
		return n.Tag == c.Tag() || tag != "" && n.Tag != tag || nodeURL != "" && n.URL != nodeURL
	})
	if len(nodes) == 0 && tag+nodeURL != "" {
		return &web.InvalidError{What: "parameters node and url", Want: "the tag or URL of another node of this cluster"}
	}
	results := make([]pingResult, len(nodes))
	var pings sync.WaitGroup
	for i, n := range nodes {
		pings.Go(func() {
			elapsed, err := c.Ping(r.HTTP.Context(), n)
			results[i] = pingResult{NodeTag: n.Tag, URL: n.URL, DurationInMs: elapsed.Milliseconds()}
			if err != nil {
				results[i].Error = err.Error()
			}
		})
	}
	pings.Wait()
	return r.JSON(struct{ Result []pingResult }{results})
}
