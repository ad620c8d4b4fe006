package database_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// On a full disk, documents can be deleted, even in the same batch as writes that are refused. The
// freed space is reused. The test uses DoOnce, because Do would retry a refused delete and so hide
// that it failed together with the put.
func TestDo_DeletesOnAFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.WithoutCrashTracking())
	options := smallOptions(disk)
	options.Storage.ManualFlush = true
	db, err := database.Open(options)
	must(t, err)
	defer db.Close()
	flushAndSync := func() {
		t.Helper()
		must(t, db.Env().Flush())
		must(t, db.Env().Sync())
	}
	random := rand.New(rand.NewPCG(3, 4))
	// random, so that a document does not compress to less than the size of its tombstone
	letters := make([]byte, 3000)
	for i := range letters {
		letters[i] = 'a' + byte(random.IntN(26))
	}
	text := `{"s":"` + string(letters) + `"}`
	putUntilFull := func() (stored int) {
		t.Helper()
		for refused := 0; refused < 2; {
			err := db.Do(t.Context(), newPut(fmt.Sprint("doc/", stored), text))
			switch _, full := errors.AsType[*storage.DiskFullError](err); {
			case full:
				// The database may have run out of journals only, which a sync frees. A second
				// refusal in a row means that it is out of pages.
				flushAndSync()
				refused++
			case err != nil:
				t.Fatal(err)
			default:
				stored++
				refused = 0
			}
		}
		return stored
	}
	for range 30 { // Write and sync until there are old journals that the database can recycle.
		must(t, db.Do(t.Context(), newPut("warm", text)))
		flushAndSync()
	}
	disk.SetSizeBytesMax(disk.UsedBytes() + 1<<20)
	stored := putUntilFull()
	for i := range stored {
		flushAndSync()
		errs := runQueuedWith(t, db, db.DoOnce, []database.Command{newPut(fmt.Sprint("more/", i), text), &database.Delete{ID: fmt.Sprint("doc/", i)}})
		if errs[1] != nil {
			t.Fatalf("delete %d of %d: %v", i, stored, errs[1])
		}
		if errs[0] == nil {
			must(t, db.Do(t.Context(), &database.Delete{ID: fmt.Sprint("more/", i)}))
		}
	}
	if refilled := putUntilFull(); refilled < stored/2 {
		t.Errorf("%d documents fit after all of %d were deleted, want at least half as many", refilled, stored)
	}
}
