package failover_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// withFixedElectionTimeouts seeds the global random source, so that election timeouts are the same
// in every run. Otherwise a split vote could add another timeout.
func withFixedElectionTimeouts(t *testing.T) *testing.T {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	return t
}

// stallWrites blocks a node's writes to all files whose name contains the given substring, until
// heal is called.
//
// The storage holds mutexes while it writes, and virtual time does not advance while a goroutine
// waits for a mutex. The cluster must therefore be idle when stallWrites is called: a pending
// flush, or two concurrent commits, would hang the test. For the same reason, test/simulation has
// no such fault.
func (c *testCluster) stallWrites(host, part string) (heal func()) {
	healed := make(chan error)
	c.nodes[host].faultyFS.Fail(func(op errorfs.Op) error {
		if op.HasKind(errorfs.MutatingKinds()...) && strings.Contains(op.Name, part) {
			return &errorfs.WaitError{Until: healed}
		}
		return nil
	})
	heal = sync.OnceFunc(func() { close(healed) })
	c.t.Cleanup(heal)
	return heal
}

func (c *testCluster) leadership(host string) cluster.Leadership {
	return c.nodes[host].Cluster().Leadership()
}

// leaders returns the hosts of the nodes that consider themselves the leader, concatenated. With
// one leader, the result is that leader's host.
func (c *testCluster) leaders() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return c.leadership(host).Role != raft.Leader }), "")
}

// wantLeaderChangeReason checks that a node's description of the latest leader change contains
// want.
func (c *testCluster) wantLeaderChangeReason(host, want string) {
	c.t.Helper()
	changes := c.nodes[host].Cluster().LeaderChanges(0)
	if len(changes) == 0 || !strings.Contains(changes[len(changes)-1].String(), want) {
		c.t.Errorf("node %s has seen %q, want the last to contain %q", host, changes, want)
	}
}

// propose commits a no-op command to the Raft log, through the given node: it sets the URL that
// node C already has. It fails if that exceeds the given timeout.
func (c *testCluster) propose(host string, within time.Duration) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), within)
	defer cancel()
	_, err := c.nodes[host].Cluster().Propose(ctx, cluster.Proposal{Command: state.SetNodeURL{Tag: "C", URL: "http://c", Address: "c"}})
	return err
}

// save stores a new document with the client, and returns how long that took.
func (c *testCluster) save(id string, document any) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	start, s := time.Now(), c.store.Session()
	err := s.Store(ctx, document, id)
	if err == nil {
		err = s.SaveChanges(ctx)
	}
	return time.Since(start), err
}

// Each case stalls the writes of the leader A to some of its files: all files, the files of the
// Raft log (System), or the files of the databases. Except in the idle case, work() then starts a
// write that hangs. A hands over its leadership, unless it is blocked in a write to the Raft log,
// in which case the others elect a new leader. A must not lead again until its disk recovers.
func TestDiskStall_LeaderIsReplacedWithinTwoSeconds(t *testing.T) {
	run := func(name, stalledPathPart, wantReason string, work func(c *testCluster)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
				c := newCluster(t)
				var working sync.WaitGroup
				defer working.Wait()
				heal := c.stallWrites("a", stalledPathPart)
				defer heal()
				working.Go(func() { work(c) })
				<-time.After(2 * time.Second)
				leader := c.leaders()
				if leader != "b" && leader != "c" {
					t.Fatalf("after 2 s, the leaders are %q, want b or c", leader)
				}
				c.wantLeaderChangeReason("b", wantReason)
				c.wantLeaderChangeReason("c", wantReason)
				must(t, c.propose(leader, time.Second))
				if got := c.mustDo("a", "GET", "/cluster/topology", ""); strings.Contains(got, `"Leader":"A"`) {
					t.Errorf("the stalled node still reports itself as the leader: %s", got)
				}
				for range 3 {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					must(t, c.nodes[c.leaders()].Cluster().HandOver(ctx))
					_ = c.nodes["a"].Cluster().Campaign(ctx) // times out if the Raft log is stalled
					cancel()
					if <-time.After(time.Second); strings.Contains(c.leaders(), "a") {
						t.Fatal("the stalled node is the leader again")
					}
				}
				heal()
				c.healAndSettle()
				must(t, c.propose("a", time.Second))
				must(t, c.nodes["a"].Monitor().DiskProblem())
			})
		})
	}
	const handedOver = "node A handed over because its disk does not respond"
	run("idle", "", handedOver, func(*testCluster) {})
	run("Raft log only", "System", "node A stopped responding", func(c *testCluster) { _ = c.propose("a", time.Second) })
	run("databases only", "Databases", handedOver, func(c *testCluster) { c.mustDo("a", "PUT", "/databases/shop/docs?id=stuck", `{}`) })
}

