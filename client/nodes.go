package client

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"sync"
)

// A node is a server that holds the database.
type node struct {
	url      string // without a trailing slash
	tag      string // such as "A"; empty if only the URL is known
	database string // name of the database, as this node spells it
	role     string // nodes with a role other than "Member" are tried after healthy members
}

// A topology lists the nodes of a database in order of preference. It is immutable.
type topology struct {
	etag  int64 // increases with each change; 0 for the configured URLs
	nodes []node

	retryableWrites bool // the nodes recognize write IDs
}

// A route determines which healthy member a request tries first. The zero value uses the order of
// the topology.
type route struct {
	preferredURL string // URL of the member to try first
	key          string // otherwise, the member that this key hashes to
	rotation     int    // otherwise, the member at this index modulo the member count
}

// sort sorts members by preference, in place.
func (r route) sort(members []node) {
	if len(members) < 2 {
		return
	}
	if r.key != "" {
		// Rendezvous hashing: when a node joins or leaves, keys do not move between the other
		// nodes.
		slices.SortStableFunc(members, func(a, b node) int {
			x, y := sha256.Sum256([]byte(a.tag+"/"+r.key)), sha256.Sum256([]byte(b.tag+"/"+r.key))
			return bytes.Compare(x[:], y[:])
		})
	} else if offset := r.rotation % len(members); offset > 0 {
		copy(members, slices.Concat(members[offset:], members[:offset]))
	}
	if i := slices.IndexFunc(members, func(n node) bool { return n.url == r.preferredURL }); i > 0 {
		copy(members, slices.Concat(members[i:i+1], members[:i]))
	}
}

// A nodeSelector tracks the topology and the nodes that have failed. It is safe for concurrent use,
// and never holds its mutex while blocking.
type nodeSelector struct {
	mu      sync.Mutex // guards the fields below
	current topology
	failed  map[string]bool // by URL
	changes int             // counts changes to current and failed
}

func newNodeSelector(t topology) *nodeSelector {
	return &nodeSelector{current: t, failed: map[string]bool{}}
}

func (n *nodeSelector) topology() topology {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.current
}

// update replaces the current topology with t if t is newer.
func (n *nodeSelector) update(t topology) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if t.etag > n.current.etag {
		n.current = t
		n.changes++
	}
}

// next returns the next node to try, skipping the URLs in tried. Healthy members come first, then
// other healthy nodes, and finally failed nodes, because they may have recovered.
func (n *nodeSelector) next(r route, tried []string) (node, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var ranks [3][]node
	for _, candidate := range n.current.nodes {
		rank := 0
		switch {
		case n.failed[candidate.url]:
			rank = 2
		case candidate.role != "Member":
			rank = 1
		}
		ranks[rank] = append(ranks[rank], candidate)
	}
	r.sort(ranks[0])
	for _, candidate := range slices.Concat(ranks[0], ranks[1], ranks[2]) {
		if !slices.Contains(tried, candidate.url) {
			return candidate, true
		}
	}
	return node{}, false
}

// markFailed records that a node has failed. It reports whether the node was considered healthy
// until now.
func (n *nodeSelector) markFailed(url string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	changed := !n.failed[url]
	if changed {
		n.failed[url] = true
		n.changes++
	}
	return changed
}

// markHealthy records that a node is responding.
func (n *nodeSelector) markHealthy(url string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failed[url] {
		delete(n.failed, url)
		n.changes++
	}
}

// version returns a number that changes whenever the topology changes or a node fails or recovers.
func (n *nodeSelector) version() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changes
}

// isFailed reports whether a node has failed and has not responded since.
func (n *nodeSelector) isFailed(url string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failed[url]
}
