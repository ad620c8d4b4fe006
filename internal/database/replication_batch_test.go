package database_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

// batchAfter returns a batch with the changes of db after an etag, and with its known vector.
func batchAfter(t *testing.T, db *database.DB, etag int64) *database.ReplicationBatch {
	t.Helper()
	batch := &database.ReplicationBatch{}
	must(t, db.View(func(tx *storage.ReadTx) (err error) {
		for change, err := range db.Store().Feed(tx, etag, bundle.ReplicatedKinds) {
			must(t, err)
			item, _, err := db.Store().MakeItem(tx, change)
			must(t, err)
			batch.Items = append(batch.Items, item)
		}
		batch.Known, err = db.Store().KnownVector(tx)
		return err
	}))
	return batch
}

// One replica can report a retention record as settled while an older batch of another is in transit.
func TestReplicationBatch_DelayedRevisionStaysRemoved(t *testing.T) {
	t.Parallel()
	open := func(tag string) *database.DB {
		db := openWithClock(t, new(time.Unix(1_700_000_000, 0)), func(o *database.Options) { o.NodeTag = tag })
		db.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas, cfg.ReplicatesRetention = true, true
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: new(int64(1))}}
		})
		return db
	}
	writer, receiver := open("A"), open("C")
	must(t, writer.Do(t.Context(), newPut("doc", `{"v":1}`)))
	delayed := batchAfter(t, writer, 0)
	must(t, writer.Do(t.Context(), newPut("doc", `{"v":2}`)))
	relayed := batchAfter(t, writer, 0)

	must(t, receiver.Do(t.Context(), relayed))
	must(t, receiver.Do(t.Context(), &database.AdvanceSettled{Vector: relayed.Known}))
	f := func(senderSettled changevector.Vector, want int64) {
		t.Helper()
		delayed.Settled = senderSettled
		must(t, receiver.Do(t.Context(), delayed))
		must(t, receiver.View(func(tx *storage.ReadTx) error {
			got, err := receiver.Store().Revisions().Count(tx, "doc")
			if got != want {
				t.Errorf("with the sender's settled vector %q: %d revisions, want %d", senderSettled, got, want)
			}
			return err
		}))
	}
	f(nil, 1)
	f(relayed.Known, 2) // The sender has had the record, so it has restored the revision on purpose.
}
