package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// testCluster is a multi-node cluster in one process. It runs in a synctest bubble, so time
// advances only when all nodes are blocked.
type testCluster struct {
	t       *testing.T
	network clustertest.Network
	nodes   []*node
}

// node is one node of a testCluster. It outlives restarts; each start sets a new Cluster.
type node struct {
	*cluster.Cluster
	address              string
	starts               uint64
	ignoreInvalidJournal bool // sets Options.IgnoreInvalidJournal
	disk                 *memfs.FS
	ticks                *time.Ticker
	port                 clustertest.Port
	// portClosed is closed when the node's Raft loop has exited, its port has been closed, and
	// Serve has returned. After that, no goroutine reads Cluster, and a restart may replace it.
	portClosed chan struct{}
}

// tick is the Raft tick interval. Ten ticks without a message from the leader start an election.
const tick = 30 * time.Millisecond

// runThreeNodes runs test against a three-node cluster, once for each of several seeds. The seed
// determines the randomized election timeouts.
func runThreeNodes(t *testing.T, test func(tc *testCluster)) {
	t.Helper()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			synctest.Test(t, func(t *testing.T) {
				tc := &testCluster{t: t}
				members := []state.Node{{Tag: "A", Address: "a"}, {Tag: "B", Address: "b"}, {Tag: "C", Address: "c"}}
				for _, n := range members {
					disk := memfs.New()
					clustertest.Bootstrap(t, disk, "System", n.Tag, members...)
					tc.start(tc.newNode(n.Address, disk))
				}
				defer func() {
					for _, n := range tc.nodes {
						checkValues(t, n.Cluster)
						tc.stop(n)
					}
				}()
				test(tc)
			})
		})
	}
}

// newNode creates a node and appends it to tc.nodes. It neither starts the node nor adds it to the
// membership of a cluster.
func (tc *testCluster) newNode(address string, disk *memfs.FS) *node {
	n := &node{address: address, disk: disk}
	tc.nodes = append(tc.nodes, n)
	return n
}

// start opens the node's Cluster on its disk, and serves it on a new port. The node takes a
// snapshot every 5 entries, so that short tests involve snapshots too.
func (tc *testCluster) start(n *node) {
	tc.t.Helper()
	o := testOptions(n.disk)
	n.ticks = time.NewTicker(tick)
	n.starts++ // each start gets a different random seed
	port := tc.network.Join(n.address)
	n.port = port
	o.Ticks, o.Network, o.Rand, o.SnapshotEvery = n.ticks.C, port, rand.New(rand.NewPCG(uint64(n.address[0]), n.starts)), 5
	o.Now, o.HeartbeatIdleTimeout, o.IgnoreInvalidJournal = time.Now, 10*tick, n.ignoreInvalidJournal
	var err error
	if n.Cluster, err = cluster.Open(o); err != nil {
		tc.t.Fatal(err)
	}
	n.SetListenAddress(n.address)
	n.portClosed = make(chan struct{})
	var serving sync.WaitGroup
	serving.Go(func() { _ = n.Serve(port) })
	go func() {
		defer close(n.portClosed)
		<-n.Done()
		_ = port.Close()
		serving.Wait()
	}()
}

func (tc *testCluster) stop(n *node) {
	if err := n.Close(); err != nil {
		tc.t.Error(err)
	}
	n.ticks.Stop()
	<-n.portClosed
}

// mustPropose proposes cmd on n, and fails the test on an error.
func (tc *testCluster) mustPropose(n *node, cmd state.Command) {
	tc.t.Helper()
	ctx, cancel := context.WithTimeout(tc.t.Context(), time.Minute)
	defer cancel()
	if _, err := n.Propose(ctx, cluster.Proposal{Command: cmd}); err != nil {
		tc.t.Fatalf("propose %#v: %v", cmd, err)
	}
}

// waitForLeader waits until the given nodes agree that one of them is the leader, and returns that
// node.
func (tc *testCluster) waitForLeader(nodes ...*node) *node {
	tc.t.Helper()
	for range 1000 {
		tag := nodes[0].Leadership().Leader
		i := slices.IndexFunc(nodes, func(n *node) bool { return n.Tag() == tag })
		if i >= 0 && !slices.ContainsFunc(nodes, func(n *node) bool { return n.Leadership().Leader != tag }) {
			return nodes[i]
		}
		time.Sleep(tick) //nolint:forbidigo // virtual time
	}
	tc.t.Fatal("the nodes did not agree on a leader within 1000 ticks")
	return nil
}

