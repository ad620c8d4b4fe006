package replication_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Each replica writes 100 documents. Then each deletes a document that does not exist, which has no
// effect, and all of them delete docs/7, which leaves 299 documents.
func TestSet_ReplicasConverge(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		for i := range 300 {
			replica := g.replicas[i%3]
			replica.put(t, fmt.Sprint("docs/", i), fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Docs"}}`, i))
		}
		if got := strings.Count(g.wantSame(), "\n"); got != 300 {
			t.Errorf("%d documents, want 300", got)
		}
		for _, replica := range g.replicas {
			if err := replica.db.Do(t.Context(), &database.Delete{ID: "docs/" + strings.ToLower(replica.tag)}); err != nil {
				t.Fatal(err)
			}
			if err := replica.db.Do(t.Context(), &database.Delete{ID: "docs/7"}); err != nil {
				t.Fatal(err)
			}
		}
		g.replicas[0].put(t, "docs/8", `{"changed":true,"@metadata":{"@collection":"Docs"}}`)
		if got := g.wantSame(); strings.Count(got, "\n") != 299 || !strings.Contains(got, "changed") {
			t.Errorf("after a delete and an update, want 299 documents including the update; got\n%s", got)
		}
	})
}

// Both sides of a partition accept writes. After it heals, all replicas have every document, and
// the latest version wins the conflict.
func TestSet_ConvergesAfterPartition(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		g.replicas[0].put(t, "docs/1", `{"by":"nobody"}`)
		g.wantSame()
		g.network.Cut("C")
		for _, replica := range g.replicas {
			replica.put(t, "docs/1", fmt.Sprintf(`{"by":%q}`, replica.tag))
			replica.put(t, "docs/of-"+replica.tag, `{}`)
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		}
		g.network.Heal("C")
		got := g.wantSame()
		if !strings.Contains(got, `{"by":"C"}`) || strings.Count(got, "docs/of-") != 3 {
			t.Errorf("after the partition, want C's version of docs/1 and one document from each replica; got\n%s", got)
		}
	})
}

// Tombstones are purged once they are settled, which means that all replicas have them, and not
// earlier. Afterwards the replicas go idle: they commit almost nothing in an hour.
func TestSet_SettlesTombstonesAndGoesIdle(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		for i := range 20 {
			g.replicas[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
		}
		g.wantSame()
		g.network.Cut("C")
		for i := range 10 {
			if err := g.replicas[0].db.Do(t.Context(), &database.Delete{ID: fmt.Sprint("docs/", i)}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		wantPurged := func(want int) {
			t.Helper()
			for _, replica := range g.replicas {
				got, err := replica.db.CleanTombstones(t.Context(), 1<<60)
				if err != nil || got != want {
					t.Errorf("node %s purged %d tombstones, want %d: %v", replica.tag, got, want, err)
				}
			}
		}
		wantPurged(0)
		g.network.Heal("C")
		g.wantSame()
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		wantPurged(10)
		countCommits := func() (n uint64) {
			for _, replica := range g.replicas {
				n += replica.db.StorageStats().Commits
			}
			return n
		}
		before := countCommits()
		time.Sleep(time.Hour) //nolint:forbidigo // virtual time
		if after := countCommits(); after > before+10 {
			t.Errorf("%d commits in an idle hour, want at most 10", after-before)
		}
	})
}

// wantAttachmentContents checks the number of distinct attachment contents on every replica.
func (g *group) wantAttachmentContents(want int64) {
	g.t.Helper()
	for _, replica := range g.replicas {
		var found int64
		err := replica.db.View(func(tx *storage.ReadTx) error {
			stats, err := replica.db.Store().AttachmentStats(tx)
			found = stats.Unique
			return err
		})
		if err != nil || found != want {
			g.t.Errorf("node %s has %d attachment contents, want %d: %v", replica.tag, found, want, err)
		}
	}
}

// If the source temporarily cannot read the content of an attachment, the receiver requests it
// again, so the replica does not end up with a document that lacks it. The test makes the reads
// fail by having the source serve contents from a closed database.
func TestSet_RetriesUnreadableContent(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t := g.t
		closedDB, err := database.Open(database.Options{
			Name: "db", Dir: "db", FS: memfs.New(), NodeTag: "A", DatabaseID: replicaID(7), GroupID: replicaID(100),
			Now: time.Now, Rand: rand.New(rand.NewPCG(7, 7)),
			Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := closedDB.Close(); err != nil {
			t.Fatal(err)
		}
		g.replicas[0].contentSource.Store(closedDB)
		g.replicas[0].put(t, "docs/1", `{}`)
		must(t, g.replicas[0].attach(t, "docs/1", "a", "content"))
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		g.replicas[0].contentSource.Store(g.replicas[0].db)
		g.wantSame()
		g.wantAttachmentContents(1)
	})
}

// Attachments of any size are replicated with their documents, and each content is stored once.
func TestSet_ReplicatesAttachmentsAndStoresEachContentOnce(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		long := strings.Repeat("long content ", 200_000)
		g.replicas[0].put(t, "docs/1", `{}`)
		g.replicas[1].put(t, "docs/2", `{}`)
		must(t, g.replicas[0].attach(t, "docs/1", "short", "short content"))
		must(t, g.replicas[0].attach(t, "docs/1", "long", long))
		must(t, g.replicas[1].attach(t, "docs/2", "same", long))
		if got := g.wantSame(); strings.Count(got, `"Name"`) != 3 {
			t.Errorf("the metadata does not list the attachments, counters or time series that were written:\n%s", got)
		}
		g.wantAttachmentContents(2)
	})
}

