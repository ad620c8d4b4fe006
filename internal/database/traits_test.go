package database_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

func TestTraits_BatchHasOnlySharedTraits(t *testing.T) {
	t.Parallel()
	f := func(want database.Traits, commands ...database.Command) {
		t.Helper()
		if got := (&database.Batch{Commands: commands}).Traits(); got != want {
			t.Errorf("Traits = %b, want %b", got, want)
		}
	}
	f(database.Ordinary)
	f(database.Ordinary, &database.Delete{}, &database.Put{})
	f(database.Ordinary, &database.ApplySchedule{Schedule: docstore.Refresh})
	f(database.Ordinary, &database.ChangeCounters{Ops: []counter.Op{{Kind: counter.Delete}, {Kind: counter.Increment}}})
	f(database.FreesSpace, &database.ChangeCounters{Ops: []counter.Op{{Kind: counter.Delete}}})
	f(database.FreesSpace, &database.ApplySchedule{Schedule: docstore.Expiration}, &database.PurgeTombstones{})
	f(database.FreesSpace, &database.Delete{}, newClusterTx(t, 1, "a="))
	f(database.Bookkeeping, &database.AdvanceSettled{}, &database.PurgeTombstones{})
}
