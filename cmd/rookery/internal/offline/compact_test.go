package offline

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
)

// newDiskWithDatabase returns an in-memory file system that has a database with 100 documents in
// dir. It creates them by requesting a HiLo range for each of 100 collection names (In.Tag),
// because the database stores one document for each such name.
func newDiskWithDatabase(t *testing.T, dir string) *memfs.FS {
	t.Helper()
	disk := memfs.New(memfs.WithoutCrashTracking())
	db, err := database.Open(database.Options{
		Name: "Shop", Dir: dir, FS: disk, NodeTag: "A", DatabaseID: placeholderDatabaseID, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		cmd := &database.NextHiLo{}
		cmd.In.Tag = fmt.Sprint("users", i)
		if err := db.Do(t.Context(), cmd); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return disk
}

func TestCompact_PrintsSizes(t *testing.T) {
	t.Parallel()
	disk := newDiskWithDatabase(t, "data/Databases/shop")
	var out, errOut strings.Builder
	if err := compact(t.Context(), &out, &errOut, disk, "data/Databases/shop", false); err != nil {
		t.Fatal(err)
	}
	var before, after int64
	if _, err := fmt.Sscanf(out.String(), "data/Databases/shop: compacted from %d to %d bytes", &before, &after); err != nil || after >= before {
		t.Errorf("compact printed %q (parse error %v), want two sizes of which the second is smaller", out.String(), err)
	}
	if errOut.Len() > 0 {
		t.Errorf("compact printed %q to stderr, want no progress for such short work", errOut.String())
	}
	if err := check(&out, disk, "data"); err != nil {
		t.Error(err)
	}
}

func TestCompact_ReportsCancellationAndMissingDatabase(t *testing.T) {
	t.Parallel()
	disk := newDiskWithDatabase(t, "shop")
	var out strings.Builder
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := compact(canceled, &out, &out, disk, "shop", false); err == nil || !strings.Contains(err.Error(), "unchanged") {
		t.Errorf("compact() with a canceled context = %v, want an error that says the database is unchanged", err)
	}
	if err := check(&out, disk, "shop"); err != nil {
		t.Error(err)
	}
	if err := compact(t.Context(), &out, &out, disk, "nowhere", false); !errors.As(err, new(*notDatabaseError)) || !cli.IsUsageError(err) {
		t.Errorf("compact() of a missing directory = %v, want a notDatabaseError that is a usage error", err)
	}
}
