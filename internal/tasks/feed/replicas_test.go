package feed_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var baseTime = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// group is a set of real databases. The test moves batches between them, following the rules of
// replication.
type group struct {
	t        testing.TB
	replicas []*replica
	created  int          // number of replicas created so far
	elapsed  atomic.Int64 // time since baseTime; atomic because feed.Follower goroutines read the clock too
}

func (g *group) now() time.Time { return baseTime.Add(time.Duration(g.elapsed.Load())) }

// replica is one database of a group. It also serves as the feed.Replicas of its own cursors.
type replica struct {
	*database.DB
	g    *group
	tag  string
	disk *memfs.FS
	// for each other replica, the local etag up to which it has this replica's writes
	replicatedTo map[*replica]int64
	// changed is closed, and replaced, after each call of send.
	changed chan struct{}
}

func newGroup(t testing.TB, size int) *group {
	t.Helper()
	g := &group{t: t}
	for i := range size {
		g.replicas = append(g.replicas, g.newReplica(string(rune('A'+i)), memfs.New()))
	}
	return g
}

func (g *group) newReplica(tag string, disk *memfs.FS) *replica {
	g.created++
	r := &replica{g: g, tag: tag, disk: disk, replicatedTo: map[*replica]int64{}, changed: make(chan struct{})}
	r.open(fmt.Sprintf("r%09d000000000000", g.created))
	g.t.Cleanup(func() { r.Close() })
	return r
}

func (r *replica) open(databaseID string) {
	var err error
	r.DB, err = database.Open(database.Options{
		Name: "db", Dir: "db", FS: r.disk, NodeTag: r.tag, DatabaseID: databaseID, Now: r.g.now, Rand: rand.New(rand.NewPCG(1, 2)),
		Storage: database.StorageOptions{ManualFlush: true, JournalBytesMin: 64 << 10, JournalBytesMax: 1 << 20},
	})
	must(r.g.t, err)
	must(r.g.t, r.Indexes().ApplyDefinitions(nil, nil))
	r.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = true })
}

func (r *replica) Replicated() (etag int64, live bool, changed <-chan struct{}) {
	for _, other := range r.g.replicas {
		etag = max(etag, r.replicatedTo[other])
	}
	return etag, true, r.changed
}

// ReplicatedToAll reports no progress. Only AwaitReplication uses it, and that is tested with
// fakeReplicas.
func (r *replica) ReplicatedToAll() int64 { return 0 }

func (r *replica) mustDo(cmd database.Command) {
	r.g.t.Helper()
	r.g.elapsed.Add(int64(time.Millisecond))
	must(r.g.t, r.Do(r.g.t.Context(), cmd))
}

func (r *replica) view(fn func(tx *storage.ReadTx)) {
	r.g.t.Helper()
	must(r.g.t, r.View(func(tx *storage.ReadTx) error {
		fn(tx)
		return nil
	}))
}

