package server_test

import (
	"strings"
	"sync"
	"sync/atomic"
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
)

// idleSeconds is long enough for a database to become idle after its last write.
const idleSeconds = 45

// wantIdle checks that the only database of s is idle, so that the sampler rarely reads it.
func wantIdle(t *testing.T, s *server.Server) {
	t.Helper()
	var reads atomic.Int64
	s.Monitor().Sampler().AddDatabaseSource(sampler.DatabaseSource{
		Name: "test", SkipIdle: sampler.AlwaysSkipIdle,
		Open: func(*replica.Replica) sampler.ReadFunc { return func(*metrics.Snapshot) { reads.Add(1) } },
	})
	advanceSeconds(40)
	if got := reads.Load(); got != 2 {
		t.Errorf("an idle database was read %d times in 40 s, want 2", got)
	}
}

func TestIdleDatabase_UsesNoFilesAndResumes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		o := testOptions(disk)
		o.Now = time.Now
		s := mustOpen(t, o)
		db := mustCreate(t, s, "db")
		const indexName = "Auto/Orders/ByName"
		queryAutoIndex(t, s, db, "Orders", "Name")
		advanceSeconds(idleSeconds)

		disk.Fail(func(op errorfs.Op) error {
			if strings.Contains(op.Name, "Databases/") {
				t.Errorf("an idle database caused %s of %s", op.Kind, op.Name)
			}
			return nil
		})
		wantIdle(t, s)
		disk.Fail(nil)

		// Each kind of activity shows in the next snapshot.
		db.Indexes().Pause()
		advanceSeconds(1)
		wantMetric(t, s, 1, metrics.IndexState, "db", indexName, "Paused")
		db.Indexes().Resume()
		advanceSeconds(1)
		wantMetric(t, s, 1, metrics.IndexState, "db", indexName, "Normal")

		advanceSeconds(idleSeconds)
		putDocuments(t, db, "Orders", 3)
		advanceSeconds(1)
		wantMetric(t, s, 3, metrics.DatabaseDocuments, "db")
		wantMetric(t, s, 3, metrics.IndexEntries, "db", indexName)

		advanceSeconds(idleSeconds)
		mustSubscribe(t, s, newSubscriptionChange("orders", "Orders"))
		advanceSeconds(2)
		wantMetric(t, s, 3, metrics.TaskLagItems, "db", state.SubscriptionKind, "orders")
	})
}

func TestIdleDatabase_ReplicatesAndReportsBrokenLink(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a, b, c := nodes[0], nodes[1], nodes[2]
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		advanceSeconds(idleSeconds)
		wantIdle(t, b.Server)

		putDocuments(t, mustDatabase(t, a.Server, "db"), "Orders", 2)
		advanceSeconds(2)
		wantMetric(t, b.Server, 2, metrics.DatabaseDocuments, "db")
		advanceSeconds(idleSeconds)
		wantIdle(t, b.Server)

		c.stop()
		advanceSeconds(2)
		wantMetric(t, b.Server, 0, metrics.ReplicationConnected, "db", "C")
	})
}

func TestIdleDatabase_ReportsStallWhileReopeningFiles(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		o := testOptions(disk)
		o.Now = time.Now
		s := mustOpen(t, o)
		db := mustCreate(t, s, "db")
		advanceSeconds(idleSeconds)

		gate := disk.BlockNext(func(op errorfs.Op) bool {
			return op.Kind == errorfs.Open && strings.Contains(op.Name, "Databases/")
		})
		var write sync.WaitGroup
		write.Go(func() { putDocuments(t, db, "Orders", 1) })
		<-gate.Reached
		advanceSeconds(4)
		if got := s.Monitor().Sampler().History().Latest().Sum(metrics.DiskOldestWriteSeconds); got < 3 {
			t.Errorf("the oldest write has run for %v s, want at least 3", got)
		}
		gate.Release <- nil
		write.Wait()
	})
}
