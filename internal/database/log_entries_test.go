package database_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// limitedDocuments is a number of documents of 2 KB that is well above the limits of withTxLimits.
const limitedDocuments = 800

// withTxLimits runs test on a database with a low limit on changed pages, and on one that also has a
// low limit on pinned pages. Both hold the flushed documents "0" to "799".
func withTxLimits(t *testing.T, test func(t *testing.T, db *database.DB)) {
	t.Helper()
	for name, limits := range map[string]database.StorageOptions{
		"changed": {ManualFlush: true, MaxUnflushedBytes: 512 << 10},
		"pinned":  {ManualFlush: true, NoMmap: true, TxPageBytesMax: 128 << 10, MaxUnflushedBytes: 512 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			db := openWithClock(t, new(time.Unix(1_700_000_000, 0)), func(o *database.Options) { o.Storage = limits })
			fillLimited(t, db)
			must(t, db.Env().Flush())
			test(t, db)
		})
	}
}

func fillLimited(t *testing.T, db *database.DB) {
	t.Helper()
	text := `{"s":"` + randomText(2000) + `"}`
	var puts []database.Command
	for i := range limitedDocuments {
		puts = append(puts, newPut(fmt.Sprint(i), text))
		if len(puts) == 40 {
			must(t, db.Do(t.Context(), &database.Batch{Commands: puts}))
			puts = nil
		}
	}
}

// scatteredDeletes returns transactions of the given size that delete the even documents.
func scatteredDeletes(t *testing.T, size int) (entries []database.Command) {
	t.Helper()
	var writes []string
	for i := 0; i < limitedDocuments; i += 2 {
		writes = append(writes, fmt.Sprint(i, "="))
		if len(writes) == size {
			entries = append(entries, newClusterTx(t, int64(len(entries)+1), writes...))
			writes = nil
		}
	}
	return entries
}

func wantEvenDocuments(t *testing.T, db *database.DB, want bool) {
	t.Helper()
	for i := 0; i < limitedDocuments; i += 2 {
		if got := documentJSON(t, db, fmt.Sprint(i)) != ""; got != want {
			t.Fatalf("document %d exists: %v, want %v", i, got, want)
		}
	}
}

func TestApplyClusterTx_ExceedsLimitsOnlyOnceCommitted(t *testing.T) {
	t.Parallel()
	withTxLimits(t, func(t *testing.T, db *database.DB) {
		t.Helper()
		large := scatteredDeletes(t, limitedDocuments/2)[0]
		if err := db.DryRun(t.Context(), large); fault.Of(err) != fault.TooLarge {
			t.Errorf("DryRun = %v, want an error of kind TooLarge", err)
		}
		must(t, db.DryRun(t.Context(), newClusterTx(t, 1, "0=")))
		wantEvenDocuments(t, db, true)

		for _, err := range runQueuedWith(t, db, db.Do, []database.Command{large, newPut("neighbor", `{}`)}) {
			must(t, err)
		}
		wantEvenDocuments(t, db, false)
	})
}

// backlogSequencer has entries at the positions from 1 on.
type backlogSequencer struct {
	scriptedSequencer
	reads int
}

func (*backlogSequencer) LogID() string { return clusterTxID }

func (s *backlogSequencer) Entries(after int64) ([]database.Command, bool, error) {
	s.reads++
	return s.entries[after:], false, nil
}

func TestStrict_CatchesUpInSeveralTransactions(t *testing.T) {
	t.Parallel()
	withTxLimits(t, func(t *testing.T, db *database.DB) {
		t.Helper()
		s := &backlogSequencer{}
		s.entries = scatteredDeletes(t, 10)
		db.SetSequencer(s)
		must(t, db.Do(t.Context(), newPut("new", `{}`)))
		wantEvenDocuments(t, db, false)
		if s.reads < 4 || len(s.appended) != 1 {
			t.Errorf("%d transactions made %d proposals, want at least 4 and exactly 1", s.reads, len(s.appended))
		}
	})
}

func TestStrict_ReplicaStoresWritesOfLargerNode(t *testing.T) {
	t.Parallel()
	writer, s := openDB(t, memfs.New(memfs.WithoutCrashTracking())), &scriptedSequencer{}
	fillLimited(t, writer)
	writer.SetSequencer(s)
	var deletes database.Batch
	for i := 0; i < limitedDocuments; i += 2 {
		deletes.Commands = append(deletes.Commands, &database.Delete{ID: fmt.Sprint(i)})
	}
	must(t, writer.Do(t.Context(), &deletes))

	replicated := batchAfter(t, writer, limitedDocuments)
	set := s.appended[0]
	logged := &database.ApplyWriteSet{Position: docstore.ClusterTx{ID: s.LogID(), Index: 1}, Written: set.Written, Changes: set.Changes}
	for _, cmd := range []database.Command{logged, replicated} {
		withTxLimits(t, func(t *testing.T, db *database.DB) {
			t.Helper()
			must(t, db.Do(t.Context(), cmd))
			wantEvenDocuments(t, db, false)
		})
	}
}

func TestApplyCensus_DeletesMoreThanOneTransactionCan(t *testing.T) {
	t.Parallel()
	withTxLimits(t, func(t *testing.T, db *database.DB) {
		t.Helper()
		var odd bundle.Census
		for i := 1; i < limitedDocuments; i += 2 {
			odd.IDs = append(odd.IDs, fmt.Sprint(i))
		}
		slices.Sort(odd.IDs)
		var settled changevector.Vector
		must(t, db.View(func(tx *storage.ReadTx) (err error) {
			settled, err = db.Store().KnownVector(tx)
			return err
		}))
		if got, err := db.ApplyCensus(t.Context(), odd, settled); got != limitedDocuments/2 || err != nil {
			t.Errorf("ApplyCensus = %d, %v, want %d deletes", got, err, limitedDocuments/2)
		}
		wantEvenDocuments(t, db, false)
	})
}