func newDocument(collection string, value any) jsondoc.Doc {
	doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"v":"%v","@metadata":{"@collection":%q}}`, value, collection))
	if err != nil {
		panic(err)
	}
	return doc
}

func (r *replica) put(collection string, ids ...string) {
	r.g.t.Helper()
	for _, id := range ids {
		r.mustDo(&database.Put{In: docstore.Put{ID: id, Data: newDocument(collection, r.g.now().Sub(baseTime))}})
	}
}

func (r *replica) delete(id string) { r.mustDo(&database.Delete{ID: id}) }

// fill writes the documents items/N for N in [from, to).
func (r *replica) fill(from, to int, value string) {
	r.g.t.Helper()
	data := newDocument("Items", value)
	for from < to {
		batch := &database.Batch{Failed: -1}
		for ; from < to && len(batch.Commands) < 2000; from++ {
			batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("items/", from), Data: data}})
		}
		r.mustDo(batch)
	}
}

// send replicates up to limit changes to another replica, in one batch. It first collects r's own
// writes that the receiver lacks. If all of them fit and relay is set, it adds the writes that r
// has received from other replicas.
//
// The receiver's known vector advances over r's own writes only if all of them were sent, and over
// the relayed writes only if all of those were sent too. send reports whether any change was new to
// the receiver.
func (r *replica) send(to *replica, limit int, relay bool) bool {
	t, store := r.g.t, r.Store()
	cmd := &database.ReplicationBatch{Source: r.ID()}
	var receiverKnown changevector.Vector
	var err error
	to.view(func(tx *storage.ReadTx) {
		cmd.From, err = to.Store().ReplicaPosition(tx, r.ID())
		must(t, err)
		receiverKnown, err = to.Store().KnownVector(tx)
		must(t, err)
	})
	cmd.To = cmd.From
	r.view(func(tx *storage.ReadTx) {
		last, err := store.LastEtag(tx)
		must(t, err)
		collectChanges := func(position *int64, wanted func(bundle.Change, changevector.Vector) bool) (ended bool) {
			for c, err := range store.Feed(tx, *position, bundle.ReplicatedKinds) {
				if must(t, err); len(cmd.Items) == limit {
					return false
				}
				v, err := changevector.Parse(string(c.VectorText()))
				if must(t, err); wanted(c, v) {
					item, ok, err := store.MakeItem(tx, c)
					if must(t, err); ok {
						cmd.Items = append(cmd.Items, item)
					}
				}
				*position = c.Etag
			}
			*position = last
			return true
		}
		isMissingOwnWrite := func(_ bundle.Change, v changevector.Vector) bool {
			return !changevector.ContainsLocalWrites(receiverKnown, v.ReplicaEntries(r.tag, r.ID()))
		}
		if !collectChanges(&cmd.To.Own, isMissingOwnWrite) {
			return
		}
		r.replicatedTo[to] = last
		cmd.Known, err = store.WrittenVector(tx)
		must(t, err)
		if relay && collectChanges(&cmd.To.Relayed, func(c bundle.Change, v changevector.Vector) bool {
			return c.IsLate() || !isMissingOwnWrite(c, v) && !changevector.ContainsLocalWrites(receiverKnown, v)
		}) {
			cmd.Known, err = store.KnownVector(tx)
			must(t, err)
		}
	})
	if cmd.To != cmd.From || !changevector.ContainsLocalWrites(receiverKnown, cmd.Known) {
		to.mustDo(cmd)
	}
	close(r.changed)
	r.changed = make(chan struct{})
	return len(cmd.Items) > cmd.DuplicateItems
}

// sync replicates until all replicas have all changes.
func (g *group) sync() {
	for more := true; more; {
		more = false
		for _, from := range g.replicas {
			for _, to := range g.replicas {
				more = from != to && from.send(to, 1<<30, true) || more
			}
		}
	}
}

// cursor wraps a feed.Cursor with test helpers.
type cursor struct {
	*feed.Cursor
	r *replica
	// shortlist, if set, returns the Shortlist for the next snapshot.
	shortlist func() feed.Shortlist
}

func (r *replica) openCursor(source feed.Source, position string) cursor {
	r.g.t.Helper()
	var others feed.Replicas
	if len(r.g.replicas) > 1 {
		others = r
	}
	c, err := feed.Open(r.DB, source, position, others)
	must(r.g.t, err)
	r.g.t.Cleanup(c.Close)
	return cursor{Cursor: c, r: r}
}

// read returns up to limit rows, without the fields that point into storage pages.
func (c cursor) read(limit int) (rows []feed.Row) {
	for first := true; len(rows) < limit && (first || !c.CaughtUp()); first = false {
		var list feed.Shortlist
		if c.shortlist != nil {
			list = c.shortlist()
		}
		c.r.view(func(tx *storage.ReadTx) {
			for row, err := range c.ReadShortlist(tx, list) {
				must(c.r.g.t, err)
				copied := *row
				if copied.Data, copied.Extensions = nil, (docstore.Extensions{}); row.Previous != nil {
					copied.Previous = &docstore.Document{ChangeVector: row.Previous.ChangeVector}
				}
				if rows = append(rows, copied); len(rows) == limit {
					break
				}
			}
		})
	}
	return rows
}

// consume reads up to limit rows, marks them done and returns their IDs. Deletes have a leading
// "-".
func (c cursor) consume(limit int) (ids []string) {
	for _, row := range c.read(limit) {
		if c.Done(row.Etag); row.Deleted {
			row.ID = "-" + row.ID
		}
		ids = append(ids, row.ID)
	}
	return ids
}

// noLimit is a limit on rows or changes that no test reaches.
const noLimit = 1 << 30

// wantIDs consumes all pending rows, and checks their IDs, in the form that consume returns.
func (c cursor) wantIDs(ids ...string) {
	c.r.g.t.Helper()
	if got := c.consume(noLimit); !slices.Equal(got, ids) {
		c.r.g.t.Errorf("the cursor on %s yields %.20q, want %q", c.r.tag, got, ids)
	}
}

func (c cursor) position() string {
	c.r.g.t.Helper()
	p, err := c.Position()
	must(c.r.g.t, err)
	return p
}
