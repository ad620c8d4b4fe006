package replication_test

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// testEnv is a set of groups with external replication tasks between them, in a synctest bubble.
type testEnv struct {
	t      *testing.T
	groups []*group
	tasks  []*externalTask
}

// withEnv runs test in a synctest bubble, with an empty testEnv that it closes afterwards.
func withEnv(t *testing.T, test func(env *testEnv)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	synctest.Test(t, func(t *testing.T) {
		env := &testEnv{t: t}
		defer func() {
			env.disconnectAll()
			for _, g := range env.groups {
				g.close()
			}
		}()
		test(env)
	})
}

func (env *testEnv) disconnectAll() {
	for _, task := range env.tasks {
		task.disconnect()
	}
}

// addGroup applies the options to a new group, and opens it with n replicas. The groups of a
// testEnv get the idBase 1000, 2000 and so on, by which failure messages name them.
func (env *testEnv) addGroup(n int, options ...func(*group)) *group {
	env.t.Helper()
	g := &group{t: env.t, heldTombstonesMax: 1e6, idBase: 1000 * (len(env.groups) + 1)}
	for _, option := range options {
		option(g)
	}
	env.groups = append(env.groups, g.open(n))
	return g
}

// externalTask is a replication task between two groups. The group externalTask.from owns the task
// and dials the other. clientSession configures the side that dials, and serverSession the side
// that accepts.
type externalTask struct {
	from, to                     *group
	clientSession, serverSession replication.Session
	stop                         context.CancelFunc
	running                      sync.WaitGroup
	errs                         [2]error // errors of the last session, on the client side and on the server side
}

// newFlow returns a Flow that allows the given paths, or all documents if there are none.
func newFlow(t *testing.T, paths ...string) *replication.Flow {
	t.Helper()
	if len(paths) == 0 {
		return &replication.Flow{}
	}
	parsed, err := replication.ParsePaths(paths)
	must(t, err)
	return &replication.Flow{Paths: parsed}
}

// addReplication creates a one-way replication task that sends all documents. It is not connected
// yet.
func (env *testEnv) addReplication(from, to *group) *externalTask {
	task := &externalTask{
		from: from, to: to, clientSession: replication.Session{Link: fmt.Sprint(len(env.tasks)), Send: newFlow(env.t)},
		serverSession: replication.Session{Receive: newFlow(env.t)},
	}
	from.addLink(replication.Link{Name: task.clientSession.Link, Sends: true})
	env.tasks = append(env.tasks, task)
	return task
}

// addSink creates a two-way sink task, which the hub limits to the given paths, if there are any.
// The hub's side of it is the Link "hub", which knows the sink as the peer "access". The task is
// not connected yet.
func (env *testEnv) addSink(sink, hub *group, paths ...string) *externalTask {
	task := env.addReplication(sink, hub)
	task.clientSession.Receive = newFlow(env.t)
	task.serverSession = replication.Session{Link: "hub", Peer: "access", Send: newFlow(env.t, paths...), Receive: newFlow(env.t, paths...)}
	hub.addLink(replication.Link{Name: "hub", Sends: true, IsHub: true})
	return task
}

func (g *group) addLink(link replication.Link) {
	g.links = append(g.links, link)
	for _, replica := range g.replicas {
		replica.set.SetLinks(g.links)
	}
}

// connect starts a session, replacing the previous one. from and to are the indexes of the replicas
// that take part, in the dialing and in the accepting group.
func (e *externalTask) connect(from, to int) *externalTask {
	e.disconnect()
	clear(e.errs[:])
	var ctx context.Context
	ctx, e.stop = context.WithCancel(e.from.t.Context())
	clientEnd, serverEnd := net.Pipe()
	dialer, server := e.from.replicas[from].set, e.to.replicas[to].set
	clientSession, serverSession := e.clientSession, e.serverSession
	e.running.Go(func() { e.errs[0] = dialer.Exchange(ctx, clientEnd, clientSession) })
	e.running.Go(func() { e.errs[1] = server.Exchange(ctx, serverEnd, serverSession) })
	return e
}

// isConnected reports whether the session is still running. The caller must have let it settle.
func (e *externalTask) isConnected() bool { return e.errs[0] == nil }

func (e *externalTask) disconnect() {
	if e.stop != nil {
		e.stop()
	}
	e.running.Wait()
}

// status returns the peer status on a replica of the dialing group.
func (e *externalTask) status(replicaIndex int) replication.PeerStatus {
	e.from.t.Helper()
	peers := e.from.replicas[replicaIndex].set.Peers(e.clientSession.Link)
	if len(peers) != 1 {
		e.from.t.Fatalf("the link has %d peers, want 1", len(peers))
	}
	return peers[0]
}

// rows returns the number of rows that the dialing group has sent and received.
func (e *externalTask) rows() (sent, received int64) {
	for i := range e.from.replicas {
		sent, received = sent+e.status(i).Sent.Rows, received+e.status(i).Received.Rows
	}
	return sent, received
}

