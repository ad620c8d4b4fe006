package failover_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	saveOnMajority = "POST /databases/shop/bulk_docs?numberOfReplicasToWaitFor=majority&waitForReplicasTimeout=00:01:00"
	bulkLoadDocs   = 45_000
)

// limitLink limits the bandwidth between two nodes in both directions.
func (c *testCluster) limitLink(a, b string, bytesPerSecond int) {
	c.network.LimitLink(a, b, bytesPerSecond)
	c.network.LimitLink(b, a, bytesPerSecond)
}

// timeMajorityWrite returns how long one write on A waits for a majority.
func (c *testCluster) timeMajorityWrite() time.Duration {
	c.t.Helper()
	start := time.Now()
	c.wantAcknowledged("a", saveOnMajority, `{"Commands":[`+putItem+`]}`)
	return time.Since(start)
}

// majorityWritesDuring sends a request to A, and performs majority writes until 15 seconds after
// its response. It returns the longest latency of those writes, and the successive states of the
// database group, each as formatGroup writes it, in brackets. "[ABC]" means that the group never
// changed.
func (c *testCluster) majorityWritesDuring(request, body string) (longest time.Duration, groupStates string) {
	c.t.Helper()
	start := time.Now()
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.wantAcknowledged("a", request, body)
		c.t.Logf("%s took %v", request, time.Since(start))
		<-time.After(15 * time.Second)
	}()
	for {
		longest = max(longest, c.timeMajorityWrite())
		if group := "[" + c.formatGroup() + "]"; !strings.HasSuffix(groupStates, group) {
			groupStates += group
		}
		select {
		case <-done:
			c.t.Logf("the longest majority write took %v, and the group was %s", longest, groupStates)
			return longest, groupStates
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// joinFormatted formats each number from 0 to count-1 with format, and joins the results.
func joinFormatted(count int, format, separator string) string {
	list := make([]string, count)
	for i := range list {
		list[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(list, separator)
}

func bulkInsertBody(count int) string {
	return "[" + joinFormatted(count, `{"Id":"load/%d","Type":"PUT","Document":{"@metadata":{"@collection":"Load"}}}`, ",") + "]"
}

// A bulk load is throttled while the majority lags. Other writes therefore get their majority
// within seconds, and no replica moves to rehab.
func TestSlowLink_BulkLoadDoesNotStarveMajorityWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes many documents")
	}
	run := func(name, request, body string, prepare func(*testCluster)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				prepare(c)
				c.limitLink("a", "b", 400_000) // about 4,000 documents per second
				c.limitLink("a", "c", 400_000)
				longest, groupStates := c.majorityWritesDuring(request, body)
				if longest > 5*time.Second || groupStates != "[ABC]" {
					t.Errorf("the slowest majority write took %v, and the group was %s; want at most 5s and always ABC", longest, groupStates)
				}
			})
		})
	}
	lines := joinFormatted(bulkLoadDocs, `{"@metadata":{"@id":"load/%d","@collection":"Load"}}`, "\n")
	run("bulk insert", "POST /databases/shop/bulk_insert", bulkInsertBody(bulkLoadDocs), func(*testCluster) {})
	run("import", "POST /databases/shop/smuggler/import?format=lines", lines, func(*testCluster) {})
	run("delete by query", "DELETE /databases/shop/queries", `{"Query":"from 'Load'"}`, func(c *testCluster) {
		c.mustDo("a", "POST", "/databases/shop/bulk_insert", bulkInsertBody(bulkLoadDocs))
		c.healAndSettle()
	})
}

// One of C's two links is far too slow for a bulk load on A. C gets the writes over its other link,
// relayed by B if necessary, and remains a member.
func TestSlowLink_KeepsReplicaThatHasAnIndirectPath(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes many documents")
	}
	run := func(from, to string) {
		t.Run(from+to, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.limitLink("a", "b", 800_000)
				c.limitLink("a", "c", 800_000)
				c.limitLink(from, to, 20_000)
				longest, groupStates := c.majorityWritesDuring("POST /databases/shop/bulk_insert", bulkInsertBody(bulkLoadDocs))
				if longest > 5*time.Second || groupStates != "[ABC]" {
					t.Errorf("the slowest majority write took %v, and the group was %s; want at most 5s and always ABC", longest, groupStates)
				}
			})
		})
	}
	run("a", "c")
	run("b", "c")
}

// A bulk load does not wait for replicas that are unreachable, and waits only a limited time for
// replicas that are stalled: 30 seconds, the bulkLoadStallTimeout of package replication. Each case
// gives the longest time that the load may take.
func TestSlowLink_BulkLoadProceedsWithoutReplicas(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes many documents")
	}
	run := func(name string, limit time.Duration, injectFault func(*testCluster) (heal func())) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				defer injectFault(c)()
				start := time.Now()
				c.mustDo("a", "POST", "/databases/shop/bulk_insert", bulkInsertBody(20_000))
				if took := time.Since(start); took > limit {
					t.Errorf("the load took %v, which exceeds the limit of this case", took)
				}
			})
		})
	}
	run("cut off", time.Second, func(c *testCluster) func() { c.isolate("a"); return func() {} })
	run("hanging disks", 31*time.Second, func(c *testCluster) func() {
		healB, healC := c.stallWrites("b", "Databases"), c.stallWrites("c", "Databases")
		return func() { healB(); healC() }
	})
}

func TestSlowLink_LargeAttachmentDoesNotBlockWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: copies a large attachment")
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.limitLink("a", "b", 500_000)
		c.limitLink("a", "c", 400_000)
		content := make([]byte, 3<<20+1)
		_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
		const path = "/databases/shop/attachments?id=accounts/1&name=large"
		if longest, _ := c.majorityWritesDuring("PUT "+path, string(content)); longest > 100*time.Millisecond {
			t.Errorf("the slowest majority write took %v, want at most 100ms", longest)
		}
		for _, host := range hosts {
			if c.mustDo(host, "GET", path, "") != string(content) {
				t.Errorf("the attachment on node %s differs from the uploaded content", host)
			}
		}
	})
}
