package feed_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

var (
	itemsSource      = feed.Source{Collection: "Items"}
	itemsWithDeletes = feed.Source{Collection: "Items", Deletes: true}
)

func TestCursor_YieldsRowsOfItsSource(t *testing.T) {
	a := newGroup(t, 1).replicas[0]
	a.put("Items", "kept", "deleted", "moved", "back")
	a.put("Others", "other")
	a.put(docpolicy.HiLoCollection, "Raven/Hilo/items")
	a.put(docpolicy.FailedDeliveriesCollection, "failed")
	for _, id := range []string{"deleted", "moved", "back"} {
		a.delete(id)
	}
	a.put("Others", "moved", "back")
	a.delete("back")
	a.put("Items", "back")
	a.openCursor(feed.Source{Collection: "ITEMS"}, "").wantIDs("kept", "back")
	a.openCursor(itemsWithDeletes, "").wantIDs("kept", "-deleted", "-moved", "back")
	a.openCursor(feed.Source{}, "").wantIDs("kept", "other", "moved", "back")
	a.openCursor(feed.Source{Deletes: true}, "").wantIDs("kept", "other", "-deleted", "moved", "back")
	a.openCursor(feed.Source{Collection: docpolicy.FailedDeliveriesCollection}, "").wantIDs("failed")
}

// Each expected string has a row's document ID, whether the row is a delete, and the index of the
// row that its Previous refers to, or -1 if Previous is nil.
func TestCursor_YieldsRevisionsWithPredecessors(t *testing.T) {
	a := newGroup(t, 1).replicas[0]
	a.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	a.put("Items", "a", "b", "a")
	a.delete("a")
	a.put("Items", "a")
	c := a.openCursor(feed.Source{Collection: "Items", Revisions: true}, "")
	rows := c.read(noLimit)
	var got []string
	for _, row := range rows {
		previous := slices.IndexFunc(rows, func(r feed.Row) bool { return row.Previous != nil && r.ChangeVector == row.Previous.ChangeVector })
		got = append(got, fmt.Sprint(row.ID, " ", row.Deleted, " ", previous))
	}
	if want := []string{"a false -1", "b false -1", "a false 0", "a true 2", "a false -1"}; !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	a.view(func(tx *storage.ReadTx) {
		row, ok, err := c.GetVersion(tx, "A", feed.Version{ChangeVector: rows[2].ChangeVector, Deleted: rows[2].Deleted})
		if err != nil || !ok || row.Etag != rows[2].Etag || row.Previous == nil {
			t.Errorf("GetVersion() = %+v, %t, %v; want the third revision with its predecessor", row, ok, err)
		}
	})
}

// The cursor reads a, b and c, and only b is done. Document a is then written again. After Rewind,
// the cursor yields the open row c, the unread row d, and the new version of a in place of the old
// one.
func TestCursor_RewindYieldsOpenRowsAgain(t *testing.T) {
	a := newGroup(t, 1).replicas[0]
	a.put("Items", "a", "b", "c", "d")
	c := a.openCursor(itemsSource, "")
	c.Done(c.read(3)[1].Etag)
	a.put("Items", "a")
	c.Rewind()
	c.wantIDs("c", "d", "a")
	a.openCursor(itemsSource, c.position()).wantIDs()
}

// Documents 1 and 2 are written at baseTime, and 3 and 4 an hour later. Start is called before
// document 4 exists. Each position must select the same documents on both replicas.
func TestStart_ResolvesStartingPoints(t *testing.T) {
	g := newGroup(t, 2)
	a, b := g.replicas[0], g.replicas[1]
	a.put("Items", "1")
	b.put("Items", "2")
	g.sync()
	c := a.openCursor(itemsSource, "")
	c.wantIDs("1", "2")
	g.sync()
	g.elapsed.Add(int64(time.Hour))
	afterTwo := feed.ChangeVector(c.position())
	a.put("Items", "3")
	g.sync()
	starts := map[string]string{}
	wants := map[string]string{
		"": "1 2 3 4", "beginningOfTime": "1 2 3 4", "LastDocument": "4", afterTwo: "3 4", "2030-01-01T00:30:00Z": "3 4",
		"2030-01-02": "", "1800-01-01": "1 2 3 4",
	}
	for from := range wants {
		var err error
		starts[from], err = feed.Start(a.DB, from)
		must(t, err)
	}
	b.put("Items", "4")
	g.sync()
	for from, want := range wants {
		for _, r := range g.replicas {
			if got := r.openCursor(itemsSource, starts[from]).consume(noLimit); strings.Join(slices.Sorted(slices.Values(got)), " ") != want {
				t.Errorf("from %q, %s yields %q, want %s", from, r.tag, got, want)
			}
		}
	}
	for _, from := range []string{"yesterday", "A:12", "2030-13-01"} {
		if _, err := feed.Start(a.DB, from); !errors.As(err, new(*feed.StartError)) {
			t.Errorf("Start(%q) = %v, want a StartError", from, err)
		}
	}
}