func (e *externalTask) wantRows(sent, received int64) {
	e.from.t.Helper()
	if gotSent, gotReceived := e.rows(); gotSent != sent || gotReceived != received {
		e.from.t.Errorf("task %s has sent %d rows and received %d, want %d and %d", e.clientSession.Link, gotSent, gotReceived, sent, received)
	}
}

func advanceTime(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// settle advances virtual time far enough for replication to finish.
func settle() { advanceTime(10 * time.Second) }

// vectorPattern matches the text of a change vector.
var vectorPattern = regexp.MustCompile(`[A-Z]+:\d+-[\w+/]{22}(, [A-Z]+:\d+-[\w+/]{22})*`)

// dumpLines returns the replica's content as sorted lines, in a form that is comparable across
// groups. It includes only documents with the given ID prefix, and their revisions if requested.
//
// It prefixes the indented lines of counters and time series with their document's ID. It reduces
// each change vector to its version (see changevector.Vector.Version), which is the same in all
// groups, and drops long runs of zeros from the IDs for readability.
func (r *testReplica) dumpLines(t *testing.T, prefix string, withRevisions bool) (lines []string) {
	t.Helper()
	documentID := ""
	for line := range strings.Lines(r.dump(t)) {
		if strings.HasPrefix(line, " ") {
			line = documentID + line
		}
		// In a ring of groups, several groups may create a time series concurrently, and each may
		// then keep its own casing of the name.
		line = strings.ReplaceAll(line, "Pulse", "pulse")
		documentID, _, _ = strings.Cut(line, " ")
		if !strings.HasPrefix(documentID, prefix) || !withRevisions && strings.Contains(line, " revision ") {
			continue
		}
		lines = append(lines, vectorPattern.ReplaceAllStringFunc(line, func(text string) string {
			v, err := changevector.Parse(text)
			must(t, err)
			return strings.ReplaceAll(v.Version().String(), "00000000000000000", "")
		}))
	}
	slices.Sort(lines)
	return lines
}

// wantSame checks that all replicas of the given groups have the same content, and returns that
// content. prefix and withRevisions are as for dumpLines.
func (env *testEnv) wantSame(prefix string, withRevisions bool, groups ...*group) []string {
	env.t.Helper()
	want := groups[0].replicas[0].dumpLines(env.t, prefix, withRevisions)
	for _, g := range groups {
		for _, replica := range g.replicas {
			if got := replica.dumpLines(env.t, prefix, withRevisions); !slices.Equal(got, want) {
				env.t.Fatalf("node A of group %d (-) and %s of %d (+) differ:\n%s", groups[0].idBase, replica.tag, g.idBase, cmp.Diff(want, got))
			}
		}
	}
	return want
}

// wantIDs checks that every replica of the group has exactly the given documents. Without
// arguments, it checks that there are none.
func (g *group) wantIDs(want ...string) {
	g.t.Helper()
	for _, replica := range g.replicas {
		must(g.t, replica.db.View(func(tx *storage.ReadTx) error {
			got, _, err := replica.db.Store().IDs(tx, "", 100)
			if !slices.Equal(got, want) {
				g.t.Errorf("node %s of group %d has %q, want %q", replica.tag, g.idBase, got, want)
			}
			return err
		}))
	}
}

// document returns a document and its JSON text, or zero values if it does not exist. It clears
// d.Data, which is valid only during the transaction.
func (r *testReplica) document(t *testing.T, id string) (d docstore.Document, body string) {
	t.Helper()
	must(t, r.db.View(func(tx *storage.ReadTx) (err error) {
		var ok bool
		if d, ok, err = r.db.Store().Get(tx, id); ok {
			body, d.Data = string(d.Data.Text()), nil
		}
		return err
	}))
	return d, body
}

func (r *testReplica) do(t *testing.T, cmd database.Command) {
	t.Helper()
	must(t, r.db.Do(t.Context(), cmd))
}

// purgeAndCount purges all tombstones that may be purged, and returns the number left on each
// replica.
func (g *group) purgeAndCount() (left []int64) {
	g.t.Helper()
	for _, replica := range g.replicas {
		_, err := replica.db.CleanTombstones(g.t.Context(), 1<<62)
		must(g.t, err)
		must(g.t, replica.db.View(func(tx *storage.ReadTx) error {
			n, err := replica.db.Store().CountTombstones(tx, 0)
			left = append(left, n)
			return err
		}))
	}
	return left
}

// wantTombstones lets replication finish, purges all tombstones that may be purged, and checks how
// many are left on each replica.
func (g *group) wantTombstones(want int64) {
	g.t.Helper()
	advanceTime(25 * time.Second) // longer than consumerAckInterval, so that the links have released the tombstones
	if left := g.purgeAndCount(); slices.Min(left) != want || slices.Max(left) != want {
		g.t.Errorf("the replicas of group %d keep %v tombstones, want %d", g.idBase, left, want)
	}
}
