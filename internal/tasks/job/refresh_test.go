package job_test

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// A refresh removes a document's @refresh date, which is how the test detects it. The document
// "early" is written while the job is already sleeping, and must still be refreshed within 50 ms of
// its date.
func TestRefresh_RunsOnTimeForDelayedSubscriptionEvenIfDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, db: databasetest.Open(t, time.Now())}
		f.Set = job.New(job.Options{
			DB: f.db.DB, DatabaseID: databaseID, Cluster: newFakeCluster(t, state.FirstVersion, "A").nodes["A"],
			Now: time.Now, FirstLiveNode: func() string { return "A" },
			TombstoneCleanupInterval: time.Minute, ElectionTimeout: time.Second, Logger: slog.New(slog.DiscardHandler),
		})
		defer f.db.MustClose()
		defer f.Close()
		putWithRefreshAfter := func(id string, delay time.Duration) {
			f.db.MustPut(id, fmt.Sprintf(`{"@metadata":{"@refresh":%q}}`, time.Now().Add(delay).UTC().Format(time.RFC3339Nano)))
		}
		wantRefreshPending := func(id string, want bool) {
			t.Helper()
			f.db.MustView(func(tx *storage.ReadTx) error {
				d, _, err := f.db.Store().Get(tx, id)
				if got := docstore.HasRefreshDate(d.Data); got != want {
					t.Errorf("HasRefreshDate(%s) = %t, want %t", id, got, want)
				}
				return err
			})
		}
		refreshDisabled := record{"Refresh": `{"Disabled":true}`}
		f.Reconcile(refreshDisabled.database(state.Subscription{
			ID: 1, Etag: 1, Name: "jobs", Query: "from Jobs", Delayed: true,
		}))
		putWithRefreshAfter("late", time.Minute)
		f.sleep(time.Second)
		putWithRefreshAfter("early", 2*time.Second)
		f.sleep(2*time.Second - time.Millisecond)
		wantRefreshPending("early", true)
		f.sleep(50 * time.Millisecond)
		wantRefreshPending("early", false)
		wantRefreshPending("late", true)
		f.sleep(57 * time.Second)
		wantRefreshPending("late", false)

		// Without the subscription, the disabled setting applies.
		f.Reconcile(refreshDisabled.database())
		f.sleep(0)
		putWithRefreshAfter("never", time.Second)
		f.sleep(2 * time.Minute)
		wantRefreshPending("never", true)
	})
}
