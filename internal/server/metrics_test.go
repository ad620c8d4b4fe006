package server_test

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// wantMetric checks the latest value of a series, and returns its note.
func wantMetric(t *testing.T, s *server.Server, want float64, name metrics.Name, labelValues ...string) string {
	t.Helper()
	var labels metrics.Labels
	copy(labels[:], labelValues)
	latest := s.Monitor().Metrics().Latest()
	got, ok := latest.Find(name, labels)
	if !ok || got.Value != want {
		t.Errorf("%s = %v, want %v for %q", name, latest.Series[name], want, labelValues)
	}
	return got.Note
}

func TestMetrics_FollowDatabaseIndexAndTask(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		db := mustCreate(t, s, "db")
		mustSubscribe(t, s, newSubscriptionChange("orders", "Orders"))
		queryAutoIndex(t, s, db, "Orders", "Name")
		const indexName = "Auto/Orders/ByName"
		db.Indexes().Pause()
		advanceSeconds(1)
		putDocuments(t, db, "Orders", 3)
		advanceSeconds(4)
		wantMetric(t, s, 400<<20, metrics.MemoryAvailableBytes)
		wantMetric(t, s, 1, metrics.DatabaseUp, "db")
		wantMetric(t, s, 3, metrics.DatabaseDocuments, "db")
		wantMetric(t, s, 1, metrics.IndexState, "db", indexName, "Paused")
		wantMetric(t, s, 3, metrics.IndexLagSeconds, "db", indexName)
		wantMetric(t, s, 1, metrics.TaskState, "db", state.SubscriptionKind, "orders", "Active")
		wantMetric(t, s, 3, metrics.TaskLagItems, "db", state.SubscriptionKind, "orders")
		wantMetric(t, s, 4, metrics.TaskLagSeconds, "db", state.SubscriptionKind, "orders")
		wantMetric(t, s, 0, metrics.TaskDeadLetters, "db", state.SubscriptionKind, "orders")

		db.Indexes().Resume()
		advanceSeconds(2)
		wantMetric(t, s, 0, metrics.IndexLagSeconds, "db", indexName)
		wantMetric(t, s, 3, metrics.IndexEntries, "db", indexName)

		written := s.Monitor().Metrics().Latest().Sum(metrics.DiskWrittenBytesTotal)
		deletion := state.DeleteDatabases{Names: []string{"db"}, HardDelete: true}
		if _, _, err := s.DeleteDatabases(t.Context(), "", deletion, 0); err != nil {
			t.Fatal(err)
		}
		latest := s.Monitor().Sampler().SampleNow(t.Context()).Latest()
		for name, list := range latest.Series {
			if d, ok := metrics.Lookup(name); !ok || !d.Internal && len(list) > 0 && list[0].Labels[0] == "db" {
				t.Errorf("%s = %v: want only defined metrics, and none of the deleted database", name, list)
			}
		}
		if got := latest.Sum(metrics.DiskWrittenBytesTotal); got <= written {
			t.Errorf("written bytes = %v after the deletion, want more than %v", got, written)
		}
		mustCreate(t, s, "db")
		if got := s.Monitor().ActivityHistory("db"); len(got) != 0 {
			t.Errorf("a new database has the samples %v, want none", got)
		}
	})
}

func TestMetrics_ContinueWhileDiskHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		o := testOptions(disk)
		o.Now = time.Now
		s := mustOpen(t, o)
		db := mustCreate(t, s, "db")
		advanceSeconds(1)
		gate := disk.BlockNext(func(op errorfs.Op) bool { return op.Kind == errorfs.WriteAt })
		var writing sync.WaitGroup
		writing.Go(func() { putDocuments(t, db, "Orders", 1) })
		advanceSeconds(3)
		if note := wantMetric(t, s, 3, metrics.DiskOldestWriteSeconds); !strings.Contains(note, "journal") {
			t.Errorf("note = %q, want the name of the journal", note)
		}
		wantMetric(t, s, 0, metrics.DatabaseDocuments, "db")
		gate.Release <- nil
		writing.Wait()
		advanceSeconds(1)
		wantMetric(t, s, 0, metrics.DiskOldestWriteSeconds)
		wantMetric(t, s, 3, metrics.DatabaseStallSecondsTotal, "db", "Disk")
	})
}