// wantConverged waits 5 s, checks that all nodes have the same State and the same values in the
// database "db", and returns both as text.
func (tc *testCluster) wantConverged() string {
	tc.t.Helper()
	time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
	want := stateText(tc.nodes[0].State()) + formatValues(tc.t, tc.nodes[0].Cluster, "db")
	for _, n := range tc.nodes {
		if got := stateText(n.State()) + formatValues(tc.t, n.Cluster, "db"); got != want {
			tc.t.Errorf("nodes have diverged: node %s has\n%s\nnode %s has\n%s", n.Tag(), got, tc.nodes[0].Tag(), want)
		}
	}
	return want
}

func (tc *testCluster) nodesExcept(n *node) []*node {
	return slices.DeleteFunc(slices.Clone(tc.nodes), func(other *node) bool { return other == n })
}

func TestCluster_SurvivesLossOfLeader(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		nextIdentity := values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
		// works whether or not this node is the leader
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		tc.mustPropose(tc.nodes[1], nextIdentity)
		tc.wantConverged()

		leader := tc.waitForLeader(tc.nodes...)
		tc.stop(leader)
		tc.nodes = tc.nodesExcept(leader)
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "without-one"})
		for range 12 { // enough entries for several snapshots
			tc.mustPropose(tc.nodes[1], nextIdentity)
		}

		tc.start(leader)
		tc.nodes = append(tc.nodes, leader)
		tc.wantConverged()
		if got := formatValues(t, leader.Cluster, "db"); got != "users| 13\n" {
			t.Errorf("identities on the restarted node = %q, want users| 13", got)
		}
		mustDatabase(t, leader.Cluster, "without-one")
	})
}

// A partitioned leader still accepts proposals, which the next leader's entries supersede. Propose
// retries them, and they take effect once.
func TestPropose_RetriesSupersededEntry(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		oldLeader := tc.waitForLeader(tc.nodes...)
		tc.network.Cut(oldLeader.address)
		proposeErr := make(chan error, 1)
		go func() {
			_, err := oldLeader.Propose(t.Context(), cluster.Proposal{
				Command: values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "late|", Count: 1}}},
			})
			proposeErr <- err
		}()
		synctest.Wait()
		tc.mustPropose(tc.nodesExcept(oldLeader)[0], state.CreateDatabase{Name: "won"})
		select {
		case err := <-proposeErr:
			t.Fatalf("Propose returned during the partition: %v", err)
		default:
		}
		tc.network.Heal(oldLeader.address)
		if err := <-proposeErr; err != nil {
			t.Error(err)
		}
		tc.wantConverged()
		mustDatabase(t, oldLeader.Cluster, "won")
		if got := formatValues(t, oldLeader.Cluster, "db"); got != "late| 1\n" {
			t.Errorf("identities = %q, want late| 1", got)
		}
	})
}

// Without a majority nothing is committed. Once the leader has stepped down, Propose fails with a
// *raft.NoLeaderError, and the command never takes effect.
func TestPropose_FailsWithoutMajority(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		tc.network.Cut("a")
		tc.network.Cut("b")
		tc.network.Cut("c")
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		// For the 7 ms in the timeout, see testCluster.changeMembers.
		ctx, cancel := context.WithTimeout(tc.t.Context(), 10*time.Second+7*time.Millisecond)
		defer cancel()
		_, err := tc.nodes[0].Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "never"}})
		if _, ok := errors.AsType[*raft.NoLeaderError](err); !ok {
			tc.t.Errorf("got %v, want a NoLeaderError", err)
		}
		for _, n := range tc.nodes {
			tc.network.Heal(n.address)
		}
		tc.wantConverged()
		if _, ok := tc.nodes[0].State().Database("never"); ok {
			tc.t.Error("a command that was reported as failed took effect")
		}
	})
}