// Another replica may skip an old version only when the new one can no longer be lost with the
// owner, or has been handled.
func TestPosition_SafeIfOwnerIsLost(t *testing.T) {
	g := newGroup(t, 2)
	a, b := g.replicas[0], g.replicas[1]
	a.put("Items", "changed", "other")
	g.sync()
	a.put("Items", "changed")
	c := a.openCursor(itemsSource, "")
	c.consume(1)
	b.openCursor(itemsSource, c.position()).wantIDs("changed")
	g.sync()
	b.openCursor(itemsSource, c.position()).wantIDs("changed")
	c.wantIDs("changed")
	b.openCursor(itemsSource, c.position()).wantIDs()
}

// A new owner that lacks a handled version delivers the older version that it has. The newer one
// must then be delivered again, by any replica.
func TestPosition_LaggingOwnerRedelivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 2)
		a, b := g.replicas[0], g.replicas[1]
		a.put("Items", "changed")
		g.sync()
		a.put("Items", "changed")
		first := a.openCursor(itemsSource, "")
		first.wantIDs("changed")
		must(t, feed.FollowOnce(t.Context(), a.DB, feed.Task{Source: itemsSource, Position: first.position()}))
		second := b.openCursor(itemsSource, first.position())
		second.wantIDs("changed")
		a.openCursor(itemsSource, second.position()).wantIDs("changed")
	})
}

// Each owner has handled one side of a conflict. The resolved version must still be delivered.
func TestPosition_DeliversResolvedConflict(t *testing.T) {
	g := newGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	a.put("Items", "torn")
	b.put("Items", "torn", "other")
	a.send(c, noLimit, false)
	first := a.openCursor(itemsSource, "")
	first.wantIDs("torn")
	position := first.position()
	g.sync()
	second := b.openCursor(itemsSource, position)
	second.consume(1)
	c.openCursor(itemsSource, second.position()).wantIDs("torn")
}

// After older files are restored, etags are reused, under the same database ID or a new one. The
// test simulates the restore with an empty disk. It opens the database first with the same ID, and
// then with another.
func TestPosition_MissesNothingAfterFilesAreRolledBack(t *testing.T) {
	a := newGroup(t, 1).replicas[0]
	a.put("Items", "1", "2", "3")
	c := a.openCursor(itemsSource, "")
	c.consume(noLimit)
	position, id := c.position(), a.ID()
	must(t, a.Close())
	a.disk = memfs.New()
	a.open(id)
	a.put("Items", "1", "new")
	c = a.openCursor(itemsSource, position)
	c.consume(1)
	position = c.position()
	must(t, a.Close())
	a.open("another000000000000000")
	a.put("Items", "newer")
	c = a.openCursor(itemsSource, position)
	if got := c.consume(1); got[0] != "new" {
		t.Errorf("first document after the rollback = %s, want the document with the ID \"new\"", got)
	}
	a.openCursor(itemsSource, c.position()).wantIDs("newer")
}

// In a long backlog written by another replica, the position stays small, and the next owner
// resumes at it without reading the earlier rows.
func TestPosition_StaysSmallInLongBacklog(t *testing.T) {
	const n = 17_500 // more than scanRowsMax
	g := newGroup(t, 2)
	a, b := g.replicas[0], g.replicas[1]
	b.fill(0, n, "")
	g.sync()
	c := a.openCursor(itemsSource, "")
	c.consume(100)
	if got := b.openCursor(itemsSource, c.position()).consume(1); got[0] != "items/100" {
		t.Errorf("during the owner's background scan, the next owner begins with %s, want items/100", got)
	}
	c.AwaitScan()
	c.consume(9900)
	position := c.position()
	if len(position) > 250 {
		t.Errorf("the position has %d bytes, want at most 250", len(position))
	}
	must(t, feed.FollowOnce(t.Context(), b.DB, feed.Task{Source: itemsSource, Position: position}))
	next := b.openCursor(itemsSource, position)
	if after, got := next.StartsAfter(), next.consume(1); after < 9900 || got[0] != "items/10000" {
		t.Errorf("the next owner starts after etag %d with %s, want at least 9900 and items/10000", after, got)
	}
	for _, r := range g.replicas {
		if lag, err := feed.MeasureLag(r.DB, itemsSource, position); err != nil || lag.Documents != n-10_000 || lag.AtLeast || lag.Oldest.Before(baseTime) {
			t.Errorf("lag on %s = %+v, %v; want the exact count of the 7500 unhandled documents, with Oldest set", r.tag, lag, err)
		}
	}
	restarted, err := feed.Start(a.DB, "")
	must(t, err)
	if got := b.openCursor(itemsSource, a.openCursor(itemsSource, restarted).position()).consume(1); got[0] != "items/0" {
		t.Errorf("first document after starting again from the beginning = %s, want items/0", got)
	}
}