func TestMetrics_FollowPeersAndReplication(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a, b, c := nodes[0], nodes[1], nodes[2]
		c.clockOffset = 10 * time.Second
		c.restart()
		advanceSeconds(2)
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		advanceSeconds(3)
		wantMetric(t, b.Server, 1, metrics.PeerLinkUp, "A")
		wantMetric(t, b.Server, 0, metrics.PeerClockOffsetSeconds, "A")
		wantMetric(t, b.Server, 10, metrics.PeerClockOffsetSeconds, "C")
		wantMetric(t, b.Server, 1, metrics.ReplicationConnected, "db", "A")
		wantMetric(t, b.Server, 0, metrics.ClusterLeaderChangesTotal)

		a.network.Cut(a.host)
		putDocuments(t, mustDatabase(t, b.Server, "db"), "Orders", 2)
		advanceSeconds(7)
		wantMetric(t, a.Server, 0, metrics.ClusterHasLeader)
		wantMetric(t, b.Server, 0, metrics.PeerUp, "A")
		wantMetric(t, b.Server, 1, metrics.ClusterLeaderChangesTotal)
		wantMetric(t, b.Server, 2, metrics.ReplicationLagItems, "db", "A")
		wantMetric(t, b.Server, 0, metrics.ReplicationLagItems, "db", "C")

		b.restart()
		advanceSeconds(15)
		wantMetric(t, b.Server, 2, metrics.ReplicationLagItems, "db", "A")
		latest, toA := b.Monitor().Metrics().Latest(), metrics.Labels{"db", "A"}
		age, _ := latest.Find(metrics.ReplicationLagSeconds, toA)
		reported, _ := latest.Find(metrics.ReplicationLinkLagSeconds, toA)
		if age.Value < 21 || reported.Value > 15 {
			t.Errorf("lag after a restart = %v s, and %v s in health reports; want at least 21 and at most 15",
				age.Value, reported.Value)
		}
	})
}

func TestMetrics_CountDeadLettersAndHeldBackBytes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		db := mustCreate(t, s, "db")
		change := newSubscriptionChange("orders", "Orders")
		change.Define = func(def state.Subscription) (state.Subscription, error) {
			def.Query, def.Retries = "from Orders", 2
			return def, nil
		}
		mustSubscribe(t, s, change)
		lease, err := db.BeginLease(time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		putDocuments(t, db, "Orders", 1)
		advanceSeconds(1)
		held, _ := s.Monitor().Metrics().Latest().Find(metrics.DatabaseHeldBackBytes, metrics.Labels{"db"})
		if held.Value == 0 || held.Note == "" {
			t.Errorf("held back = %+v, want some bytes and their reader", held)
		}
		if err := db.EndLease(lease.Token); err != nil {
			t.Fatal(err)
		}

		w := mustConnect(t, s, "orders", subscription.WorkerOptions{ID: "w", MaxDocs: 1})
		for range 2 {
			batch, err := w.Next(t.Context())
			if err == nil {
				err = w.Ack(t.Context(), batch.ID, []subscription.Failure{{ID: batch.Items[0].ID, Error: "refused"}})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		advanceSeconds(2)
		wantMetric(t, s, 1, metrics.TaskDeadLetters, "db", state.SubscriptionKind, "orders")
		wantMetric(t, s, 0, metrics.DatabaseHeldBackBytes, "db")
	})
}

func TestMetrics_RunningReadDoesNotFailReopening(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := testOptions(memfs.New(memfs.WithoutCrashTracking()))
		o.Now = time.Now
		s := mustOpen(t, o)
		mustCreate(t, s, "db")
		s.Monitor().Sampler().AddDatabaseSource(sampler.DatabaseSource{Open: func(r *replica.Replica) sampler.ReadFunc {
			return func(*metrics.Snapshot) {
				_ = r.DB.View(func(*storage.ReadTx) error {
					<-time.After(5 * time.Second)
					return nil
				})
			}
		}})
		advanceSeconds(2)
		for _, disabled := range []bool{true, false} {
			if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"db"}, Disabled: disabled}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if _, err := s.Database(t.Context(), "db"); err != nil {
			t.Error(err)
		}
	})
}
