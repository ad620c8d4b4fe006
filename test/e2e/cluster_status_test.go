package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// clusterStatus is the response of /admin/cluster/status.
type clusterStatus struct {
	Leader string
	Nodes  []struct {
		Tag      string
		Responds bool
		Load     struct{ Memory int64 }
	}
	Databases []struct {
		Replicas []struct{ Documents int }
		Links    []struct {
			From, To                       string
			Connected                      bool
			Pending, PendingBytes, LagInMs int64
			Reason                         string
		}
	}
	Events []struct{ Text string }
}

func fetchClusterStatus(t *testing.T, s *server) (status clusterStatus) {
	t.Helper()
	if err := json.Unmarshal(s.mustRequest(t, "GET", "/admin/cluster/status", "").body, &status); err != nil {
		t.Fatal(err)
	}
	return status
}

// isHealthy reports whether the status shows three responsive nodes, each with the given number of
// documents, and all six replication links (one per direction) connected and without lag.
func (c *clusterStatus) isHealthy(documents int) bool {
	replicas, links := 0, 0
	for _, n := range c.Nodes {
		if !n.Responds || n.Load.Memory == 0 {
			return false
		}
	}
	for _, d := range c.Databases {
		for _, r := range d.Replicas {
			if r.Documents == documents {
				replicas++
			}
		}
		for _, l := range d.Links {
			if l.Connected && l.Pending == 0 {
				links++
			}
		}
	}
	return len(c.Nodes) == 3 && replicas == 3 && links == 6
}

// Every node reports on the whole cluster: which nodes are up, what each replica has, and what the
// replica on a stopped node is missing. The writes go to "Kills", the database that startCluster
// creates. They alternate between B and C, the last two servers, because A is stopped for part of
// the test.
func TestCluster_EveryNodeReportsClusterStatus(t *testing.T) {
	c := startCluster(t, 3)
	write := func(prefix string) {
		for i := range 10 {
			c.servers[len(c.servers)-1-i%2].mustRequest(t, "PUT", fmt.Sprintf("/databases/Kills/docs?id=%s/%d", prefix, i), `{"text":"`+strings.Repeat("x", 1000)+`"}`)
		}
	}
	write("before")
	c.waitUntil("each node reports a healthy cluster", func(s *server) bool { got := fetchClusterStatus(t, s); return got.Leader != "" && got.isHealthy(10) })

	if code, out := runBinary(t, "cluster", "status", c.servers[2].URL, "-o", "table"); code != 0 || !strings.Contains(out, "All replicas are up to date.") {
		t.Errorf("cluster status: exit code %d, want 0 and all replicas up to date\n%s", code, out)
	}

	c.servers[0].Kill()
	others := c.servers[1:]
	c.servers = others
	write("during")
	c.waitUntil("each node knows what A lacks", func(s *server) bool {
		got := fetchClusterStatus(t, s)
		laggingLinks := 0
		for _, l := range got.Databases[0].Links {
			if l.To == "A" && !l.Connected && l.Pending == 10 && l.PendingBytes >= 10_000 && l.LagInMs > 0 && l.Reason == "Node A does not respond." {
				laggingLinks++
			}
		}
		return laggingLinks == 2 && !got.Nodes[0].Responds && len(got.Events) > 0 && strings.Contains(fmt.Sprint(got.Events), "Node A does not respond")
	})

	if code, out := runBinary(t, "cluster", "status", others[1].URL, "-o", "table"); code != 0 ||
		!strings.Contains(out, "Away for ") || !strings.Contains(out, "10 changes, ") {
		t.Errorf("cluster status while A is down: exit code %d, want 0 and a report of A's downtime and lag\n%s", code, out)
	}

	c.servers = append([]*server{startServer(t, c.dirs[0])}, others...)
	c.waitUntil("A is back with all documents", func(s *server) bool { got := fetchClusterStatus(t, s); return got.isHealthy(20) })
	for _, s := range others {
		if events := fmt.Sprint(fetchClusterStatus(t, s).Events); !strings.Contains(events, "Node A restarted") {
			t.Errorf("events = %s, want one about the restart of node A", events)
		}
	}
}