// startAsync runs f in a goroutine. The function that it returns waits until all goroutines are
// blocked or have ended, and then reports whether f has returned.
func startAsync(t *testing.T, f func(context.Context) error) func() bool {
	t.Helper()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = f(t.Context())
	}()
	return func() bool {
		synctest.Wait()
		select {
		case <-ended:
			return true
		default:
			return false
		}
	}
}

// The three writes that must wake the cursor are a put, a delete, and a put of the deleted ID into
// another collection, which the feed of Items reports as a departure. After each, a second Await
// must return at once, because the row is still unread.
func TestCursor_AwaitWakesOnlyForItsSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newGroup(t, 1).replicas[0]
		c := a.openCursor(itemsWithDeletes, "")
		for _, write := range []func(){func() { a.put("ITEMS", "a") }, func() { a.delete("a") }, func() { a.put("Others", "a") }} {
			c.consume(noLimit)
			woken := startAsync(t, c.Await)
			if a.put("Others", "other"); woken() {
				t.Fatal("a write to another collection woke the cursor")
			}
			if write(); !woken() || !startAsync(t, c.Await)() {
				t.Fatal("a write to the source did not wake the cursor, or a later Await blocked although the row is unread")
			}
		}
		c.consume(noLimit)
		a.Close()
		if err := c.Await(t.Context()); err == nil {
			t.Error("Await() on a closed database = nil, want an error")
		}
	})
}

// fakeReplicas is a feed.Replicas whose progress the test controls. The state channel holds the one
// current value, and also serves as its lock.
type fakeReplicas struct {
	state chan fakeReplicasState
}

type fakeReplicasState struct {
	etag    int64
	live    bool
	changed chan struct{}
}

func (r fakeReplicas) Replicated() (int64, bool, <-chan struct{}) {
	s := <-r.state
	r.state <- s
	return s.etag, s.live, s.changed
}

func (r fakeReplicas) ReplicatedToAll() int64 {
	etag, _, _ := r.Replicated()
	return etag
}

func (r fakeReplicas) set(etag int64, live bool) {
	before := <-r.state
	r.state <- fakeReplicasState{etag, live, make(chan struct{})}
	close(before.changed)
}

// Until the other replica has row a, the position has no cut, and both AwaitReplication and Await
// block. That replica then stays at etag 1, and never gets row b. AwaitReplication does not wait
// for b while the replica is not live. Once the replica is live again, AwaitReplication times out
// once, and does not wait again for row c.
func TestCursor_AwaitReplicationWaitsForLiveReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, others := newGroup(t, 1).replicas[0], fakeReplicas{make(chan fakeReplicasState, 1)}
		others.state <- fakeReplicasState{live: true, changed: make(chan struct{})}
		opened, err := feed.Open(a.DB, itemsSource, "", others)
		must(t, err)
		c := cursor{Cursor: opened, r: a}
		a.put("Items", "a")
		c.wantIDs("a")
		cutBeforeReplication := feed.ChangeVector(c.position())
		replicated, woken := startAsync(t, c.AwaitReplication), startAsync(t, c.Await)
		if cutBeforeReplication != "" || replicated() || woken() {
			t.Error("before the row is replicated, want no cut in the position, and both AwaitReplication and Await to block")
		}
		if others.set(1, true); !replicated() || !woken() || feed.ChangeVector(c.position()) == "" {
			t.Error("after the row is replicated, want both AwaitReplication and Await to return, and a cut in the position")
		}
		a.put("Items", "b")
		c.wantIDs("b")
		replicated = startAsync(t, c.AwaitReplication)
		if others.set(1, false); !replicated() {
			t.Error("the cursor waited although no other replica is live")
		}
		others.set(1, true)
		must(t, c.AwaitReplication(t.Context()))
		a.put("Items", "c")
		if c.wantIDs("c"); !startAsync(t, c.AwaitReplication)() {
			t.Error("the cursor waited a second time for an unresponsive replica")
		}
	})
}

func BenchmarkCursor(b *testing.B) {
	const n = 50_000
	g := newGroup(b, 2)
	g.replicas[0].fill(0, n, strings.Repeat("x", 1000))
	g.sync()
	// Reads 1 KB rows written by another replica, including the lookahead scan, and computes a
	// position every 4,096 rows.
	for b.Loop() {
		c := g.replicas[1].openCursor(itemsSource, "")
		for etags := make([]int64, 0, 4096); !c.CaughtUp(); etags = etags[:0] {
			c.r.view(func(tx *storage.ReadTx) {
				for row, err := range c.Read(tx) {
					if err != nil {
						b.Fatal(err)
					}
					if etags = append(etags, row.Etag); len(etags) == cap(etags) {
						break
					}
				}
			})
			c.Done(etags...)
			c.position()
		}
		c.Close()
	}
	b.ReportMetric(float64(b.N)*n/b.Elapsed().Seconds(), "rows/s")
}
