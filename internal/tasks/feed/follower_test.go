package feed_test

import (
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// The Follower runs on replica B, and retains at most 4 tombstones for a task. Only tasks/d reads
// deletes, so only it gets a database.Consumer.
//
// wantRetained gives the Follower time for its passes, and then purges all tombstones that are not
// retained. It checks the consumers and the number of tombstones that remain. A consumer is
// formatted as its name, the number of tombstones retained for it, and whether it is overdue, that
// is, over the limit.
func TestFollower_RetainsTombstones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 2)
		a, b := g.replicas[0], g.replicas[1]
		b.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = false }) // so that replication does not retain the tombstones
		var tasks atomic.Pointer[[]feed.Task]
		tasks.Store(&[]feed.Task{})
		start := func() *feed.Follower {
			return feed.NewFollower(feed.FollowerOptions{
				DB: b.DB, Logger: slog.New(slog.DiscardHandler), Prefixes: []string{"tasks/"}, HeldTombstonesMax: 4,
				Tasks: func() ([]feed.Task, <-chan struct{}, bool) { return *tasks.Load(), nil, true },
			})
		}
		f := start()
		defer func() { f.Close() }()
		setTasks := func(list ...feed.Task) {
			tasks.Store(&list)
			f.Wake()
		}
		wantRetained := func(consumers string, tombstones int64) {
			t.Helper()
			<-time.After(3 * time.Second)
			list, err := b.Consumers() // list them before the purge, which brings every task below the limit
			must(t, err)
			_, err = b.CleanTombstones(t.Context(), math.MaxInt64)
			must(t, err)
			got := ""
			for _, c := range list {
				got += fmt.Sprintf("%s %d %t", c.Name, c.RetainedMarkers, c.RetentionExceeded)
			}
			if stats, err := b.Stats(); err != nil || got != consumers || stats.Documents.Tombstones != tombstones {
				t.Errorf("%d tombstones remain, with the consumers %q (error %v); want %d and %q", stats.Documents.Tombstones, got, err, tombstones, consumers)
			}
		}
		putAndDelete := func(ids ...string) {
			a.put("Items", ids...)
			for _, id := range ids {
				a.delete(id)
			}
			g.sync()
		}

		setTasks(feed.Task{Name: "tasks/d", Source: itemsWithDeletes}, feed.Task{Name: "tasks/plain", Source: itemsSource})
		synctest.Wait()
		putAndDelete("1", "2", "3")
		wantRetained("tasks/d 3 false", 3)
		c := a.openCursor(itemsWithDeletes, "")
		c.consume(1)
		setTasks(feed.Task{Name: "tasks/d", Source: itemsWithDeletes, Position: c.position()})
		wantRetained("tasks/d 2 false", 2)
		b.openCursor(itemsWithDeletes, c.position()).wantIDs("-2", "-3")

		f.Close()
		wantRetained("tasks/d 2 false", 2)
		f = start()
		putAndDelete("4", "5", "6")
		wantRetained("tasks/d 0 true", 0) // over the limit
		if retention, err := feed.ReadRetention(b.DB, feed.Task{Name: "tasks/d", Source: itemsWithDeletes, Position: c.position()}); !retention.MayMissDeletes {
			t.Errorf("retention after the tombstones were purged = %+v, %v; want MayMissDeletes", retention, err)
		}
		setTasks(feed.Task{Name: "tasks/d", Source: itemsWithDeletes})
		putAndDelete("7")
		wantRetained("tasks/d 1 false", 1)

		setTasks()
		wantRetained("", 0)
		b.view(func(tx *storage.ReadTx) {
			if keys, err := b.Store().Bookmarks(tx); err != nil || len(keys) > 0 {
				t.Errorf("%d bookmarks remain (error %v), want none", len(keys), err)
			}
		})
	})
}
