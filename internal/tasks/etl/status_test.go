package etl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

func TestStatus_ReportsMissedDeletesUntilReset(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		defer n.follow(2).Close()
		want := func(delivered int, missed bool) {
			n.t.Helper()
			if n.wantCounts(delivered, 0); strings.Contains(n.status().Note, "MaxHeldTombstones") != missed {
				n.t.Fatalf("Note = %q, want a warning only while deletes may have been missed", n.status().Note)
			}
		}
		n.putMany(0, 5, good)
		n.start()
		want(5, false)
		_ = n.end()
		for i := range 5 {
			n.db.MustDo(&database.Delete{ID: fmt.Sprint("orders/", i)})
		}
		want(5, true)
		n.start()
		want(10, true)
		// gives the replica a different bookmark, as a failover with counters does
		n.def.Transforms[0].Collections = []string{"Orders", "Users"}
		n.start()
		want(10, true)
		n.reset("", "LastDocument")
		want(10, false)
	})
}
