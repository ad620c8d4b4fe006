package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// testCluster holds the server processes of a cluster.
type testCluster struct {
	t       *testing.T
	dirs    []string
	servers []*server
}

// startCluster starts a cluster of n processes, with a database named "Kills" on all of them. The
// nodes get the tags A, B, C and so on, in the order of c.servers.
//
// It waits until all nodes are voters. Topology.Members contains the URL of each voter, so the
// tests count the voters by the occurrences of "http:".
func startCluster(t *testing.T, n int) *testCluster {
	t.Helper()
	c := &testCluster{t: t}
	for i := range n {
		c.dirs = append(c.dirs, t.TempDir())
		if i == 0 {
			c.servers = append(c.servers, startServer(t, c.dirs[i]))
			continue
		}
		c.servers = append(c.servers, startServer(t, c.dirs[i], "--join", c.servers[0].URL))
	}
	c.waitUntil("all nodes are voters", func(s *server) bool {
		return strings.Count(string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Topology", "Members")), "http:") == n
	})
	c.servers[n-1].mustRequest(t, "PUT", fmt.Sprintf("/admin/databases?name=Kills&replicationFactor=%d", n), `{"DatabaseName":"Kills"}`)
	return c
}

// waitUntil waits until cond is true for every node. It fails the test after a minute.
func (c *testCluster) waitUntil(description string, cond func(*server) bool) {
	c.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for _, s := range c.servers {
		for !cond(s) {
			if time.Now().After(deadline) {
				c.t.Fatalf("timed out waiting until %s:\n%s", description, s.Log())
			}
			<-time.After(20 * time.Millisecond)
		}
	}
}

// field returns the JSON value at the given path of property names in the body.
func (r httpResponse) field(t *testing.T, names ...string) json.RawMessage {
	t.Helper()
	text := json.RawMessage(r.body)
	for _, name := range names {
		var properties map[string]json.RawMessage
		if err := json.Unmarshal(text, &properties); err != nil {
			t.Fatalf("no %s in %s: %v", name, r.body, err)
		}
		text = properties[name]
	}
	return text
}

// listDocuments returns, as JSON text, the documents with the ID prefix "docs/" in a node's replica
// of the database "Kills".
func listDocuments(t *testing.T, s *server) string {
	t.Helper()
	return string(s.mustRequest(t, "GET", "/databases/Kills/docs?startsWith=docs/&pageSize=1000000", "").body)
}

// awaitConvergence waits until all nodes have the same documents, and returns them. Every attempt
// reads all nodes again, because a write that was stored but not acknowledged may reach a node at
// any time. For a failure report, it counts the documents by their field V, in which the tests
// store their values.
func (c *testCluster) awaitConvergence() string {
	c.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		var listings []string
		for _, s := range c.servers {
			listings = append(listings, listDocuments(c.t, s))
		}
		if len(slices.Compact(slices.Clone(listings))) == 1 {
			return listings[0]
		}
		if time.Now().After(deadline) {
			for i, s := range c.servers {
				c.t.Logf("node %d has %d documents; its log:\n%s", i, strings.Count(listings[i], `"V"`), s.Log())
			}
			c.t.Fatalf("after a minute, nodes differ: %s", firstDifference(listings))
		}
		<-time.After(20 * time.Millisecond)
	}
}

// firstDifference quotes the text around the first place where one of the texts differs from
// texts[0].
func firstDifference(texts []string) string {
	for i, text := range texts[1:] {
		at := 0
		for at < min(len(text), len(texts[0])) && text[at] == texts[0][at] {
			at++
		}
		if at < max(len(text), len(texts[0])) {
			quote := func(s string) string { return s[max(0, min(at, len(s))-200):min(at+200, len(s))] }
			return fmt.Sprintf("node 0 has\n%s\nnode %d has\n%s", quote(texts[0]), i+1, quote(text))
		}
	}
	return "nowhere"
}

