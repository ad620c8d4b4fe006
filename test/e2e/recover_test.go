package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Two of three nodes, A and B, are lost. C is stopped too, because "cluster recover" works on its
// files. C is recovered as a single-node cluster and accepts writes, and the others then rejoin it
// and move their old database files to the directory Former.
//
// The database "There" is only on B, so the command's preview must list it as lost. The test
// shortens two phrases of that preview before it compares them.
func TestCluster_RecoversFromTheLossOfItsMajority(t *testing.T) {
	c := startCluster(t, 3)
	c.servers[1].mustRequest(t, "PUT", "/admin/databases?name=There&replicationFactor=1", `{"DatabaseName":"There","Topology":{"Members":["B"]}}`)
	for i := range 20 {
		c.servers[i%3].mustRequest(t, "PUT", fmt.Sprint("/databases/Kills/docs?id=docs/", i), fmt.Sprintf(`{"V":%d,"@metadata":{"@collection":"Kills"}}`, i))
	}
	before := c.awaitConvergence()
	for _, s := range c.servers {
		s.Kill()
	}
	code, out := runBinary(t, "cluster", "recover", c.dirs[2])
	for _, want := range []string{
		"node C, last decision: term ", "nodes that leave the cluster: A http://127.0.0.1:", ", B http://127.0.0.1:",
		"are lost: There\n", "others only: Kills\n", "nothing was changed",
	} {
		if code != 0 || !strings.Contains(strings.ReplaceAll(strings.ReplaceAll(out, "which are lost", "are lost"), "the other nodes only", "others only"),
			want) {
			t.Errorf("cluster recover: exit code %d, want 0 and %q in\n%s", code, want, out)
		}
	}
	if code, out = runBinary(t, "cluster", "recover", c.dirs[2], "--yes"); code != 0 || !strings.Contains(out, "node C is now the only node") {
		t.Fatalf("cluster recover --yes: exit code %d, want 0:\n%s", code, out)
	}
	if code, out = runBinary(t, "cluster", "recover", c.dirs[2], "--yes"); code == 0 || !strings.Contains(out, "the cluster has no other node") {
		t.Errorf("second cluster recover --yes: exit code %d, want an error:\n%s", code, out)
	}
	survivor := startServer(t, c.dirs[2])
	if got := listDocuments(t, survivor); got != before {
		t.Errorf("the recovered node has %s\nwant %s", got, before)
	}
	survivor.mustRequest(t, "PUT", "/databases/Kills/docs?id=docs/alone", `{"V":"alone","@metadata":{"@collection":"Kills"}}`)
	survivor.mustRequest(t, "DELETE", "/databases/Kills/docs?id=docs/1", "")
	survivor.mustRequest(t, "PUT", "/admin/databases?name=After", `{"DatabaseName":"After"}`)

	c.servers[2] = survivor
	for i := range 2 {
		c.servers[i] = startServer(t, c.dirs[i], "--join", survivor.URL)
	}
	c.waitUntil("all nodes are voters", func(s *server) bool {
		return strings.Count(string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Topology", "Members")), "http:") == 3
	})
	for range 2 {
		survivor.mustRequest(t, "PUT", "/admin/databases/node?name=Kills", "")
	}
	c.waitUntil("all have the database", func(s *server) bool {
		// Three member tags have six quotation marks.
		return strings.Count(string(s.mustRequest(t, "GET", "/admin/databases?name=Kills", "").field(t, "Topology", "Members")), `"`) == 6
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
