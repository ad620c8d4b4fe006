package replica_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

func TestRefill_StaysCompleteAfterPowerCut(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	var before, after replica.Refill
	if err := errors.Join(before.Load(disk, "db"), before.Begin(), disk.SyncDir(".")); err != nil {
		t.Fatal(err)
	}
	if err := before.Update(replication.Intact, false); err != nil {
		t.Fatal(err)
	}
	if err := after.Load(disk.AfterCrash(memfs.SyncedOnly, 1), "db"); err != nil {
		t.Fatal(err)
	}
	if after.IsPending() {
		t.Error("the refill is pending again")
	}
}