// Concurrent increments add up, and the document lists its counters on every replica.
func TestSet_MergesConcurrentCounterIncrements(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		g.replicas[0].put(t, "docs/1", `{}`)
		g.wantSame()
		g.network.Cut("B")
		for i, replica := range g.replicas {
			for range 10 {
				err := replica.db.Do(t.Context(), &database.ChangeCounters{
					ID: "docs/1", Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: int64(i + 1)}},
				})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		g.network.Heal("B")
		if got := g.wantSame(); !strings.Contains(got, `["likes"]`) {
			t.Errorf("the metadata does not list the attachments, counters or time series that were written:\n%s", got)
		}
		for _, replica := range g.replicas {
			err := replica.db.View(func(tx *storage.ReadTx) error {
				if likes, _, err := replica.db.Store().Counter(tx, "docs/1", "likes"); err != nil || likes.Total != 60 {
					t.Errorf("node %s has %d likes, want 60: %v", replica.tag, likes.Total, err)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		}
	})
}

// Concurrently written time series entries are merged, and the last write of an entry wins.
func TestSet_MergesConcurrentTimeSeriesEntries(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t := g.t
		at := timeseries.InstantOf(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
		write := func(replica *testReplica, second int, value float64) {
			t.Helper()
			e := timeseries.Entry{At: at + timeseries.Instant(second)*timeseries.Instant(time.Second/time.Millisecond), Values: []float64{value}}
			if err := replica.db.Do(t.Context(), &database.ChangeSeries{
				In: bundle.SeriesChange{ID: "docs/1", Name: "HeartRate", Appends: []timeseries.Entry{e}},
			}); err != nil {
				t.Fatal(err)
			}
		}
		g.replicas[0].put(t, "docs/1", `{}`)
		write(g.replicas[0], 0, 5)
		g.wantSame()
		write(g.replicas[0], 0, 3) // lower than the previous value, so it can only win by being written later
		g.network.Cut("B")
		for i, replica := range g.replicas {
			write(replica, i+1, float64(10*i))
		}
		g.network.Heal("B")
		if got := g.wantSame(); !strings.Contains(got, `["HeartRate"]`) {
			t.Errorf("the metadata does not list the attachments, counters or time series that were written:\n%s", got)
		}
		for _, replica := range g.replicas {
			var got []float64
			err := replica.db.View(func(tx *storage.ReadTx) error {
				series, _, _, err := replica.db.Store().Series(tx, "docs/1", "HeartRate")
				if err != nil {
					return err
				}
				for e, err := range series.Range(timeseries.InstantMin, timeseries.InstantMax) {
					if err != nil {
						return err
					}
					got = append(got, e.Values...)
				}
				return nil
			})
			if err != nil || !slices.Equal(got, []float64{3, 0, 10, 20}) {
				t.Errorf("values on node %s = %v, %v; want [3 0 10 20]", replica.tag, got, err)
			}
		}
	})
}
