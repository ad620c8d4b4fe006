package database_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// readLeased returns a document's JSON from a leased snapshot, "" if the document does not exist
// there, or "ended" if the lease has ended.
func readLeased(t testing.TB, db *database.DB, token, id string) (out string) {
	t.Helper()
	err := db.ViewLease(token, func(tx *storage.ReadTx) error {
		doc, ok, err := db.Store().Get(tx, id)
		if ok {
			out = string(doc.Data.Text())
		}
		return err
	})
	if _, ended := errors.AsType[*database.LeaseEndedError](err); ended {
		return "ended"
	}
	must(t, err)
	return out
}

// openWithClock opens a database whose clock reads *now. configure, if not nil, adjusts the options
// first.
func openWithClock(t testing.TB, now *time.Time, configure func(*database.Options)) *database.DB {
	t.Helper()
	opts := smallOptions(memfs.New(memfs.WithoutCrashTracking()))
	opts.Now = func() time.Time { return *now }
	if configure != nil {
		configure(&opts)
	}
	db, err := database.Open(opts)
	must(t, err)
	closeOnCleanup(t, db)
	return db
}

// A lease expires by the database's clock, after at most LeaseDurationMax. The read transaction of
// an expired lease stays open until the next write.
func TestLease_ExpiresByDatabaseClock(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_700_000_000, 0)
	db := openWithClock(t, &now, nil)
	must(t, db.Do(t.Context(), newPut("a", `{"v":1}`)))
	lease, err := db.BeginLease(time.Hour)
	must(t, err)
	if got := lease.Expires.Sub(now); got != database.LeaseDurationMax {
		t.Errorf("leased for %v, want the maximum of %v", got, database.LeaseDurationMax)
	}
	must(t, db.Do(t.Context(), newPut("a", `{"v":2}`)))
	now = now.Add(database.LeaseDurationMax - 1)
	must(t, db.Do(t.Context(), newPut("a", `{"v":3}`)))
	if got := readLeased(t, db, lease.Token, "a"); got != `{"v":1}` {
		t.Errorf("leased read = %s, want the leased version while the lease lasts, and a *LeaseEndedError afterwards", got)
	}
	now = now.Add(1)
	if got := readLeased(t, db, lease.Token, "a"); got != "ended" {
		t.Errorf("read %s after the lease expired, want a *LeaseEndedError", got)
	}
	if n := db.StorageStats().Readers; n != 1 {
		t.Errorf("%d read transactions are open before the next write, want 1, for the expired lease", n)
	}
	must(t, db.Do(t.Context(), newPut("a", `{"v":4}`)))
	if n := db.StorageStats().Readers; n != 0 {
		t.Errorf("%d readers are still open, want 0", n)
	}
}

// A database grants at most 256 leases (LeasesMax), each with its own token. Expired leases do not
// count toward that limit.
func TestLease_CountIsBounded(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_700_000_000, 0)
	db := openWithClock(t, &now, nil)
	tokens := map[string]bool{}
	for {
		lease, err := db.BeginLease(time.Second)
		if _, full := errors.AsType[*database.TooManyLeasesError](err); full {
			break
		}
		must(t, err)
		if tokens[lease.Token] || len(lease.Token) < 26 {
			t.Fatalf("token %q is a duplicate, or shorter than 26 characters", lease.Token)
		}
		tokens[lease.Token] = true
		if len(tokens) > 256 {
			t.Fatal("more than 256 leases were granted")
		}
	}
	now = now.Add(time.Second)
	_, err := db.BeginLease(time.Second)
	must(t, err)
}

// Writes have priority over leases: all leases end before a write would be refused for lack of
// memory. The test writes about 12 MB with a limit of 4 MiB on unflushed data. The clock does not
// advance, so the lease cannot end by expiring.
func TestLease_EndsBeforeWritesAreRefused(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	now := time.Unix(1_700_000_000, 0)
	db := openWithClock(t, &now, func(o *database.Options) { o.Storage.MaxUnflushedBytes = 4 << 20 })
	must(t, db.Do(t.Context(), newPut("a", `{"v":1}`)))
	lease, err := db.BeginLease(time.Second)
	must(t, err)
	filler := strings.Repeat("x", 2000)
	for i := range 6000 {
		must(t, db.Do(t.Context(), newPut(fmt.Sprint("b/", i), `{"v":"`+filler+`"}`)))
	}
	if got := readLeased(t, db, lease.Token, "a"); got != "ended" {
		t.Errorf("read %s, want the lease ended by memory pressure", got)
	}
}

// A database with open leases closes and unlocks its directory at once.
func TestClose_EndsLeases(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	db := openDB(t, disk)
	lease, err := db.BeginLease(time.Second)
	must(t, err)
	must(t, db.Close())
	if got := readLeased(t, db, lease.Token, "a"); got != "ended" {
		t.Errorf("leased read = %s, want the leased version while the lease lasts, and a *LeaseEndedError afterwards", got)
	}
	if _, err := db.BeginLease(time.Second); err == nil {
		t.Error("a closed database granted a lease")
	}
	if got := readLeased(t, openDB(t, disk), lease.Token, "a"); got != "ended" {
		t.Errorf("read %s in the reopened database, want a *LeaseEndedError", got)
	}
}

// Many readers share a snapshot while it is overwritten and its lease ends. Each reader sees either
// that snapshot or a *LeaseEndedError.
func TestLease_ConcurrentReadersSeeOneSnapshot(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	must(t, db.Do(t.Context(), newPut("a", `{"v":0}`)))
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(w)))
			for i := range 50 {
				lease, err := db.BeginLease(time.Second)
				if err != nil {
					t.Error(err)
					return
				}
				want := readLeased(t, db, lease.Token, "a")
				var readers sync.WaitGroup
				for range 3 {
					readers.Go(func() {
						for range 5 {
							if got := readLeased(t, db, lease.Token, "a"); got != want && got != "ended" {
								t.Errorf("read %s, want %s", got, want)
							}
						}
					})
				}
				if err := db.Do(t.Context(), newPut("a", fmt.Sprintf(`{"v":%d}`, w*1000+i))); err != nil {
					t.Error(err)
				}
				if random.IntN(2) == 0 {
					readers.Wait()
				}
				if err := db.EndLease(lease.Token); err != nil {
					t.Error(err)
				}
				readers.Wait()
			}
		})
	}
	wg.Wait()
	if n := db.StorageStats().Readers; n != 0 {
		t.Errorf("%d readers are still open, want 0", n)
	}
}
