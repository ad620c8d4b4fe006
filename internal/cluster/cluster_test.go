package cluster_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// testOptions returns the options of a node without a network. Its clock is fixed at noon, and its
// Raft loop gets no ticks.
func testOptions(fs vfs.FS) cluster.Options {
	return cluster.Options{
		FS: fs, Dir: "System", Now: func() time.Time { return noon }, Rand: rand.New(rand.NewPCG(1, 2)),
		Logger: slog.New(slog.DiscardHandler), Ticks: make(chan time.Time), NodeURL: "http://a",
	}
}

func mustOpen(t testing.TB, o cluster.Options) *cluster.Cluster {
	t.Helper()
	c, err := cluster.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func propose(t testing.TB, c *cluster.Cluster, cmd state.Command) cluster.Result {
	t.Helper()
	r, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd})
	if err != nil {
		t.Fatalf("Propose(%#v): %v", cmd, err)
	}
	return r
}

// stateText encodes a State without its index, which each new leader's first entry advances.
func stateText(s *state.State) string {
	var m map[string]json.RawMessage
	if err := json.Unmarshal(state.AppendState(nil, s), &m); err != nil {
		panic(err)
	}
	delete(m, "Index")
	text, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func TestOpen_NewNodeLeadsAClusterOfOne(t *testing.T) {
	tiertest.MediumUnderRace(t)
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	c, err := cluster.Open(testOptions(memfs.New()))
	if err != nil {
		t.Fatal(err)
	}
	s := c.State()
	if n, ok := s.Node("A"); !ok || n.URL != "http://a" || c.Tag() != "A" || len(s.ClusterID) != 36 || s.TopologyEtag != 1 || c.Term() < 1 {
		t.Errorf("state = %+v, tag %q, term %d; want node A at http://a, a cluster GUID, topology etag 1 and a term of at least 1", s, c.Tag(), c.Term())
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Fatalf("second Close: %v", err)
	}
}

func TestOpen_RejectsInvalidTag(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	o := testOptions(memfs.New())
	o.NodeTag = "node1"
	_, err := cluster.Open(o)
	if _, ok := errors.AsType[*state.InvalidCommandError](err); !ok {
		t.Errorf("err = %v, want *InvalidCommandError", err)
	}
}

// When Propose returns, a new State with the command's effect is published, and the earlier State
// is unchanged. Database names are case-insensitive, and a generated database ID has 22 characters.
func TestPropose_ReturnsOnceApplied(t *testing.T) {
	t.Parallel()
	c := mustOpen(t, testOptions(memfs.New()))
	before, changed := c.Changed()
	r := propose(t, c, state.CreateDatabase{Name: "Shop"})
	select {
	case <-changed:
	default:
		t.Error("the channel from Changed was not closed")
	}
	d, ok := c.State().Database("shop")
	if !ok || d.Etag != r.Index || len(d.ID) != 22 || d.Topology.TopologyID == d.ID || !d.Topology.NodesModifiedAt.Equal(noon) {
		t.Errorf("database = %+v, want etag %d, distinct database and topology IDs, and NodesModifiedAt at noon", d, r.Index)
	}
	if _, ok := before.Database("shop"); ok {
		t.Error("the earlier State was modified")
	}
	_, err := c.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: "SHOP"}})
	if _, ok := errors.AsType[*state.DatabaseExistsError](err); !ok {
		t.Errorf("err = %v, want *DatabaseExistsError", err)
	}
}

func TestPropose_RejectsInvalidCommandsBeforeAppending(t *testing.T) {
	t.Parallel()
	o := testOptions(memfs.New())
	o.CommandBytesMax = 1000
	c := mustOpen(t, o)
	index := c.State().Index
	wantErrorKind := func(p cluster.Proposal, kind fault.Kind) {
		t.Helper()
		if _, err := c.Propose(t.Context(), p); err == nil || fault.Of(err) != kind {
			t.Errorf("err = %v, want kind %v", err, kind)
		}
	}
	wantErrorKind(cluster.Proposal{Command: state.CreateDatabase{Name: "a/b"}}, fault.Invalid)
	wantErrorKind(cluster.Proposal{Command: state.CreateDatabase{Name: "a", Record: json.RawMessage(`{`)}}, fault.Invalid)
	wantErrorKind(cluster.Proposal{Command: state.SetNodeURL{Tag: "A", URL: string(make([]byte, 2000))}}, fault.TooLarge)
	wantErrorKind(cluster.Proposal{Command: state.SetNodeURL{Tag: "A"}, RequestID: string(make([]byte, 300))}, fault.Invalid)
	if got := c.State().Index; got != index {
		t.Errorf("index moved from %d to %d, want no new log entries", index, got)
	}
}

