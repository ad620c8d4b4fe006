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
type world struct {
	t      *testing.T
	groups []*group
	tasks  []*externalTask
}

// withEnv runs test in a synctest bubble, with an empty testEnv that it closes afterwards.
func withWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t}
		defer func() {
			w.disconnectAll()
			for _, g := range w.groups {
				g.close()
			}
		}()
		test(w)
	})
}

func (w *world) disconnectAll() {
	for _, l := range w.tasks {
		l.disconnect()
	}
}

// addGroup applies the options to a new group, and opens it with n replicas.
func (w *world) add(n int, options ...func(*group)) *group {
	w.t.Helper()
	g := &group{t: w.t, heldMax: 1e6, base: 1000 * (len(w.groups) + 1)}
	for _, option := range options {
		option(g)
	}
	w.groups = append(w.groups, g.open(n))
	return g
}

// externalTask is a task of one group that dials another group.
type externalTask struct {
	from, to                     *group
	clientSession, serverSession replication.Session
	stop                         context.CancelFunc
	running                      sync.WaitGroup
	errs                         [2]error // errors of the last session, on the client side and on the server side
}

// newFlow returns a Flow that allows the given paths, or all documents if there are none.
func flow(t *testing.T, paths ...string) *replication.Flow {
	t.Helper()
	if len(paths) == 0 {
		return &replication.Flow{}
	}
	parsed, err := replication.ParsePaths(paths)
	must(t, err)
	return &replication.Flow{Paths: parsed}
}

// addReplication creates an external replication task, which is not connected yet.
func (w *world) replicate(from, to *group) *externalTask {
	l := &externalTask{
		from: from, to: to, clientSession: replication.Session{Link: fmt.Sprint(len(w.tasks)), Send: flow(w.t)},
		serverSession: replication.Session{Receive: flow(w.t)},
	}
	from.link(replication.Link{Name: l.clientSession.Link, Sends: true})
	w.tasks = append(w.tasks, l)
	return l
}

// addSink creates a two-way sink task, which the hub limits to the given paths. It is not connected
// yet.
func (w *world) sink(sink, hub *group, paths ...string) *externalTask {
	l := w.replicate(sink, hub)
	l.clientSession.Receive = flow(w.t)
	l.serverSession = replication.Session{Link: "hub", Peer: "access", Send: flow(w.t, paths...), Receive: flow(w.t, paths...)}
	hub.link(replication.Link{Name: "hub", Sends: true, IsHub: true})
	return l
}

func (g *group) link(l replication.Link) {
	g.links = append(g.links, l)
	for _, c := range g.replicas {
		c.set.SetLinks(g.links)
	}
}

// connect starts a session between the replicas with the given indexes in the two groups, replacing
// the previous session.
func (e *externalTask) connect(from, to int) *externalTask {
	e.disconnect()
	var ctx context.Context
	ctx, e.stop = context.WithCancel(e.from.t.Context())
	a, b := net.Pipe()
	dialer, server := e.from.replicas[from].set, e.to.replicas[to].set
	dials, serves := e.clientSession, e.serverSession
	e.running.Go(func() { e.errs[0] = dialer.Exchange(ctx, a, dials) })
	e.running.Go(func() { e.errs[1] = server.Exchange(ctx, b, serves) })
	return e
}

func (e *externalTask) disconnect() {
	if e.stop != nil {
		e.stop()
	}
	e.running.Wait()
}

// status returns the peer status on a replica of the dialing group.
func (e *externalTask) status(number int) replication.PeerStatus {
	e.from.t.Helper()
	peers := e.from.replicas[number].set.Peers(e.clientSession.Link)
	if len(peers) != 1 {
		e.from.t.Fatalf("the link has %d peers, want 1", len(peers))
	}
	return peers[0]
}

// rows returns the number of rows that the dialing group has sent and received.
func (e *externalTask) rows() (out, back int64) {
	for i := range e.from.replicas {
		out, back = out+e.status(i).Sent.Rows, back+e.status(i).Received.Rows
	}
	return out, back
}

func (e *externalTask) wantRows(out, back int64) {
	e.from.t.Helper()
	if gotOut, gotBack := e.rows(); gotOut != out || gotBack != back {
		e.from.t.Errorf("task %s has sent %d rows and received %d, want %d and %d", e.clientSession.Link, gotOut, gotBack, out, back)
	}
}

func advanceTime(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// settle advances virtual time far enough for replication to finish.
func settle() { advanceTime(10 * time.Second) }

var vectorPattern = regexp.MustCompile(`[A-Z]+:\d+-[\w+/]{22}(, [A-Z]+:\d+-[\w+/]{22})*`)

// dumpLines returns the replica's content in a form that is comparable across groups. It includes
// only documents with the given ID prefix, and their revisions if requested.
func (r *testReplica) dumpLines(t *testing.T, prefix string, revisions bool) (lines []string) {
	t.Helper()
	owner := ""
	for line := range strings.Lines(r.dump(t)) {
		if strings.HasPrefix(line, " ") {
			line = owner + line
		}
		// in a ring, groups that created a series concurrently may each keep their own casing
		line = strings.ReplaceAll(line, "Pulse", "pulse")
		owner, _, _ = strings.Cut(line, " ")
		if !strings.HasPrefix(owner, prefix) || !revisions && strings.Contains(line, " revision ") {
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

// wantSame checks that all replicas of the given groups have the same content.
func (w *world) wantSame(prefix string, revisions bool, groups ...*group) []string {
	w.t.Helper()
	want := groups[0].replicas[0].dumpLines(w.t, prefix, revisions)
	for _, g := range groups {
		for _, c := range g.replicas {
			if got := c.dumpLines(w.t, prefix, revisions); !slices.Equal(got, want) {
				w.t.Fatalf("node A of group %d (-) and %s of %d (+) differ:\n%s", groups[0].base, c.tag, g.base, cmp.Diff(want, got))
			}
		}
	}
	return want
}

// wantIDs checks that every replica of the group has exactly the given documents.
func (g *group) wantIDs(want ...string) {
	g.t.Helper()
	for _, c := range g.replicas {
		must(g.t, c.db.View(func(tx *storage.ReadTx) error {
			got, _, err := c.db.Store().IDs(tx, "", 100)
			if !slices.Equal(got, want) {
				g.t.Errorf("node %s of group %d has %q, want %q", c.tag, g.base, got, want)
			}
			return err
		}))
	}
}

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
	for _, c := range g.replicas {
		_, err := c.db.CleanTombstones(g.t.Context(), 1<<62)
		must(g.t, err)
		must(g.t, c.db.View(func(tx *storage.ReadTx) error {
			n, err := c.db.Store().CountTombstones(tx, 0)
			left = append(left, n)
			return err
		}))
	}
	return left
}

func (g *group) wantTombstones(want int64) {
	g.t.Helper()
	advanceTime(25 * time.Second) // links within the group advance their consumers only infrequently
	if left := g.purgeAndCount(); slices.Min(left) != want || slices.Max(left) != want {
		g.t.Errorf("the replicas of group %d keep %v tombstones, want %d", g.base, left, want)
	}
}
