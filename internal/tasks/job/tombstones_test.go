package job_test

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// A node that is killed again and again has a backlog at each start. Those kills must not get the
// cleanup quarantined, because the node would then keep its tombstones forever.
func TestTombstoneCleanup_IsNoSuspectOfCrashWhileItWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const deletes = 1000
		db := databasetest.Open(t, time.Now().Add(-time.Hour))
		defer db.MustClose()
		for i := range deletes {
			db.MustPut(fmt.Sprint("users/", i), `{}`)
			db.MustDo(&database.Delete{ID: fmt.Sprint("users/", i)})
		}
		node := newFakeCluster(t, state.FirstVersion, "A").nodes["A"]
		runUntilCrash := func(d time.Duration) job.Run {
			if err := db.Indexes().ApplyDefinitions(nil, nil); err != nil {
				t.Fatal(err)
			}
			set := job.NewWithTable([]job.Job{job.TombstoneCleanup}, job.Options{
				DB: db.DB, DatabaseID: databaseID, Cluster: node, Now: time.Now, TombstoneCleanupInterval: time.Minute,
				Logger: slog.New(slog.DiscardHandler),
			})
			defer db.MustReopen()
			defer set.Close()
			set.Reconcile(record{}.database())
			synctest.Sleep(d)
			db.RecordCrash(time.Now)
			return set.States()[0].LastRun
		}
		db.RecordCrash(time.Now)
		db.MustReopen()

		runUntilCrash(time.Second)
		if db.Guard("job TombstoneCleanup").MustIsolate(quarantine.Item{}) {
			t.Error("the job is a suspect")
		}
		if got := runUntilCrash(5 * time.Second); got.ItemsProcessed != deletes || got.Err != nil {
			t.Errorf("the last run is %+v, want one with %d items", got, deletes)
		}
	})
}
