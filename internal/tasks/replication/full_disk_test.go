package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

// A replica whose disk is full at startup replicates once space is available. The test fills the
// disk by setting its capacity to one byte; a capacity of 0 removes the limit.
func TestSet_StartsOnFullDisk(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 2, func(g *group) {
		t := g.t
		replica := g.replicas[0]
		replica.put(g.t, "docs/1", `{}`)
		g.wantSame()
		g.stop(replica)
		replica.fs.SetSizeBytesMax(1)
		g.start(replica)
		time.Sleep(30 * time.Second) //nolint:forbidigo // virtual time
		replica.fs.SetSizeBytesMax(0)
		time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		replica.put(g.t, "docs/2", `{}`)
		if got := g.wantSame(); strings.Count(got, "docs/") != 2 {
			t.Errorf("want 2 documents on the replicas, got\n%s", got)
		}
	})
}
