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

func TestRefresh_IsPromptWithDelayedSubscription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &fixture{t: t, db: databasetest.Open(t, time.Now())}
		b.Set = job.New(job.Options{
			DB: b.db.DB, DatabaseID: groupID, Cluster: newFakeCluster(t, state.FirstVersion, "A").nodes["A"],
			Now: time.Now, FirstLive: func() string { return "A" },
			TombstoneCleanupInterval: time.Minute, ElectionTimeout: time.Second, Logger: slog.New(slog.DiscardHandler),
		})
		defer b.db.MustClose()
		defer b.Close()
		delay := func(id string, by time.Duration) {
			b.db.MustPut(id, fmt.Sprintf(`{"@metadata":{"@refresh":%q}}`, time.Now().Add(by).UTC().Format(time.RFC3339Nano)))
		}
		wantWaiting := func(id string, want bool) {
			t.Helper()
			b.db.MustView(func(tx *storage.ReadTx) error {
				d, _, err := b.db.Store().Get(tx, id)
				if got := docstore.HasRefreshDate(d.Data); got != want {
					t.Errorf("HasRefreshDate(%s) = %t, want %t", id, got, want)
				}
				return err
			})
		}
		off := record{"Refresh": `{"Disabled":true}`}
		b.Reconcile(off.database(state.Subscription{
			ID: 1, Etag: 1, Name: "jobs", Query: "from Jobs", SubscriptionOptions: state.SubscriptionOptions{Delayed: true},
		}))
		delay("late", time.Minute)
		b.sleep(time.Second)
		delay("early", 2*time.Second)
		b.sleep(2*time.Second - time.Millisecond)
		wantWaiting("early", true)
		b.sleep(50 * time.Millisecond)
		wantWaiting("early", false)
		wantWaiting("late", true)
		b.sleep(57 * time.Second)
		wantWaiting("late", false)

		b.Reconcile(off.database())
		b.sleep(0)
		delay("never", time.Second)
		b.sleep(2 * time.Minute)
		wantWaiting("never", true)
	})
}
