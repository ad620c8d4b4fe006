package job_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

const (
	databaseID      = "kR0AAAAAAAAAAAAAAAAAAA"
	electionTimeout = 300 * time.Millisecond
)

// fakeCluster simulates a cluster without Raft, in a synctest bubble. It has one State, which every
// node sees unless it is partitioned. All nodes host the database db1.
type fakeCluster struct {
	t *testing.T
	// passed to each node as Options.Keys by the start method; nil means no encryption
	keys func() *crypt.ExternalKeys

	mu         sync.Mutex // guards the fields below, and the mutable fields of the nodes
	committed  *state.State
	nodes      map[string]*fakeNode
	proposeErr error // if set, every proposal fails with it
}

// fakeNode is a node of a fakeCluster. It implements job.Cluster.
type fakeNode struct {
	*job.Set
	cluster *fakeCluster
	tag     string
	db      *databasetest.DB

	localState *state.State
	// partitioned is set while the node receives no updates, and noLeader once it has noticed that
	// it has no leader.
	partitioned, noLeader bool
	changed               chan struct{}
	leaderChanged         chan struct{}
	stateReads            atomic.Int64 // number of calls of Changed
}

// newFakeCluster returns a cluster at the given cluster version, with a node for each tag and the
// database db1 on all of them. No jobs run until the start method is called.
func newFakeCluster(t *testing.T, version int, tags ...string) *fakeCluster {
	t.Helper()
	initial, err := state.New("cluster", state.Node{Tag: tags[0]})
	if err != nil {
		t.Fatal(err)
	}
	for _, tag := range tags[1:] {
		initial.Nodes = append(initial.Nodes, state.Node{Tag: tag})
	}
	c := &fakeCluster{t: t, committed: initial, nodes: map[string]*fakeNode{}}
	for _, tag := range tags {
		c.nodes[tag] = &fakeNode{cluster: c, tag: tag, localState: initial, changed: make(chan struct{}), leaderChanged: make(chan struct{})}
	}
	c.commit(state.RaiseVersion{To: version})
	c.commit(state.CreateDatabase{Name: "db1", ReplicationFactor: len(tags), DatabaseID: databaseID, TopologyID: databaseID, ClusterTransactionID: databaseID})
	return c
}

// apply applies cmd as the next Raft entry, and publishes the new State to the nodes that are not
// partitioned.
func (c *fakeCluster) apply(cmd state.Command) state.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	var result state.Result
	c.committed, result = state.Apply(c.committed, state.Entry{Index: c.committed.Index + 1, Command: cmd, At: time.Now()})
	for _, node := range c.nodes {
		if !node.partitioned {
			node.localState = c.committed
			node.notify()
		}
	}
	return result
}

// commit applies a command, and waits until the nodes have reacted.
func (c *fakeCluster) commit(cmd state.Command) {
	c.t.Helper()
	if err := c.apply(cmd).Err; err != nil {
		c.t.Fatal(err)
	}
	synctest.Wait()
}

func (c *fakeCluster) state() *state.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.committed
}

// changeTask commits a change to the single task of a kind.
func (c *fakeCluster) changeTask(kind string, cmd state.ChangeTask) {
	c.t.Helper()
	cmd.Name, cmd.DatabaseID, cmd.Task = "db1", databaseID, state.TaskName{Kind: kind, Name: kind}
	c.commit(cmd)
}

// setPreferredOwner makes a node the preferred owner of the single task of a kind.
func (c *fakeCluster) setPreferredOwner(kind, tag string) {
	c.t.Helper()
	c.changeTask(kind, state.ChangeTask{Assign: &state.Assignment{Mentor: tag}})
}

// start starts the jobs of table on each node, configured by the given record fields. A nil table
// means all jobs.
func (c *fakeCluster) start(table []job.Job, fields string) {
	c.t.Helper()
	c.commit(state.PutRecordFields{Name: "db1", Fields: json.RawMessage(fields)})
	d, _ := c.state().Database("db1")
	for _, node := range c.nodes {
		node.db = databasetest.Open(c.t, time.Now())
		o := job.Options{
			DB: node.db.DB, DatabaseID: databaseID, Cluster: node, Now: time.Now, Logger: slog.New(slog.DiscardHandler), FirstLiveNode: func() string { return "A" },
			Keys: c.keys, Random: rand.Reader, ElectionTimeout: electionTimeout, TombstoneCleanupInterval: time.Minute,
		}
		if table == nil {
			node.Set = job.New(o)
		} else {
			node.Set = job.NewWithTable(table, o)
		}
		c.t.Cleanup(node.db.MustClose)
		c.t.Cleanup(node.Close)
		if err := node.db.Indexes().ApplyDefinitions(nil, nil); err != nil {
			c.t.Fatal(err)
		}
		node.Reconcile(d)
	}
	synctest.Wait()
}

func (c *fakeCluster) sleep(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// status returns the status of the only task, as this node reports it.
func (n *fakeNode) status() job.TaskStatus {
	n.cluster.t.Helper()
	current, _ := n.Changed()
	d, _ := current.Database("db1")
	list := n.Tasks(current, d)
	if len(list) != 1 {
		n.cluster.t.Fatalf("node %s: Tasks() = %+v, want exactly one task", n.tag, list)
	}
	return n.WithLag(list[0])
}

// setConnectivity partitions the node if connected is false, and otherwise lets it catch up.
// hasLeader sets the result of the node's HasLeader method, independently of connected.
// setConnectivity(false, true) thus simulates a frozen process, which is cut off but has not
// noticed it.
func (n *fakeNode) setConnectivity(connected, hasLeader bool) {
	n.cluster.mu.Lock()
	if n.partitioned, n.noLeader = !connected, !hasLeader; connected {
		n.localState = n.cluster.committed
	}
	n.notify()
	close(n.leaderChanged)
	n.leaderChanged = make(chan struct{})
	n.cluster.mu.Unlock()
	synctest.Wait()
}

func (n *fakeNode) notify() {
	close(n.changed)
	n.changed = make(chan struct{})
}

func (n *fakeNode) Tag() string { return n.tag }

func (n *fakeNode) Changed() (*state.State, <-chan struct{}) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.stateReads.Add(1)
	return n.localState, n.changed
}

func (n *fakeNode) HasLeader() (bool, <-chan struct{}) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return !n.noLeader, n.leaderChanged
}

// Barrier blocks while the node is partitioned. So does Propose, which calls it.
func (n *fakeNode) Barrier(ctx context.Context) error {
	for ctx.Err() == nil {
		n.cluster.mu.Lock()
		partitioned, changed := n.partitioned, n.changed
		n.cluster.mu.Unlock()
		if !partitioned {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (n *fakeNode) Propose(ctx context.Context, p cluster.Proposal) (cluster.Result, error) {
	if err := n.Barrier(ctx); err != nil {
		return cluster.Result{}, err
	}
	n.cluster.mu.Lock()
	err := n.cluster.proposeErr
	n.cluster.mu.Unlock()
	if err != nil {
		return cluster.Result{}, err
	}
	result := n.cluster.apply(p.Command)
	return cluster.Result{Index: result.Index, Outcomes: result.Outcomes}, result.Err
}
