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
	groupID         = "kR0AAAAAAAAAAAAAAAAAAA"
	electionTimeout = 300 * time.Millisecond
)

// fakeCluster simulates a cluster without Raft, in a synctest bubble. It has one State, which every
// node sees unless it is partitioned. All nodes host the database db1.
type fakeCluster struct {
	t    *testing.T
	keys func() *crypt.ExternalKeys // for nodes that are started later

	mu         sync.Mutex // guards the fields below, and the mutable fields of the nodes
	committed  *state.State
	nodes      map[string]*fakeNode
	proposeErr error // if set, every proposal fails with it
}

// fakeNode is a node of a fakeCluster. It implements job.Cluster.
type fakeNode struct {
	*job.Set
	g   *fakeCluster
	tag string
	db  *databasetest.DB

	seen                  *state.State
	partitioned, noLeader bool // the node receives no updates; the node has noticed that it has no leader
	changed               chan struct{}
	leaderChanged         chan struct{}
	stateReads            atomic.Int64 // number of calls of Changed
}

func newFakeCluster(t *testing.T, version int, tags ...string) *fakeCluster {
	t.Helper()
	first, err := state.New("cluster", state.Node{Tag: tags[0]})
	if err != nil {
		t.Fatal(err)
	}
	for _, tag := range tags[1:] {
		first.Nodes = append(first.Nodes, state.Node{Tag: tag})
	}
	g := &fakeCluster{t: t, committed: first, nodes: map[string]*fakeNode{}}
	for _, tag := range tags {
		g.nodes[tag] = &fakeNode{g: g, tag: tag, seen: first, changed: make(chan struct{}), leaderChanged: make(chan struct{})}
	}
	g.commit(state.RaiseVersion{To: version})
	g.commit(state.CreateDatabase{Name: "db1", ReplicationFactor: len(tags), DatabaseID: groupID, TopologyID: groupID, ClusterTransactionID: groupID})
	return g
}

func (g *fakeCluster) apply(cmd state.Command) state.Result {
	g.mu.Lock()
	defer g.mu.Unlock()
	var result state.Result
	g.committed, result = state.Apply(g.committed, state.Entry{Index: g.committed.Index + 1, Command: cmd, At: time.Now()})
	for _, m := range g.nodes {
		if !m.partitioned {
			m.seen = g.committed
			m.notify()
		}
	}
	return result
}

// commit applies a command, and waits until the nodes have reacted.
func (g *fakeCluster) commit(cmd state.Command) {
	g.t.Helper()
	if err := g.apply(cmd).Err; err != nil {
		g.t.Fatal(err)
	}
	synctest.Wait()
}

func (g *fakeCluster) state() *state.State {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.committed
}

// changeTask commits a change to the single task of a kind.
func (g *fakeCluster) changeTask(kind string, cmd state.ChangeTask) {
	g.t.Helper()
	cmd.Name, cmd.DatabaseID, cmd.Task = "db1", groupID, state.TaskName{Kind: kind, Name: kind}
	g.commit(cmd)
}

// prefer makes a node the preferred owner of the single task of a kind.
func (g *fakeCluster) prefer(kind, tag string) {
	g.t.Helper()
	g.changeTask(kind, state.ChangeTask{Assign: &state.Assignment{Mentor: tag}})
}

// start starts the jobs of table on each node, configured by the given record fields. A nil table
// means all jobs.
func (g *fakeCluster) start(table []job.Job, fields string) {
	g.t.Helper()
	g.commit(state.PutRecordFields{Name: "db1", Fields: json.RawMessage(fields)})
	d, _ := g.state().Database("db1")
	for _, m := range g.nodes {
		m.db = databasetest.Open(g.t, time.Now())
		o := job.Options{
			DB: m.db.DB, DatabaseID: groupID, Cluster: m, Now: time.Now, Logger: slog.New(slog.DiscardHandler), FirstLive: func() string { return "A" },
			Keys: g.keys, Random: rand.Reader, ElectionTimeout: electionTimeout, TombstoneCleanupInterval: time.Minute,
		}
		if table == nil {
			m.Set = job.New(o)
		} else {
			m.Set = job.NewWithTable(table, o)
		}
		g.t.Cleanup(m.db.MustClose)
		g.t.Cleanup(m.Close)
		if err := m.db.Indexes().ApplyDefinitions(nil, nil); err != nil {
			g.t.Fatal(err)
		}
		m.Reconcile(d)
	}
	synctest.Wait()
}

func (g *fakeCluster) sleep(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // of the bubble: no time passes
	synctest.Wait()
}

// status returns the status of the only task, as this node reports it.
func (m *fakeNode) status() job.TaskStatus {
	m.g.t.Helper()
	now, _ := m.Changed()
	d, _ := now.Database("db1")
	list := m.Tasks(now, d)
	if len(list) != 1 {
		m.g.t.Fatalf("node %s has the tasks %+v, want one", m.tag, list)
	}
	return m.WithLag(list[0])
}

// connect partitions the node or lets it catch up. A partitioned node that still believes it has a
// leader behaves like a frozen process.
func (m *fakeNode) connect(connected, hasLeader bool) {
	m.g.mu.Lock()
	if m.partitioned, m.noLeader = !connected, !hasLeader; connected {
		m.seen = m.g.committed
	}
	m.notify()
	close(m.leaderChanged)
	m.leaderChanged = make(chan struct{})
	m.g.mu.Unlock()
	synctest.Wait()
}

func (m *fakeNode) notify() {
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *fakeNode) Tag() string { return m.tag }

func (m *fakeNode) Changed() (*state.State, <-chan struct{}) {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	m.stateReads.Add(1)
	return m.seen, m.changed
}

func (m *fakeNode) HasLeader() (bool, <-chan struct{}) {
	m.g.mu.Lock()
	defer m.g.mu.Unlock()
	return !m.noLeader, m.leaderChanged
}

func (m *fakeNode) Barrier(ctx context.Context) error {
	for ctx.Err() == nil {
		m.g.mu.Lock()
		cut, changed := m.partitioned, m.changed
		m.g.mu.Unlock()
		if !cut {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (m *fakeNode) Propose(ctx context.Context, p cluster.Proposal) (cluster.Result, error) {
	if err := m.Barrier(ctx); err != nil {
		return cluster.Result{}, err
	}
	m.g.mu.Lock()
	err := m.g.proposeErr
	m.g.mu.Unlock()
	if err != nil {
		return cluster.Result{}, err
	}
	result := m.g.apply(p.Command)
	return cluster.Result{Index: result.Index, Outcomes: result.Outcomes}, result.Err
}
