package e2e_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A standalone server with data from an earlier release becomes the first node of a cluster without
// a restart, and its databases can get replicas.
//
// The data is a fixture of test/released. In its archive, "stopped" is the data directory of a
// server that was shut down cleanly, and "small" is one of that server's databases.
func TestCluster_FormsFromServerOfEarlierRelease(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.Command("tar", "-xzf", "../released/testdata/3894add/data.tar.gz", "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack the data of the earlier release: %v: %s", err, out)
	}
	c := &testCluster{t: t, servers: []*server{startServer(t, filepath.Join(dir, "stopped"))}}
	first := c.servers[0]
	want := string(first.mustRequest(t, "GET", "/databases/small/stats", "").field(t, "CountOfDocuments"))
	c.servers = append(c.servers, startServer(t, t.TempDir(), "--join", first.URL))
	c.waitUntil("both nodes are voters", func(s *server) bool {
		return strings.Count(string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Topology", "Members")), "http:") == 2
	})
	first.mustRequest(t, "PUT", "/admin/databases/node?name=small&node=B", "")
	c.waitUntil("both have the database", func(s *server) bool {
		return string(s.mustRequest(t, "GET", "/admin/databases?name=small", "").field(t, "Topology", "Members")) == `["A","B"]`
	})
	if got := string(c.servers[1].mustRequest(t, "GET", "/databases/small/stats", "").field(t, "CountOfDocuments")); got != want || got == "0" {
		t.Errorf("the replica has %s documents, want %s", got, want)
	}
}

// On a graceful shutdown, the leader transfers leadership before its process exits.
func TestCluster_TransfersLeadershipOnGracefulShutdown(t *testing.T) {
	c := startCluster(t, 3)
	reportedLeader := func(s *server) string {
		return strings.Trim(string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Leader")), `"`)
	}
	oldLeader := reportedLeader(c.servers[0])
	i := int(oldLeader[0] - 'A')
	if code := c.servers[i].Stop(t); code != 0 {
		t.Fatalf("exit code after an interrupt = %d, want 0", code)
	}
	var leaders []string
	for n, s := range c.servers {
		if n != i {
			leaders = append(leaders, reportedLeader(s))
		}
	}
	// One of the remaining nodes is the new leader; the other may not know that yet.
	if leaders[0] == oldLeader && leaders[1] == oldLeader {
		t.Errorf("after node %s has exited, all others still report it as the leader", oldLeader)
	}
}
