package replication_test

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// testReplica is one replica of the database "db", on its own node. The index field is its position
// in group.replicas.
type testReplica struct {
	tag      string
	index    int
	fs       *memfs.FS
	db       *database.DB
	set      *replication.Set
	endpoint *transport.Endpoint
	port     interface{ Close() error }

	// how often the replica has been started
	starts    uint64
	clockSkew time.Duration // applied to the replication.Set from the next start on
	// Options.HandsOver, from the next start on
	handsOver    bool
	requests     atomic.Uint64                      // number of client requests that the node has served
	caughtUpFrom atomic.Pointer[replication.Member] // the member passed to the first call of OnCaughtUp
	// Options.Keys, which encrypts the replication traffic, from the next start on
	keys          func() *crypt.ExternalKeys
	contentSource atomic.Pointer[database.DB] // the database from which SendContent reads
	// Options.RefillState and Options.OnSourceState, from the next start on
	refillState   func() replication.RefillState
	onSourceState func(replication.RefillState) error
}

// replicaID returns a valid database ID that is derived from i. A group uses idBase plus the index
// of a replica for that replica, idBase+100 as the group ID, and idBase+200 for cluster-wide
// transactions.
func replicaID(i int) string { return fmt.Sprintf("%010d", i) + "00000000000A" }

// group is a database group that runs in a synctest bubble. Its replicas are on the nodes A, B, C
// and so on, whose tags are also their addresses in network.
type group struct {
	t                 *testing.T
	network           clustertest.Network
	replicas          []*testReplica
	heldTombstonesMax int64
	idBase            int  // base of the replica IDs, which distinguishes groups
	key               byte // first byte of the encryption key of the files; 0 means unencrypted
	txPageBytesMax    int64
	initialFiles      *memfs.FS // if not nil, each replica starts with a copy of these files
	links             []replication.Link
	// if nil, all replicas are regular members
	mentoring func(from, to string) replication.Mentoring
	// optionally wraps each node's network; number is the replica's position in replicas
	wrapNetwork func(number int, n transport.Network) transport.Network
	// configure, if set, is applied to each replica when it opens.
	configure func(*docstore.Store)
}

func newGroup(t *testing.T, n int, configure func(*docstore.Store)) *group {
	t.Helper()
	return (&group{t: t, configure: configure, heldTombstonesMax: 1e6}).open(n)
}

// open starts n replicas. It copies initialFiles by simulating a power cut in the first crash mode,
// memfs.SyncedOnly.
func (g *group) open(n int) *group {
	g.t.Helper()
	for i := range n {
		r := &testReplica{tag: string(rune('A' + i)), index: i, fs: memfs.New()}
		if g.initialFiles != nil {
			r.fs = g.initialFiles.AfterCrash(memfs.CrashModes()[0], 1)
		}
		g.replicas = append(g.replicas, r)
	}
	for _, r := range g.replicas {
		g.start(r)
	}
	return g
}

