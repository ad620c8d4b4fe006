package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Two of three nodes are lost. The third is recovered as a single-node cluster and accepts writes,
// and the others then rejoin it.
func TestCluster_RecoversFromTheLossOfItsMajority(t *testing.T) {
	c := startNodes(t, 3)
	c.servers[1].must(t, "PUT", "/admin/databases?name=There&replicationFactor=1", `{"DatabaseName":"There","Topology":{"Members":["B"]}}`)
	for i := range 20 {
		c.servers[i%3].must(t, "PUT", fmt.Sprint("/databases/Kills/docs?id=docs/", i), fmt.Sprintf(`{"V":%d,"@metadata":{"@collection":"Kills"}}`, i))
	}
	before := c.awaitConvergence()
	for _, s := range c.servers {
		s.kill()
	}
	code, out := runToEnd(t, "cluster", "recover", c.dirs[2])
	for _, want := range []string{
		"node C, last decision: term ", "nodes that leave the cluster: A http://127.0.0.1:", ", B http://127.0.0.1:",
		"are lost: There\n", "others only: Kills\n", "nothing was changed",
	} {
		if code != 0 || !strings.Contains(strings.ReplaceAll(strings.ReplaceAll(out, "which are lost", "are lost"), "the other nodes only", "others only"),
			want) {
			t.Errorf("cluster recover: exit code %d, want 0 and %q in\n%s", code, want, out)
		}
	}
	if code, out = runToEnd(t, "cluster", "recover", c.dirs[2], "--yes"); code != 0 || !strings.Contains(out, "node C is now the only node") {
		t.Fatalf("cluster recover --yes: exit code %d, want 0:\n%s", code, out)
	}
	if code, out = runToEnd(t, "cluster", "recover", c.dirs[2], "--yes"); code == 0 || !strings.Contains(out, "the cluster has no other node") {
		t.Errorf("second cluster recover --yes: exit code %d, want an error:\n%s", code, out)
	}
	last := startServer(t, c.dirs[2])
	if got := documents(t, last); got != before {
		t.Errorf("the recovered node has %s\nwant %s", got, before)
	}
	last.must(t, "PUT", "/databases/Kills/docs?id=docs/alone", `{"V":"alone","@metadata":{"@collection":"Kills"}}`)
	last.must(t, "DELETE", "/databases/Kills/docs?id=docs/1", "")
	last.must(t, "PUT", "/admin/databases?name=After", `{"DatabaseName":"After"}`)

	c.servers[2] = last
	for i := range 2 {
		c.servers[i] = startServer(t, c.dirs[i], "--join", last.url)
	}
	c.waitUntil("all nodes are voters", func(s *server) bool {
		return strings.Count(string(s.must(t, "GET", "/cluster/topology", "").field(t, "Topology", "Members")), "http:") == 3
	})
	for range 2 {
		last.must(t, "PUT", "/admin/databases/node?name=Kills", "")
	}
	c.waitUntil("all have the database", func(s *server) bool {
		return strings.Count(string(s.must(t, "GET", "/admin/databases?name=Kills", "").field(t, "Topology", "Members")), `"`) == 6
	})
	if got := c.awaitConvergence(); !strings.Contains(got, `"alone"`) || strings.Contains(got, `"docs/1"`) {
		t.Errorf("after the nodes rejoined, documents = %s; want the write and the delete made on the recovered node", got)
	}
	for i := range 2 {
		former, err := filepath.Glob(filepath.Join(c.dirs[i], "Former", "*", "kills", "data"))
		if err != nil || len(former) != 1 {
			entries, _ := os.ReadDir(c.dirs[i])
			t.Errorf("the old database files are not under Former; the directory has %v: %v", entries, err)
		}
	}
}