func TestPropose_DoesNotCountPlannedVersionsTowardLimit(t *testing.T) {
	t.Parallel()
	o := testOptions(memfs.New())
	o.CommandBytesMax = 2000
	c := mustOpen(t, o)
	propose(t, c, state.CreateDatabase{Name: "db"})
	submit := func(write values.DocumentWrite) error {
		cmd := values.Transaction{Name: "db", Unguarded: true, Documents: []values.DocumentWrite{write}}
		_, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd})
		return err
	}
	large := json.RawMessage(fmt.Sprintf(`{"Text":"%02000d"}`, 0))
	if err := submit(values.DocumentWrite{ID: "a", Document: json.RawMessage("{}"), Version: large}); err != nil {
		t.Errorf("a transaction with a large version failed: %v", err)
	}
	if err := submit(values.DocumentWrite{ID: "b", Document: large}); err == nil || fault.Of(err) != fault.TooLarge {
		t.Errorf("a transaction with a large document returned %v, want kind TooLarge", err)
	}
}

func TestTransaction_PlannedBytesMatchEncoding(t *testing.T) {
	t.Parallel()
	plain := values.Transaction{Documents: []values.DocumentWrite{{ID: "a"}, {ID: "b"}, {ID: "c"}}}
	planned := values.Transaction{Documents: []values.DocumentWrite{
		{ID: "a", SoleReplica: "AB"}, {ID: "b", Version: json.RawMessage(`{"N":1}`)}, {ID: "c", Serial: true},
	}}
	if got, want := planned.PlannedBytes(), len(state.MustMarshal(planned))-len(state.MustMarshal(plain)); got != want {
		t.Errorf("PlannedBytes() = %d, want %d", got, want)
	}
}

