package nodetest

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/server/node"
)

// CreateToken creates a join token, with body as the request body.
func (n *Node) CreateToken(body string) string {
	n.tb.Helper()
	var created struct{ Token string }
	must(n.tb, json.Unmarshal([]byte(n.WantStatus(n.Admin, http.StatusCreated, "POST", "/admin/join-tokens", body)), &created))
	return created.Token
}

// StartJoining starts a node in dir that joins the cluster of n with token. It does not wait for
// the join to finish. If change is not nil, it modifies the node's options. Tests also use it to
// restart a node that has joined before; token may then be empty.
func (n *Node) StartJoining(dir, token string, change func(*node.Options), settings ...string) *Node {
	n.tb.Helper()
	other, err := TryStart(n.tb, dir, change, append(settings, "--Cluster.Join="+n.URL, "--Cluster.Token="+token)...)
	must(n.tb, err)
	other.Admin = n.Admin
	return other
}

// AddNodes adds count nodes to the cluster of n, and returns n followed by the new nodes. It calls
// AwaitVoters on every node, so all nodes are voters when it returns.
func (n *Node) AddNodes(count int) []*Node {
	n.tb.Helper()
	nodes, token := []*Node{n}, n.CreateToken("{}")
	for range count {
		nodes = append(nodes, n.StartJoining(n.tb.TempDir(), token, nil))
	}
	for _, member := range nodes {
		member.AwaitVoters(len(nodes))
	}
	return nodes
}

// AwaitVoters waits until n knows of count voters, and knows that every node has a certificate from
// the CA that currently signs the cluster's certificates.
func (n *Node) AwaitVoters(count int) {
	n.tb.Helper()
	n.Await("all nodes vote", func() bool {
		for _, member := range n.Server.Security().NodeCertificates() {
			if !member.Current {
				return false
			}
		}
		return n.Server.Cluster().State().VoterCount() == count
	})
}

// Await waits until cond returns true, and fails the test with description after 30 seconds. It
// only reevaluates cond when the cluster state changes.
func (n *Node) Await(description string, cond func() bool) {
	n.tb.Helper()
	for timeout := time.After(30 * time.Second); ; {
		_, changed := n.Server.Cluster().Changed()
		if cond() {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			n.tb.Fatalf("timed out waiting until %s:\n%+v\n%+v\n%s", description, n.Server.Cluster().State().Nodes,
				n.Server.Security().NodeCertificates(), n.Log.Await(n.tb, ""))
		}
	}
}

// CatchUp waits until n has applied the cluster state that other has now, and has opened the
// databases in that state.
func (n *Node) CatchUp(other *Node) {
	n.tb.Helper()
	index := other.Server.Cluster().State().Index
	n.Await("the node has caught up", func() bool { return n.Server.Cluster().State().Index >= index })
	// the server opens databases shortly after they appear in the state
	must(n.tb, n.Server.AwaitIndex(n.tb.Context(), index))
}
