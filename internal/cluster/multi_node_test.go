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

type node struct {
	*cluster.Cluster
	address              string
	starts               uint64
	ignoreInvalidJournal bool // sets Options.IgnoreInvalidJournal
	disk                 *memfs.FS
	ticks                *time.Ticker
	port                 clustertest.Port
	served               chan struct{}
}

// tick is the Raft tick interval. Ten ticks without a message from the leader start an election.
const tick = 30 * time.Millisecond

// runThreeNodes runs test against a three-node cluster, once for each of several seeds. The seed
// determines the randomized election timeouts.
func runThreeNodes(t *testing.T, test func(s *testCluster)) {
	t.Helper()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			synctest.Test(t, func(t *testing.T) {
				s := &testCluster{t: t}
				list := []state.Node{{Tag: "A", Address: "a"}, {Tag: "B", Address: "b"}, {Tag: "C", Address: "c"}}
				for _, n := range list {
					disk := memfs.New()
					clustertest.Bootstrap(t, disk, "System", n.Tag, list...)
					s.start(s.add(n.Address, disk))
				}
				defer func() {
					for _, n := range s.nodes {
						checkValues(t, n.Cluster)
						s.stop(n)
					}
				}()
				test(s)
			})
		})
	}
}

// add adds a node that is not running.
func (tc *testCluster) add(address string, disk *memfs.FS) *node {
	n := &node{address: address, disk: disk}
	tc.nodes = append(tc.nodes, n)
	return n
}

func (tc *testCluster) start(n *node) {
	tc.t.Helper()
	o := options(n.disk)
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
	n.served = make(chan struct{})
	go func() {
		<-n.closeWhenDone(port)
		close(n.served)
	}()
	go func() { _ = n.Serve(port) }()
}

// closeWhenDone closes port when the node's Raft loop has exited, and then closes the returned
// channel.
func (n *node) closeWhenDone(port interface{ Close() error }) <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		<-n.Done()
		_ = port.Close()
	}()
	return ended
}

func (tc *testCluster) stop(n *node) {
	if err := n.Close(); err != nil {
		tc.t.Error(err)
	}
	n.ticks.Stop()
	<-n.served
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
func (tc *testCluster) leader(nodes ...*node) *node {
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

// wantConverged waits a while, checks that all nodes have the same state and values, and returns
// them as text.
func (tc *testCluster) wantConverged() string {
	tc.t.Helper()
	time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
	want := stateText(tc.nodes[0].State()) + contents(tc.t, tc.nodes[0].Cluster, "db")
	for _, n := range tc.nodes {
		if got := stateText(n.State()) + contents(tc.t, n.Cluster, "db"); got != want {
			tc.t.Errorf("nodes have diverged: node %s has\n%s\nnode %s has\n%s", n.Tag(), got, tc.nodes[0].Tag(), want)
		}
	}
	return want
}

func (tc *testCluster) without(n *node) []*node {
	return slices.DeleteFunc(slices.Clone(tc.nodes), func(other *node) bool { return other == n })
}

func TestCluster_SurvivesLossOfLeader(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		next := values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"}) // works whether or not this node is the leader
		s.mustPropose(s.nodes[1], next)
		s.wantConverged()

		leader := s.leader(s.nodes...)
		s.stop(leader)
		s.nodes = s.without(leader)
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "without-one"})
		for range 12 { // enough entries for several snapshots
			s.mustPropose(s.nodes[1], next)
		}

		s.start(leader)
		s.nodes = append(s.nodes, leader)
		s.wantConverged()
		if got := contents(t, leader.Cluster, "db"); got != "users| 13\n" {
			t.Errorf("identities on the restarted node = %q, want users| 13", got)
		}
		mustDatabase(t, leader.Cluster, "without-one")
	})
}

// A partitioned leader still accepts proposals, which the next leader's entries supersede. Propose
// retries them, and they take effect once.
func TestPropose_RetriesSupersededEntry(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		old := s.leader(s.nodes...)
		s.network.Cut(old.address)
		late := make(chan error, 1)
		go func() {
			_, err := old.Propose(t.Context(), cluster.Proposal{
				Command: values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "late|", Count: 1}}},
			})
			late <- err
		}()
		synctest.Wait()
		s.mustPropose(s.without(old)[0], state.CreateDatabase{Name: "won"})
		select {
		case err := <-late:
			t.Fatalf("Propose returned during the partition: %v", err)
		default:
		}
		s.network.Heal(old.address)
		if err := <-late; err != nil {
			t.Error(err)
		}
		s.wantConverged()
		mustDatabase(t, old.Cluster, "won")
		if got := contents(t, old.Cluster, "db"); got != "late| 1\n" {
			t.Errorf("identities = %q, want late| 1", got)
		}
	})
}

