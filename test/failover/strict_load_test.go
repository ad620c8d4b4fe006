package failover_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

// newStrictNeighbors returns a cluster with the strict databases "shop" and "neighbor".
func newStrictNeighbors(t *testing.T) *testCluster {
	t.Helper()
	c := newStrictCluster(t)
	c.mustDo("a", "PUT", "/admin/databases?name=neighbor",
		`{"Topology":{"Members":["A","B","C"]},"Settings":`+strictSettings+`}`)
	c.healAndSettle()
	return c
}

// wantOtherWorkWithin checks the virtual time of a cluster command, and of a write to "neighbor".
func (c *testCluster) wantOtherWorkWithin(limit time.Duration) {
	c.t.Helper()
	must(c.t, c.propose("a", limit))
	start := time.Now()
	c.wantAcknowledged("a", "PUT /databases/neighbor/docs?id=items/1", itemDoc)
	if got := time.Since(start); got > limit {
		c.t.Errorf("a write to another database took %v, want at most %v", got, limit)
	}
}

// incompressibleDoc returns a document of about the given size.
func incompressibleDoc(seed byte, sizeBytes int) string {
	data := make([]byte, sizeBytes*3/4)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data) // never fails
	return `{"Data":"` + base64.StdEncoding.EncodeToString(data) + `"}`
}

// The backlog of a database waits in its own queue, and only one write set at a time is in the log.
func TestStrict_OtherWorkDoesNotQueueBehindABacklog(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes 24 MiB to each node")
	}
	synctest.Test(t, func(t *testing.T) {
		const bytesPerSecond, writeSetTime = 20 << 20, 250 * time.Millisecond
		c := newStrictNeighbors(t)
		c.limitLink("a", "b", bytesPerSecond)
		c.limitLink("a", "c", bytesPerSecond)
		start := time.Now()
		var clients sync.WaitGroup
		for i := range byte(96) {
			clients.Go(func() {
				c.wantAcknowledged("a", fmt.Sprint("PUT /databases/shop/docs?id=large/", i), incompressibleDoc(i, 256<<10))
			})
		}
		<-time.After(50 * time.Millisecond)
		c.wantOtherWorkWithin(2 * writeSetTime)
		clients.Wait()
		if got := time.Since(start); got < 4*writeSetTime {
			t.Errorf("the backlog took %v, which is too short to show a delay", got)
		}
	})
}

func TestStrict_StalledReplicasDelayNoOtherWork(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictNeighbors(t)
		for _, host := range hosts[1:] {
			defer c.stallWrites(host, "shop/journals")()
		}
		c.wantAcknowledged("a", "PUT /databases/shop/docs?id=items/1", itemDoc)
		synctest.Wait()
		c.wantOtherWorkWithin(time.Millisecond)
	})
}

// Other replicas apply write sets at intervals, and replication holds them back. Neither may keep a
// read or a write concern waiting for long.
func TestStrict_SustainedWritesAreReadAndConfirmedPromptly(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictNeighbors(t)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		start := time.Now()
		for n := 2; n < 10; n++ {
			c.wantAcknowledged("a", "PATCH /databases/shop/docs?id=items/1", increment)
			c.wantContains("b", "/databases/shop/docs?id=items/1", fmt.Sprintf(`"N":%d,`, n))
		}
		if got := time.Since(start); got > 0 {
			t.Errorf("reads on another node waited for %v, want no wait", got)
		}
		for range 5 {
			if got, limit := c.timeMajorityWrite(), 200*time.Millisecond; got > limit {
				t.Errorf("another replica confirmed a write after %v, want at most %v", got, limit)
			}
		}
	})
}