// start opens a replica, and starts replicating with the others. The transport addresses nodes by
// Raft ID, which is 1 for the tag A, 2 for B, and so on.
func (g *group) start(r *testReplica) {
	g.t.Helper()
	var encryption *storage.Encryption
	if g.key != 0 {
		sealed, err := secret.Seal(&[secret.KeyBytes]byte{g.key}, crand.Reader, secret.Options{})
		must(g.t, err)
		encryption = &storage.Encryption{Key: sealed, Memory: secret.NewArena(secret.Options{}), Random: crand.Reader}
	}
	db, err := database.Open(database.Options{
		Name: "db", Dir: "db", FS: r.fs, NodeTag: r.tag, DatabaseID: replicaID(g.idBase + r.index),
		GroupID: replicaID(g.idBase + 100), Now: time.Now, Rand: rand.New(rand.NewPCG(1, uint64(r.index))),
		Logger: slog.New(slog.DiscardHandler), Encryption: encryption,
		Storage: database.StorageOptions{TxPageBytesMax: g.txPageBytesMax},
		Memory:  memory.NewBudget(memory.BudgetOptions{LimitBytes: 32 << 20, Spill: spill.NewDir(memfs.New(), "tmp")}),
	})
	if err != nil {
		g.t.Fatal(err)
	}
	r.db = db
	r.contentSource.Store(r.db)
	if g.configure != nil {
		g.configure(r.db.Store().Documents())
	}
	if err := r.db.Indexes().ApplyDefinitions(nil, nil); err != nil {
		g.t.Fatal(err)
	}
	port := g.network.Join(r.tag)
	r.port = port
	mentoring := g.mentoring
	r.starts++
	skew := r.clockSkew
	now := func() time.Time { return time.Now().Add(skew) }
	set := replication.New(replication.Options{
		DB: r.db, Tag: r.tag, Now: now, Logger: slog.New(slog.DiscardHandler),
		OnCaughtUp:        func(from replication.Member) { r.caughtUpFrom.CompareAndSwap(nil, &from) },
		HeldTombstonesMax: g.heldTombstonesMax, Keys: r.keys, HandsOver: r.handsOver, Pacer: replication.NewPacer(time.Now, r.requests.Load),
		RefillState: r.refillState, OnSourceState: r.onSourceState,
		Epochs: &replication.EpochOptions{
			Allowed: func() bool { return true }, IsNew: r.starts == 1, Rand: rand.New(rand.NewPCG(r.starts, uint64(g.idBase+r.index))),
		},
		Mentoring: func(tag string) (m replication.Mentoring) {
			if mentoring != nil {
				m = mentoring(r.tag, tag)
			}
			return m
		},
		Dial: func(ctx context.Context, tag, service string) (*transport.Conn, error) {
			return r.endpoint.Dial(ctx, uint64(tag[0]-'A'+1), service)
		},
		Reachable: func(tag string) <-chan struct{} { return r.endpoint.NextHandshake(uint64(tag[0] - 'A' + 1)) },
	})
	r.set = set
	var network transport.Network = port
	if g.wrapNetwork != nil {
		network = g.wrapNetwork(r.index, port)
	}
	r.endpoint = transport.New(transport.Options{
		Network: network, Logger: slog.New(slog.DiscardHandler), Now: time.Now, Rand: rand.New(rand.NewPCG(2, uint64(r.index))), IdleTimeout: 3 * time.Second,
		Self: func() transport.Identity {
			return transport.Identity{ClusterID: "c", RaftID: uint64(r.index + 1), Tag: r.tag, Instance: r.tag}
		},
		Addresses: func(id uint64) []string { return []string{string(rune('A' + id - 1))} },
		Services: map[string]transport.Service{
			replication.ChangesService: {Run: func(ctx context.Context, conn *transport.Conn) {
				if req, err := replication.ReadOpenRequest(conn); err == nil {
					replication.Refuse(conn, set.Receive(ctx, conn, req))
				}
			}},
			replication.StagingService: {Run: func(ctx context.Context, conn *transport.Conn) {
				if req, err := replication.ReadContentRequest(conn); err == nil {
					_ = set.ReceiveStaging(ctx, conn, req)
				}
			}},
			replication.ContentService: {Run: func(_ context.Context, conn *transport.Conn) {
				if req, err := replication.ReadContentRequest(conn); err == nil {
					_ = set.SendContent(conn, r.contentSource.Load(), req)
				}
			}},
		},
	})
	var others []replication.Member
	for _, other := range g.replicas {
		if other != r {
			others = append(others, replication.Member{Tag: other.tag, ReplicaID: replicaID(g.idBase + other.index)})
		}
	}
	set.SetMembers(others)
	set.SetLinks(g.links)

	// Like the server, accept sessions only after the set knows its members.
	endpoint := r.endpoint
	go func() { _ = endpoint.Serve(port) }() // returns when port is closed
}

// stop shuts a replica down cleanly. Its files remain, so start can open it again.
func (g *group) stop(r *testReplica) {
	g.t.Helper()
	r.set.Close()
	_ = r.port.Close()
	r.endpoint.Close()
	if err := r.db.Close(); err != nil {
		g.t.Error(err)
	}
}

func (g *group) close() {
	for _, r := range g.replicas {
		g.stop(r)
	}
}

func (r *testReplica) put(t *testing.T, id, text string) {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.db.Do(t.Context(), &database.Put{In: docstore.Put{ID: id, Data: doc}}); err != nil {
		t.Fatal(err)
	}
}

func (r *testReplica) attach(t *testing.T, id, name, text string) error {
	t.Helper()
	uploads := r.db.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(t.Context(), strings.NewReader(text))
	if err != nil {
		return err
	}
	return r.db.Do(t.Context(), &database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: name, ContentType: "text/plain", Content: content}})
}

