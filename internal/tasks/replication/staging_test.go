package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// unreferencedContents returns the number of a replica's unreferenced blobs, which are either not
// attached yet or awaiting deletion.
func (r *testReplica) unreferencedContents(t *testing.T) (n int64) {
	t.Helper()
	must(t, r.db.View(func(tx *storage.ReadTx) error {
		n = r.db.Store().Blobs().Stats(tx).Unreferenced
		return nil
	}))
	return n
}

// The other replicas fetch a large attachment content before it is attached, which is called
// staging (see staging.go). The upload waits until a majority has the content: 2 MiB take 2 seconds
// over the link to B, and would take 8 over the link to C. After 11 minutes, which is longer than
// stagedLifetime, no replica holds a leftover copy.
func TestStage_WaitsForTheMajorityOnly(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a := g.t, g.replicas[0]
		g.requireMajority()
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		g.network.LimitLink("A", "B", 1<<20)
		g.network.LimitLink("A", "C", 256<<10)
		start := time.Now()
		must(t, a.attach(t, "docs/1", "large", strings.Repeat("x", 2<<20+1)))
		if took := time.Since(start); took < 2*time.Second || took > 3*time.Second {
			t.Errorf("the upload took %v, want 2 to 3 seconds, the transfer time over the faster link", took)
		}
		a.put(t, "docs/2", `{}`)
		if _, err := g.await(a, "docs/2", 1, 100*time.Millisecond); err != nil {
			t.Errorf("the next write was not replicated within 100 ms: %v", err)
		}
		g.wantSame()
		<-time.After(11 * time.Minute)
		for _, replica := range g.replicas {
			if n := replica.unreferencedContents(t); n != 0 {
				t.Errorf("node %s has %d unreferenced contents, want 0", replica.tag, n)
			}
		}
	})
}

// A replica has fetched a blob in advance, but attaching it fails. The replica must release the
// blob after stagedLifetime, which is 10 minutes.
func TestStage_ReleasesAContentThatIsNeverAttached(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		g.requireMajority()
		g.wantSame()
		if a.attach(t, "missing", "large", strings.Repeat("x", 2<<20)) == nil {
			t.Fatal("attaching to a missing document succeeded, want an error")
		}
		if n := b.unreferencedContents(t); n != 1 {
			t.Errorf("%d contents are staged, want 1", n)
		}
		<-time.After(11 * time.Minute)
		if n := a.unreferencedContents(t) + b.unreferencedContents(t); n != 0 {
			t.Errorf("%d unreferenced contents are left, want 0", n)
		}
	})
}