func TestPropose_RepeatedRequestSurvivesRestart(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	o := testOptions(fs)
	c := mustOpen(t, o)
	p := cluster.Proposal{Command: state.CreateDatabase{Name: "a"}, RequestID: "r"}
	first, err := c.Propose(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	id := mustDatabase(t, c, "a").ID
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = mustOpen(t, testOptions(fs))
	retried, err := c.Propose(t.Context(), p)
	if err != nil || retried.Index != first.Index || mustDatabase(t, c, "a").ID != id {
		t.Errorf("retried Propose = %+v, %v, want %+v", retried, err, first)
	}
}

func mustDatabase(t testing.TB, c *cluster.Cluster, name string) *state.Database {
	t.Helper()
	d, ok := c.State().Database(name)
	if !ok {
		t.Fatalf("database %q does not exist", name)
	}
	return d
}

func TestOpen_RestoresTheState(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	fs := memfs.New()
	var want string
	var index uint64
	// The values are for Options.SnapshotEvery. With the default (0), the State is replayed from
	// the log. With 1, it comes from snapshots. With 5, both are used.
	for i, snapshotEvery := range []int{0, 1, 5, 5, 1, 0} {
		o := testOptions(fs)
		o.SnapshotEvery = snapshotEvery
		c := mustOpen(t, o)
		if want != "" && stateText(c.State()) != want {
			t.Fatalf("start %d:\ngot  %s\nwant %s", i, stateText(c.State()), want)
		}
		if c.State().Index <= index {
			t.Fatalf("start %d: index %d is not greater than %d", i, c.State().Index, index)
		}
		for k := range 7 {
			propose(t, c, state.CreateDatabase{Name: fmt.Sprint("db", i, "-", k), Record: json.RawMessage(`{"Sorters":{"a":"<&>"},"X":[1.50]}`)})
		}
		propose(t, c, state.DeleteDatabases{Names: []string{fmt.Sprint("db", i, "-0")}, HardDelete: true})
		want, index = stateText(c.State()), c.State().Index
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Frequent snapshots keep the log short.
func TestCluster_CompactsItsLog(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	o := testOptions(fs)
	o.SnapshotEvery = 10
	c := mustOpen(t, o)
	for i := range 35 {
		propose(t, c, state.SetNodeURL{Tag: "A", URL: fmt.Sprint(i)})
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	env, err := storage.Open(storage.Options{FS: fs, Dir: "System", Now: o.Now, Rand: rand.New(rand.NewPCG(1, 1)), ManualFlush: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = env.Close() }()
	if err := env.View(func(tx *storage.ReadTx) error {
		log, ok := tx.Tree("raft.log")
		if !ok || log.Entries() > 10 {
			t.Errorf("the log has %d entries, want at most 10", log.Entries())
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestCluster_ConcurrentProposalsGetDistinctIndexes(t *testing.T) {
	t.Parallel()
	o := testOptions(memfs.New())
	o.SnapshotEvery = 50
	c := mustOpen(t, o)
	const proposers, perProposer = 8, 20
	var wg sync.WaitGroup
	indexes := make([][]uint64, proposers)
	for i := range proposers {
		wg.Go(func() {
			for k := range perProposer {
				r, err := c.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: fmt.Sprint(i, "-", k)}})
				if err != nil {
					t.Error(err)
					return
				}
				if _, ok := c.State().Database(fmt.Sprint(i, "-", k)); !ok {
					t.Error("an acknowledged command is not visible")
				}
				indexes[i] = append(indexes[i], r.Index)
			}
		})
	}
	wg.Wait()
	seen := map[uint64]bool{}
	for _, list := range indexes {
		for _, index := range list {
			if seen[index] {
				t.Errorf("index %d was assigned to two commands", index)
			}
			seen[index] = true
		}
	}
	if len(seen) != proposers*perProposer {
		t.Errorf("the commands got %d distinct log indexes, want %d", len(seen), proposers*perProposer)
	}
}

func TestCluster_WaitIndexEndsOnApplyCancelOrClose(t *testing.T) {
	t.Parallel()
	c := mustOpen(t, testOptions(memfs.New()))
	if err := c.WaitIndex(t.Context(), c.State().Index); err != nil {
		t.Error(err)
	}
	next := c.State().Index + 1
	waitErr := make(chan error, 1)
	go func() { waitErr <- c.WaitIndex(t.Context(), next) }()
	propose(t, c, state.SetNodeURL{Tag: "A", URL: "x"})
	if err := <-waitErr; err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.WaitIndex(ctx, next+10); fault.Of(err) != fault.Timeout {
		t.Errorf("WaitIndex with a canceled context = %v, want kind Timeout", err)
	}
	go func() { waitErr <- c.WaitIndex(context.Background(), next+10) }()
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-waitErr; !isClosed(err) {
		t.Errorf("err = %v, want *ClosedError", err)
	}
	if _, err := c.Propose(t.Context(), cluster.Proposal{Command: state.SetNodeURL{Tag: "A"}}); !isClosed(err) {
		t.Errorf("err = %v, want *ClosedError", err)
	}
	if c.LoopError() != nil {
		t.Errorf("Failed() = %v after Close, want nil", c.LoopError())
	}
}

func isClosed(err error) bool {
	_, ok := errors.AsType[*cluster.ClosedError](err)
	return ok
}

// A snapshot that a newer server wrote stops the node with a clear error.
func TestOpen_RefusesNewerSnapshots(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	fs := memfs.New()
	c := mustOpen(t, testOptions(fs))
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	env, err := storage.Open(storage.Options{
		FS: fs, Dir: "System", Now: func() time.Time { return noon }, Rand: rand.New(rand.NewPCG(1, 1)), ManualFlush: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	err = env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("raft.state")
		if err != nil {
			return err
		}
		return tree.Put([]byte("snapshot-data"), []byte(`{"Version":99}`))
	})
	if err := errors.Join(err, env.Close()); err != nil {
		t.Fatal(err)
	}
	_, err = cluster.Open(testOptions(fs))
	if _, ok := errors.AsType[*state.NewerVersionError](err); !ok {
		t.Errorf("err = %v, want *NewerVersionError", err)
	}
}

// After a power cut at any operation, every acknowledged command is present, the State is the one
// after the last acknowledged command or after the next command, and the node becomes the leader
// again.
func TestCluster_SurvivesPowerCuts(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	const commandCount = 8
	command := func(i int) state.Command {
		if i == 5 {
			return state.DeleteDatabases{Names: []string{"db2"}}
		}
		return state.CreateDatabase{Name: fmt.Sprint("db", i)}
	}
	// runWorkload returns a list whose element i holds the database names after i acknowledged
	// commands. It stops at the first error.
	runWorkload := func(fs vfs.FS) []string {
		acked := []string{""}
		o := testOptions(fs)
		o.SnapshotEvery = 3
		c, err := cluster.Open(o)
		if err != nil {
			return acked
		}
		defer func() { _ = c.Close() }()
		for i := range commandCount {
			if _, err := c.Propose(t.Context(), cluster.Proposal{Command: command(i)}); err != nil {
				return acked
			}
			acked = append(acked, databaseNames(c.State()))
		}
		return acked
	}
	referenceDisk := memfs.New()
	namesAfter := runWorkload(referenceDisk)
	if len(namesAfter) != commandCount+1 {
		t.Fatalf("the run without a power cut stopped after %d commands, want all of them acknowledged", len(namesAfter)-1)
	}
	step := 1
	if testing.Short() {
		step = 3
	}
	crashImages := 0
	for op := 0; op < referenceDisk.OpCount(); op += step {
		disk := memfs.New(memfs.DieAtOp(op))
		acked := len(runWorkload(disk)) - 1
		for _, mode := range memfs.CrashModes() {
			crashImages++
			c, err := cluster.Open(testOptions(disk.AfterCrash(mode, uint64(op))))
			if err != nil {
				t.Fatalf("op %d, %v: %v", op, mode, err)
			}
			got := databaseNames(c.State())
			if got != namesAfter[acked] && (acked == commandCount || got != namesAfter[acked+1]) {
				t.Errorf("op %d, %v: databases %q after %d acknowledged commands, want %q or the next command's result", op, mode, got, acked, namesAfter[acked])
			}
			if _, err := c.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: "after"}}); err != nil {
				t.Errorf("op %d, %v: %v", op, mode, err)
			}
			if err := c.Close(); err != nil {
				t.Errorf("op %d, %v: %v", op, mode, err)
			}
		}
	}
	t.Logf("%d crash images", crashImages)
}

func databaseNames(s *state.State) string {
	var b bytes.Buffer
	for d := range s.Databases() {
		b.WriteString(d.Name + " ")
	}
	return b.String()
}
