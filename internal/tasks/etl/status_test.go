package etl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

// The follower retains at most 2 tombstones, and 5 documents are deleted while the task is stopped.
func TestStatus_ReportsMissedDeletesUntilReset(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		defer n.startFollower(2).Close()
		check := func(delivered int, wantMissed bool) {
			n.t.Helper()
			if n.wantCounts(delivered, 0); strings.Contains(n.status().Note, "MaxHeldTombstones") != wantMissed {
				n.t.Fatalf("Note = %q, want a warning only while deletes may have been missed", n.status().Note)
			}
		}
		n.putMany(0, 5, validFields)
		n.start()
		check(5, false)
		_ = n.stopRun()
		for i := range 5 {
			n.db.MustDo(&database.Delete{ID: fmt.Sprint("orders/", i)})
		}
		check(5, true)
		n.start()
		check(10, true)
		// Changing the collections gives the transform a different bookmark, as a failover does for
		// a task that reads counters. The warning must survive that.
		n.def.Transforms[0].Collections = []string{"Orders", "Users"}
		n.start()
		check(10, true)
		n.reset("", "LastDocument")
		check(10, false)
	})
}