// A leader with a stalled disk is better than no leader.
func TestDiskStall_OnAllNodesKeepsALeader(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		var working sync.WaitGroup
		defer working.Wait()
		for _, host := range hosts {
			defer c.stallWrites(host, "Databases")()
			working.Go(func() { c.mustDo(host, "PUT", "/databases/shop/docs?id=stuck/"+host, `{}`) })
		}
		term := c.leadership("a").Term
		<-time.After(10 * time.Second)
		if got := c.leadership("a"); got.Role != raft.Leader || got.Term != term {
			t.Errorf("got %+v, want A to remain the leader in term %d", got, term)
		}
		must(t, c.propose("b", time.Second))
		c.isolate("a")
		must(t, c.propose("b", 10*time.Second))
	})
}

func TestDiskStall_MakesClientFailOver(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		heal := c.stallWrites("a", "")
		for i := range 20 {
			took, err := c.save(fmt.Sprint("accounts/new/", i), &account{Balance: i})
			if must(t, err); took > 2*time.Second || i > 0 && took > 100*time.Millisecond {
				t.Errorf("save %d took %v, want at most 2s for the first and 100ms for later ones", i, took)
			}
			<-time.After(time.Second)
		}
		c.wantResponse("a", "GET /databases/shop/healthcheck", "", http.StatusServiceUnavailable, "check the disk")
		c.wantResponse("a", "GET /databases/shop"+firstAccountPath, "", http.StatusOK, "Balance")
		heal()
		c.wantEverywhere("/docs?id=accounts/new/19", `"Balance":19,`)
		c.wantResponse("a", "GET /databases/shop/healthcheck", "", http.StatusNoContent, "")
	})
}

type note struct{ Text []byte }

// While only A's disk is full, A still serves reads, and a save succeeds because the client fails
// over. With all disks full, a save fails. Once there is space, A accepts writes again, and the
// client returns to it.
func TestFullDisk_ServesReadsAndRecoversByItself(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		fillDisk := func(host string) { c.nodes[host].disk.SetSizeBytesMax(c.nodes[host].disk.UsedBytes()) }
		large := &note{Text: randomBytes(1 << 20)} // more than the free space inside the existing files
		synctest.Wait()
		fillDisk("a")
		_, err := c.save("notes/1", large)
		must(t, err)
		// The health check reports the last write, and a small write of replication may still fit.
		// So let replication settle, and then make a write that does not fit.
		synctest.Wait()
		body := fmt.Sprintf(`{"Text":"%x"}`, large.Text)
		c.wantResponse("a", "PUT /databases/shop/docs?id=notes/0", body, http.StatusServiceUnavailable, "DiskFullException")
		c.wantResponse("a", "GET /databases/shop/healthcheck", "", http.StatusServiceUnavailable, "disk full")
		c.wantResponse("a", "GET /databases/shop"+firstAccountPath, "", http.StatusOK, "Balance")
		<-time.After(time.Second)
		fillDisk("b")
		fillDisk("c")
		_, err = c.save("notes/2", &note{Text: randomBytes(4 << 20)})
		if e, ok := errors.AsType[*client.ServerError](err); !ok || e.Class() != "DiskFullException" {
			t.Errorf("with all disks full: got %v, want DiskFullException", err)
		}
		for _, n := range c.nodes {
			n.disk.SetSizeBytesMax(0)
		}
		c.wantEverywhere("/docs?id=notes/1&metadataOnly=true", "notes/1")
		c.mustDo("a", "PUT", "/databases/shop/docs?id=again", `{}`)
		wantAccountCountFromNode(t, c.store.Session(), 1, "A")
	})
}