// Without a majority nothing is committed, and a proposer that waits long enough gets the reason.
func TestPropose_WithoutAMajority(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		s.network.Cut("a")
		s.network.Cut("b")
		s.network.Cut("c")
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second+7*time.Millisecond)
		defer cancel()
		_, err := s.nodes[0].Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "never"}})
		if _, ok := errors.AsType[*raft.NoLeaderError](err); !ok {
			s.t.Errorf("got %v, want a NoLeaderError", err)
		}
		for _, n := range s.nodes {
			s.network.Heal(n.address)
		}
		s.wantConverged()
		if _, ok := s.nodes[0].State().Database("never"); ok {
			s.t.Error("a command that was reported as failed took effect")
		}
	})
}

// After Barrier, a node sees every command that another node has acknowledged before.
func TestBarrier_SeesWritesOfOtherNodes(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		for i := range 30 {
			writer, reader := s.nodes[i%3], s.nodes[(i+1)%3]
			s.mustPropose(writer, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "n|", Count: 1}}})
			if err := reader.Barrier(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got, want := contents(t, reader.Cluster, "db"), fmt.Sprintf("n| %d\n", i+1); got != want {
				t.Fatalf("node %s reads %q after node %s acknowledged %q", reader.Tag(), got, writer.Tag(), want)
			}
		}
	})
}

// A follower learns of a commit only after the entry is durable. Any State that it has published
// must survive a power cut, even if no other node is reachable.
func TestOpen_KeepsPublishedState(t *testing.T) {
	tiertest.MediumUnderRace(t)
	next := values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
	for name, last := range map[string]state.Command{"a database": state.CreateDatabase{Name: "last"}, "a value": next} {
		t.Run(name, func(t *testing.T) {
			runThreeNodes(t, func(s *testCluster) {
				t := s.t
				s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
				s.mustPropose(s.nodes[0], last)
				time.Sleep(tick) //nolint:forbidigo // virtual time
				var published []uint64
				for _, n := range s.nodes {
					published = append(published, n.State().Index)
					s.network.Cut(n.address)
					left := n.disk.AfterCrash(memfs.SyncedOnly, 1)
					s.stop(n)
					n.disk = left
				}
				for i, n := range s.nodes {
					s.start(n)
					if got := n.State().Index; got < published[i] {
						t.Errorf("node %s had published index %d, but restarted at %d", n.Tag(), published[i], got)
					}
				}
			})
		})
	}
}

// Independent nodes form one cluster, no matter which started first or how long it ran alone.
func TestChangeMembers_JoinVoteAndLeave(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			synctest.Test(t, func(t *testing.T) {
				s := &testCluster{t: t}
				for _, address := range []string{"a", "b", "c", "d", "e", "f"} {
					s.start(s.add(address, memfs.New()))
				}
				defer func() {
					for _, n := range s.nodes {
						s.stop(n)
					}
				}()
				first := s.nodes[0]
				s.mustPropose(first, state.CreateDatabase{Name: "db"})
				for range 20 { // so that the start of its log is compacted
					s.mustPropose(first, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}})
				}
				var joins sync.WaitGroup
				for _, n := range s.nodes[1:] { // all nodes join concurrently
					joins.Go(func() {
						result, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}})
						if err != nil {
							t.Errorf("add node at %s: %v", n.address, err)
						}
						_ = result
					})
				}
				joins.Wait()
				s.wantConverged()
				if got := first.State().Voters(); got != 6 {
					t.Errorf("%d nodes vote, want 6: %+v", got, first.State().Nodes)
				}
				last := s.nodes[5]
				s.mustPropose(last, state.CreateDatabase{Name: "by-the-last"})
				s.wantConverged()

				// Remove the leader through another node.
				leader := s.leader(s.nodes...)
				other := s.without(leader)[0]
				if _, err := other.ChangeMembers(t.Context(), cluster.MemberChange{Remove: leader.Tag()}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
				if got := leader.State(); len(got.Nodes) != 1 || got.ClusterID == other.State().ClusterID || got.DatabaseCount() != 0 {
					t.Errorf("the removed node has %d nodes, %d databases, cluster %s; want a new, empty single-node cluster", len(got.Nodes), got.DatabaseCount(), got.ClusterID)
				}
				s.mustPropose(leader, state.CreateDatabase{Name: "alone"})
				s.mustPropose(other, state.CreateDatabase{Name: "still-there"})
				_, err := other.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: leader.address}})
				if err == nil || !strings.Contains(err.Error(), "it has 1 databases") {
					t.Errorf("adding a node that has databases = %v, want a refusal", err)
				}
			})
		})
	}
}
