package cluster_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// LastValueChangeIndex advances with each change of a database's compare-exchange values, and not
// with changes in other databases.
func TestLastValueChangeIndex_AdvancesPerDatabase(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	propose(t, c, state.CreateDatabase{Name: "other"})
	db, _ := c.State().Database("db")
	other, _ := c.State().Database("other")
	before := c.LastValueChangeIndex(db.ID)
	written := put(t, c, "a", 0, "1", "").Index
	if got := c.LastValueChangeIndex(db.ID); got != written || got <= before {
		t.Errorf("after a put at index %d: LastValueChangeIndex = %d (previously %d), want the index of the put", written, got, before)
	}
	deleted := propose(t, c, values.DeleteCompareExchange{Name: "db", Key: "a", Index: written}).Index
	if got := c.LastValueChangeIndex(db.ID); got != deleted {
		t.Errorf("after a delete at index %d: LastValueChangeIndex = %d, want the index of the delete", deleted, got)
	}
	if got := c.LastValueChangeIndex(other.ID); got >= written {
		t.Errorf("LastValueChangeIndex(other database) = %d, want an index before the put", got)
	}
}