// dump checks the replica's consistency, and returns its content as text, which tests compare and
// search. The lines have these forms:
//
//	<ID> <change vector> <flags> <body> <lists of extensions>
//	  counter <name> <total>
//	  series <name> <entries>
//	<ID> version <change vector> ...     one version of a document in conflict
//	<ID> revision <change vector> ...
func (r *testReplica) dump(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	err := r.db.View(func(tx *storage.ReadTx) error {
		store := r.db.Store()
		for err := range store.Check(tx) {
			t.Errorf("node %s: %v", r.tag, err)
		}
		return errors.Join(writeDocuments(&b, tx, store), writeRevisions(&b, tx, store))
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// writeDocuments writes the documents with their extensions, and the versions of documents in
// conflict.
func writeDocuments(b *strings.Builder, tx *storage.ReadTx, store *bundle.Store) error {
	for d, err := range store.ByPrefix(tx, docstore.PrefixQuery{}) {
		if err != nil {
			return err
		}
		fmt.Fprintln(b, d.ID, d.ChangeVector, d.Flags, string(d.Data.Text()), string(d.Extensions.Attachments),
			string(d.Extensions.Counters), string(d.Extensions.TimeSeries))
		for c, err := range store.Counters(tx, d.ID) {
			if err != nil {
				return err
			}
			fmt.Fprintln(b, "  counter", c.Name, c.Total)
		}
		for record, err := range store.SeriesRecords(tx, d.ID) {
			if err != nil {
				return err
			}
			series, _, _, err := store.Series(tx, d.ID, record.Name)
			if err != nil {
				return err
			}
			fmt.Fprint(b, "  series ", record.Name)
			for e, err := range series.Range(timeseries.InstantMin, timeseries.InstantMax) {
				if err != nil {
					return err
				}
				fmt.Fprint(b, " ", e.At, e.Values, e.Tag)
			}
			fmt.Fprintln(b)
		}
	}
	for versions, err := range store.DocumentsInConflict(tx, "") {
		if err != nil {
			return err
		}
		var lines []string
		for _, v := range versions {
			lines = append(lines, fmt.Sprintln(v.ID, "version", v.ChangeVector, v.Deleted, string(v.Data.Text())))
		}
		writeSorted(b, lines)
	}
	return nil
}

// writeRevisions writes the revisions of each document, in an order that is the same on all
// replicas.
func writeRevisions(b *strings.Builder, tx *storage.ReadTx, store *bundle.Store) error {
	for id, err := range store.Revisions().IDs(tx, "") {
		if err != nil {
			return err
		}
		var lines []string
		for r, err := range store.Revisions().List(tx, id) {
			if err != nil {
				return err
			}
			lines = append(lines, fmt.Sprintln(id, "revision", r.ChangeVector, r.Flags, string(r.Data.Text()),
				string(r.Extensions.Attachments), string(r.Extensions.Counters), string(r.Extensions.TimeSeries)))
		}
		writeSorted(b, lines)
	}
	return nil
}

func writeSorted(b *strings.Builder, lines []string) {
	slices.Sort(lines)
	for _, line := range lines {
		b.WriteString(line)
	}
}

// wantSame gives replication time to finish, checks that all replicas have the same content, and
// returns that content as formatted by dump.
func (g *group) wantSame() string {
	g.t.Helper()
	time.Sleep(20 * time.Second) //nolint:forbidigo // virtual time
	want := g.replicas[0].dump(g.t)
	for _, r := range g.replicas[1:] {
		if got := r.dump(g.t); got != want {
			g.t.Fatalf("node A (-) and %s (+) differ:\n%s", r.tag, cmp.Diff(strings.Split(want, "\n"), strings.Split(got, "\n")))
		}
	}
	return want
}

// withGroup runs test in a synctest bubble, with a new group of n replicas.
func withGroup(t *testing.T, n int, test func(g *group)) {
	t.Helper()
	withConfiguredGroup(t, n, nil, test)
}

// withConfiguredGroup is like withGroup, but applies configure to the store of each replica when it
// opens.
func withConfiguredGroup(t *testing.T, n int, configure func(*docstore.Store), test func(g *group)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, n, configure)
		defer g.close()
		test(g)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contextUntil(t *testing.T, until time.Time) (context.Context, context.CancelFunc) {
	t.Helper()
	return context.WithDeadline(t.Context(), until)
}