// All nodes receive writes while one of them is killed, repeatedly. No acknowledged write is lost,
// and the nodes converge. In each loop, the kill comes after a random number of acknowledged
// writes, and the writers stop after 50 more.
func TestCluster_KeepsAcknowledgedWritesWhenNodesAreKilled(t *testing.T) {
	markSmokeTest(t)
	loops := killLoops(t)
	const seed = 11
	t.Logf("seed %d, %d loops", seed, loops)
	rng := rand.New(rand.NewPCG(seed, 0))
	c := startCluster(t, 3)
	var mu sync.Mutex
	acked := map[string]bool{}
	for loop := range loops {
		victim := rng.IntN(len(c.servers))
		ctx, cancel := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		ackSignals := make(chan struct{}, 1000)
		for i, s := range c.servers {
			writers.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					id := fmt.Sprintf("docs/%d-%d-%d", loop, i, n)
					resp, err := s.request(ctx, "PUT", "/databases/Kills/docs?id="+id, fmt.Sprintf(`{"V":%q,"@metadata":{"@collection":"Kills"}}`, id))
					if err != nil {
						return // the node was killed, or the iteration is over
					}
					if resp.status != 201 {
						t.Errorf("PUT %s: status %d, want 201: %s", id, resp.status, resp.body)
						return
					}
					mu.Lock()
					acked[id] = true
					mu.Unlock()
					select {
					case ackSignals <- struct{}{}:
					default:
					}
				}
			})
		}
		for range 50 + rng.IntN(300) {
			<-ackSignals
		}
		c.servers[victim].Kill()
		for range 50 { // the other nodes keep accepting writes
			<-ackSignals
		}
		cancel()
		writers.Wait()
		c.servers[victim] = startServer(t, c.dirs[victim])
	}
	converged := c.awaitConvergence()
	for id := range acked {
		if !strings.Contains(converged, `"V":"`+id+`"`) {
			t.Errorf("%s was acknowledged and is lost", id)
		}
	}
	for i, s := range c.servers {
		if code := s.Stop(t); code != 0 {
			t.Errorf("exit code after an interrupt: got %d, want 0\n%s", code, s.Log())
		}
		if code, out := runBinary(t, "check", c.dirs[i]); code != 0 {
			t.Errorf("check after the kills: exit code %d, want 0\n%s", code, out)
		}
	}
}

// A database gains a replica while it is in use, and then loses one. Every node reports where the
// database is.
func TestCluster_MovesADatabase(t *testing.T) {
	c := startCluster(t, 2)
	a, b := c.servers[0], c.servers[1]
	a.mustRequest(t, "PUT", "/admin/databases?name=One&replicationFactor=1", `{"DatabaseName":"One"}`)
	for i := range 100 {
		a.mustRequest(t, "PUT", fmt.Sprint("/databases/One/docs?id=docs/", i), `{}`)
	}
	if got, err := b.request(t.Context(), "GET", "/databases/One/docs?id=docs/1", ""); err != nil || got.status != 410 {
		t.Errorf("a node without the database responds with %d, %v; want 410", got.status, err)
	}
	tag := "B"
	a.mustRequest(t, "PUT", "/admin/databases/node?name=One&node="+tag, "")
	c.waitUntil("both are members", func(s *server) bool {
		return string(s.mustRequest(t, "GET", "/admin/databases?name=One", "").field(t, "Topology", "Members")) == `["A","B"]`
	})
	if got := string(b.mustRequest(t, "GET", "/databases/One/stats", "").field(t, "CountOfDocuments")); got != "100" {
		t.Errorf("the new member has %s documents, want 100", got)
	}
	a.mustRequest(t, "DELETE", "/admin/databases", `{"DatabaseNames":["One"],"HardDelete":true,"FromNodes":["A"]}`)
	c.waitUntil("only B has the database", func(s *server) bool {
		return string(s.mustRequest(t, "GET", "/admin/databases?name=One", "").field(t, "Topology", "Members")) == `["B"]`
	})
	u, err := url.Parse(b.URL)
	if err != nil {
		t.Fatal(err)
	}
	if got := string(a.mustRequest(t, "GET", "/topology?name=One", "").body); !strings.Contains(got, u.Port()) || strings.Contains(got, `"ClusterTag":"A"`) {
		t.Errorf("topology = %s, want only node B", got)
	}
}