// After Barrier, a node sees every command that another node has acknowledged before.
func TestBarrier_SeesWritesOfOtherNodes(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		for i := range 30 {
			writer, reader := tc.nodes[i%3], tc.nodes[(i+1)%3]
			tc.mustPropose(writer, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "n|", Count: 1}}})
			if err := reader.Barrier(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got, want := formatValues(t, reader.Cluster, "db"), fmt.Sprintf("n| %d\n", i+1); got != want {
				t.Fatalf("node %s reads %q after node %s acknowledged %q", reader.Tag(), got, writer.Tag(), want)
			}
		}
	})
}

// Any State that a node has published must survive a power cut, even if no other node is reachable
// afterwards. That takes an extra write: a node learns that an entry is committed only after it has
// saved the entry, so the commit index is not saved with it.
func TestOpen_KeepsPublishedState(t *testing.T) {
	tiertest.MediumUnderRace(t)
	nextIdentity := values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
	for name, lastCommand := range map[string]state.Command{"a database": state.CreateDatabase{Name: "last"}, "a value": nextIdentity} {
		t.Run(name, func(t *testing.T) {
			runThreeNodes(t, func(tc *testCluster) {
				t := tc.t
				tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
				tc.mustPropose(tc.nodes[0], lastCommand)
				time.Sleep(tick) //nolint:forbidigo // virtual time
				var published []uint64
				for _, n := range tc.nodes {
					published = append(published, n.State().Index)
					tc.network.Cut(n.address)
					image := n.disk.AfterCrash(memfs.SyncedOnly, 1)
					tc.stop(n)
					n.disk = image
				}
				for i, n := range tc.nodes {
					tc.start(n)
					if got := n.State().Index; got < published[i] {
						t.Errorf("node %s had published index %d, but restarted at %d", n.Tag(), published[i], got)
					}
				}
			})
		})
	}
}

// Six independent nodes form one cluster, in which all of them vote. A leader that is removed
// becomes an empty single-node cluster, and cannot rejoin once it has a database of its own.
func TestChangeMembers_JoinVoteAndLeave(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			synctest.Test(t, func(t *testing.T) {
				tc := &testCluster{t: t}
				for _, address := range []string{"a", "b", "c", "d", "e", "f"} {
					tc.start(tc.newNode(address, memfs.New()))
				}
				defer func() {
					for _, n := range tc.nodes {
						tc.stop(n)
					}
				}()
				first := tc.nodes[0]
				tc.mustPropose(first, state.CreateDatabase{Name: "db"})
				for range 20 { // so that the start of its log is compacted
					tc.mustPropose(first, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}})
				}
				var joins sync.WaitGroup
				for _, n := range tc.nodes[1:] { // all nodes join concurrently
					joins.Go(func() {
						_, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}})
						if err != nil {
							t.Errorf("add node at %s: %v", n.address, err)
						}
					})
				}
				joins.Wait()
				tc.wantConverged()
				if got := first.State().VoterCount(); got != 6 {
					t.Errorf("%d nodes vote, want 6: %+v", got, first.State().Nodes)
				}
				last := tc.nodes[5]
				tc.mustPropose(last, state.CreateDatabase{Name: "by-the-last"})
				tc.wantConverged()

				// Remove the leader through another node.
				leader := tc.waitForLeader(tc.nodes...)
				other := tc.nodesExcept(leader)[0]
				if _, err := other.ChangeMembers(t.Context(), cluster.MemberChange{Remove: leader.Tag()}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
				if got := leader.State(); len(got.Nodes) != 1 || got.ClusterID == other.State().ClusterID || got.DatabaseCount() != 0 {
					t.Errorf("the removed node has %d nodes, %d databases, cluster %s; want a new, empty single-node cluster", len(got.Nodes), got.DatabaseCount(), got.ClusterID)
				}
				tc.mustPropose(leader, state.CreateDatabase{Name: "alone"})
				tc.mustPropose(other, state.CreateDatabase{Name: "still-there"})
				_, err := other.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: leader.address}})
				if err == nil || !strings.Contains(err.Error(), "it has 1 databases") {
					t.Errorf("adding a node that has databases = %v, want a refusal", err)
				}
			})
		})
	}
}