// The follower C loses and regains its connections every two seconds, in various ways. A must
// remain the leader in the same term.
func TestFlapping_CausesNoElection(t *testing.T) {
	run := func(name string, disconnect func(c *testCluster) (reconnect func())) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
				c := newCluster(t)
				term, duration := c.leadership("a").Term, 10*time.Minute
				if testing.Short() {
					duration = 20 * time.Second
				}
				for end := time.Now().Add(duration); time.Now().Before(end); {
					reconnect := disconnect(c)
					must(t, c.propose("b", time.Second))
					<-time.After(2 * time.Second)
					reconnect()
					<-time.After(2 * time.Second)
				}
				for _, host := range hosts {
					if got := c.leadership(host); got.Leader != "A" || got.Term != term {
						t.Errorf("node %s reports the leadership %+v, want the leader A in term %d", host, got, term)
					}
				}
			})
		})
	}
	run("cut off", func(c *testCluster) func() { c.network.Cut("c"); return c.network.HealAll })
	run("receives nothing", func(c *testCluster) func() { c.network.CutLink("", "c"); return c.network.HealAll })
	run("cut from the leader", func(c *testCluster) func() {
		c.network.CutLink("a", "c")
		c.network.CutLink("c", "a")
		return c.network.HealAll
	})
	run("restarted", func(c *testCluster) func() { c.nodes["c"].stop(); return func() { c.start("c") } })
}

// When a host becomes unreachable, the client continues within a second, whatever its next request
// is.
func TestUnreachableHost_DelaysClientAtMostASecond(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		wantFastFailover := func(name string, operation func() error) {
			t.Helper()
			c.setFault("a", faultSilent)
			c.network.Cut("a")
			start := time.Now()
			for range 3 {
				must(t, operation())
			}
			if took := time.Since(start); took > time.Second {
				t.Errorf("%s took %v, want at most 1s", name, took)
			}
			c.healAndSettle()
		}
		n := 0
		wantFastFailover("compare-exchange on the leader", func() error {
			n++
			_, _, err := client.PutValue(t.Context(), c.store, client.Value[int]{Key: fmt.Sprint("names/", n), Value: n})
			return err
		})
		wantFastFailover("saves", func() error { n++; _, err := c.save(fmt.Sprint("accounts/new/", n), &account{}); return err })
		wantFastFailover("queries", func() error { _, _, err := countAccounts(t, c.store.Session()); return err })
	})
}

func TestLeaderChanges_IncludeReason(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("c")
		<-time.After(time.Second)
		c.wantLeaderChangeReason("c", "The cluster has no leader: node A stopped responding")
		c.healAndSettle()
		c.wantLeaderChangeReason("c", "contact with node A is back, without an election")
		c.network.Cut("a")
		<-time.After(3 * time.Second)
		c.wantLeaderChangeReason("a", "The cluster has no leader: node A stepped down because it cannot reach a majority")
		c.wantLeaderChangeReason("b", ": node A stopped responding")
		c.healAndSettle()
		leader := c.leaders()
		must(t, c.nodes[leader].Cluster().HandOver(t.Context()))
		c.healAndSettle()
		for _, host := range hosts {
			c.wantLeaderChangeReason(host, fmt.Sprintf("Node %s is the leader in term %d: node %s handed over",
				strings.ToUpper(c.leaders()), c.leadership(host).Term, strings.ToUpper(leader)))
		}
		all := c.nodes["a"].Cluster().LeaderChanges(0)
		if got := c.nodes["a"].Cluster().LeaderChanges(all[len(all)-2].Seq); !slices.Equal(got, all[len(all)-1:]) {
			t.Errorf("LeaderChanges after the second to last = %v, want only the last of %v", got, all)
		}
	})
}

// randomBytes returns n incompressible bytes.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(n >> 20)}).Read(b) // never fails
	return b
}