// Only one node at a time deletes expired documents. When that node is killed, another node takes
// over.
func TestCluster_OneNodeExpiresDocuments(t *testing.T) {
	c := startCluster(t, 3)
	c.waitUntil("all replicas are connected", func(s *server) bool {
		return strings.Count(string(s.mustRequest(t, "GET", "/databases/Kills/debug/replication", "").body), `"Connected":true`) == 2
	})
	c.servers[0].mustRequest(t, "POST", "/databases/Kills/admin/expiration/config", `{"Disabled":false,"DeleteFrequencyInSec":1}`)
	// expirationRunners returns the servers that have run the expiration job.
	expirationRunners := func() (runners []*server) {
		for _, s := range c.servers {
			jobs := string(s.mustRequest(t, "GET", "/databases/Kills/debug/jobs", "").body)
			_, job, _ := strings.Cut(jobs, `"Name":"Expiration"`)
			if job, _, _ = strings.Cut(job, `"Name"`); strings.Contains(job, `"LastRun":{`) {
				runners = append(runners, s)
			}
		}
		return runners
	}
	for range 2 {
		c.servers[0].mustRequest(t, "PUT", "/databases/Kills/docs?id=docs/old", `{"@metadata":{"@expires":"2020-01-01T00:00:00.0000000Z"}}`)
		c.waitUntil("the document has expired", func(s *server) bool {
			stats := s.mustRequest(t, "GET", "/databases/Kills/stats", "")
			return string(stats.field(t, "CountOfDocuments")) == "0" && string(stats.field(t, "CountOfTombstones")) != "0"
		})
		runners := expirationRunners()
		if len(runners) != 1 {
			t.Fatalf("%d of %d nodes ran the expiration job, want 1", len(runners), len(c.servers))
		}
		runners[0].Kill()
		c.servers = slices.DeleteFunc(c.servers, func(s *server) bool { return s == runners[0] })
	}
}

// A node that must delete its replica may hold unreplicated writes. They are not lost, even if all
// other replicas are down.
//
// The database is on A and B; C has no replica, and only provides the quorum. B receives writes
// while A is down, and is then removed from the group. It keeps its files until A is back and has
// the writes. The test removes A from c.servers and later appends it, so the order ends as B, C, A.
func TestCluster_RemovedReplicaHandsOverItsWrites(t *testing.T) {
	c := startCluster(t, 3)
	a, b := c.servers[0], c.servers[1]
	a.mustRequest(t, "PUT", "/admin/databases?name=Two", `{"DatabaseName":"Two","Topology":{"Members":["A","B"]}}`)
	c.waitUntil("both nodes have the first document", func(s *server) bool {
		if s == a {
			s.mustRequest(t, "PUT", "/databases/Two/docs?id=docs/first", `{}`)
		}
		return s == c.servers[2] || string(s.mustRequest(t, "GET", "/databases/Two/stats", "").field(t, "CountOfDocuments")) == "1"
	})
	a.Kill()
	for i := range 50 {
		b.mustRequest(t, "PUT", fmt.Sprint("/databases/Two/docs?id=docs/", i), `{}`)
	}
	c.servers = c.servers[1:]
	deleteResponse := c.servers[1].mustRequest(t, "DELETE", "/admin/databases",
		`{"DatabaseNames":["Two"],"HardDelete":true,"FromNodes":["B"],"TimeToWaitForConfirmation":500}`)
	if got := string(deleteResponse.field(t, "PendingDeletes")); got != `["B"]` {
		t.Errorf("pending deletes while no replica can receive B's writes = %s, want B", got)
	}
	if got, err := b.request(t.Context(), "PUT", "/databases/Two/docs?id=docs/late", `{}`); err != nil || got.status != 410 {
		t.Errorf("a node that deletes its replica responds to a write with %d %s, %v; want 410", got.status, got.body, err)
	}
	c.servers = append(c.servers, startServer(t, c.dirs[0]))
	c.waitUntil("B has deleted its replica", func(s *server) bool {
		return string(s.mustRequest(t, "GET", "/admin/databases?name=Two", "").field(t, "DeletionInProgress")) == `{}`
	})
	if got := string(c.servers[2].mustRequest(t, "GET", "/databases/Two/stats", "").field(t, "CountOfDocuments")); got != "51" {
		t.Errorf("the replica that stays has %s documents, want 51", got)
	}
}

// A node can rejoin right after its removal, even if it has not learned of the removal yet. It gets
// the next unused tag, not its former one.
func TestCluster_RemovedNodeRejoinsImmediately(t *testing.T) {
	c := startCluster(t, 3)
	a, b := c.servers[0], c.servers[1]
	a.mustRequest(t, "DELETE", "/admin/cluster/node?nodeTag=B", "")
	if got := string(a.mustRequest(t, "PUT", "/admin/cluster/node?url="+url.QueryEscape(b.URL), "").field(t, "NodeTag")); got != `"D"` {
		t.Errorf("the node rejoined with the tag %s, want D", got)
	}
	c.waitUntil("all nodes are voters", func(s *server) bool {
		return strings.Count(string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Topology", "Members")), "http:") == 3
	})
}
