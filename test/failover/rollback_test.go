package failover_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

// restartOn restarts a node on the given disk.
func (c *testCluster) restartOn(host string, disk *memfs.FS) {
	n := c.nodes[host]
	n.stop()
	<-time.After(time.Second)
	n.disk, n.faultyFS = disk, errorfs.New(disk)
	c.start(host)
}

// Node C stores 20 orders and deletes a document. It is then rolled back to an older disk, and
// accepts more writes while it is cut off, with etags that it has used before. After healing, the
// nodes must have the writes from both before and after the rollback. The deleted document must
// stay deleted, although A and B have purged its tombstone.
func TestRolledBackNode_LosesNoAcknowledgedWrite(t *testing.T) {
	const ordersAfterRollback = 30
	tests := []struct {
		name string
		// snapshot returns the disk that node C is rolled back to.
		snapshot func(c *testCluster) *memfs.FS
		// isRefused is set if the cluster refuses the node, which then sends its writes but
		// receives none. Nodes count their starts, so the others recognize a disk that predates C's
		// last start as a copy.
		isRefused bool
	}{
		{name: "disk snapshot", snapshot: func(c *testCluster) *memfs.FS { return copyDisk(c.t, c.nodes["c"].disk) }},
		{name: "missing Databases folder", snapshot: func(c *testCluster) *memfs.FS {
			disk := copyDisk(c.t, c.nodes["c"].disk)
			must(c.t, disk.RemoveAll("data/Databases"))
			return disk
		}},
		{name: "disk snapshot without the latest Raft entry", snapshot: func(c *testCluster) *memfs.FS {
			disk := copyDisk(c.t, c.nodes["c"].disk)
			c.mustDo("a", "PUT", "/databases/shop/cmpxchg?index=0&key=later", `{"Object":1}`)
			// Restart B too. B's start count then exceeds the count recorded on C's rolled-back
			// disk, and C must accept B nevertheless.
			c.restartOn("b", c.nodes["b"].disk)
			c.healAndSettle()
			return disk
		}},
		{name: "copy from before the last start", isRefused: true, snapshot: func(c *testCluster) *memfs.FS {
			disk := copyDisk(c.t, c.nodes["c"].disk)
			c.restartOn("c", c.nodes["c"].disk)
			c.healAndSettle()
			return disk
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.mustDo("c", "PUT", "/databases/shop/docs?id=deleted", `{}`)
				c.healAndSettle()
				disk := tt.snapshot(c)
				for range 20 {
					c.mustDo("c", "PUT", "/databases/shop/docs?id=orders/", `{}`)
				}
				c.mustDo("c", "DELETE", "/databases/shop/docs?id=deleted", "")
				c.healAndSettle()
				c.healAndSettle()
				for _, host := range []string{"a", "b"} {
					db, err := c.nodes[host].Database(t.Context(), "shop")
					must(t, err)
					if n, err := db.CleanTombstones(t.Context(), 1<<60); n != 1 || err != nil {
						t.Fatalf("node %s has removed %d tombstones, want 1: %v", host, n, err)
					}
				}

				c.network.Cut("c")
				c.restartOn("c", disk)
				for range ordersAfterRollback {
					c.mustDo("c", "PUT", "/databases/shop/docs?id=orders/", `{}`)
				}
				c.mustDo("c", "PUT", "/databases/shop/docs?id=album", `{}`)
				c.mustDo("c", "PUT", "/databases/shop/attachments?id=album&name=photo", "content")
				c.healAndSettle()
				c.healAndSettle()

				for _, host := range hosts {
					if host == "c" && tt.isRefused {
						continue
					}
					got := c.mustDo(host, "GET", "/databases/shop/docs?pageSize=100", "")
					if n := strings.Count(got, `"@id":"orders/`); n != 20+ordersAfterRollback || strings.Contains(got, `"deleted"`) {
						t.Errorf("node %s has %d orders, want %d and no deleted document: %.300s", host, n, 20+ordersAfterRollback, got)
					}
					if got := c.mustDo(host, "GET", "/databases/shop/attachments?id=album&name=photo", ""); got != "content" {
						t.Errorf("node %s has the attachment %q, want the content written after the rollback", host, got)
					}
				}
			})
		})
	}
}

func TestMissingReplica_IsRefilledWithWarning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("c", "PUT", "/databases/shop/docs?id=doc", `{}`)
		c.healAndSettle()
		c.nodes["c"].stop()
		must(t, c.nodes["c"].disk.RemoveAll("data/Databases/shop"))
		c.start("c")
		c.healAndSettle()
		c.mustDo("c", "GET", "/databases/shop/docs?id=doc", "")
		c.wantContains("c", "/admin/cluster/events", "The files of shop are missing on node C")
	})
}

// The first node to start cannot ask the others, and accepts writes. The others refuse to load, and
// the files that one of them gets back merge with those writes.
func TestMissingReplicas_AreReportedAndKeepAllWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=old", `{}`)
		c.healAndSettle()
		hosts := []string{"a", "b", "c"}
		for _, host := range hosts {
			c.nodes[host].stop()
			must(t, c.nodes[host].disk.Rename("data/Databases/shop", "data/unmounted"))
		}
		for _, host := range hosts {
			c.start(host)
			<-time.After(5 * time.Second)
		}
		c.mustDo("a", "PUT", "/databases/shop/docs?id=new", `{}`)
		c.wantContains("a", "/admin/alerts", "DatabaseFailed", "its files are missing")

		c.nodes["b"].stop()
		must(t, c.nodes["b"].disk.Rename("data/unmounted", "data/Databases/shop"))
		c.start("b")
		c.restartOn("c", c.nodes["c"].disk)
		c.healAndSettle()
		for _, host := range hosts {
			c.wantContains(host, "/databases/shop/docs", `"old"`, `"new"`)
		}
	})
}

// An ordinary restart does not start a new epoch: the replica keeps writing under the same ID, so
// change vectors do not grow.
func TestRestartedNode_KeepsItsChangeVectorEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		for i := range 2 {
			c.restartOn("c", c.nodes["c"].disk)
			c.healAndSettle()
			got := c.mustDo("c", "PUT", "/databases/shop/docs?id=doc", `{}`)
			db, err := c.nodes["c"].Database(t.Context(), "shop")
			must(t, err)
			if want := fmt.Sprintf(`-%s"`, db.ID()); !strings.Contains(got, want) || strings.Count(got, "C:") != 1 {
				t.Errorf("after restart %d the response is %s, want one entry with the replica's ID", i+1, got)
			}
		}
	})
}

// A single replica has no peer that could notice its rollback. The saved position of a subscription
// reveals the rollback instead, so the subscription does not skip the new writes, which reuse old
// etags.
func TestRolledBackReplica_SubscriptionMissesNoNewWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const solo = "/databases/solo"
		c := newCluster(t)
		c.mustDo("c", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["C"]}}`)
		c.mustDo("c", "PUT", solo+"/subscriptions", `{"Name":"all","Query":"from @all_docs"}`)
		writeAndConsume := func(prefix string, count int) int {
			for i := range count {
				c.mustDo("c", "PUT", fmt.Sprint(solo, "/docs?id=", prefix, i), `{}`)
			}
			var batch struct {
				Batch string
				Items []any
			}
			must(t, json.Unmarshal([]byte(c.mustDo("c", "POST", solo+"/subscriptions/next?name=all&wait=10", "")), &batch))
			c.mustDo("c", "POST", solo+"/subscriptions/ack?name=all&batch="+batch.Batch, "")
			return len(batch.Items)
		}
		writeAndConsume("lost/", 10)
		c.healAndSettle()
		c.nodes["c"].stop()
		must(t, c.nodes["c"].disk.RemoveAll("data/Databases/solo"))
		must(t, c.nodes["c"].disk.Remove("data/Replicas/solo.id")) // start empty
		c.start("c")
		c.healAndSettle()
		if got := writeAndConsume("new/", 15); got != 15 {
			t.Errorf("the worker got %d new documents, want 15", got)
		}
	})
}

// The destination of an ETL task stores the task's position itself, and a restarted node accepts
// writes before it can compare that position with its own etag. A rollback could therefore go
// unnoticed, so a database with ETL starts an epoch at each restart. Each epoch adds an entry to
// the change vector.
func TestRestart_StartsEpochOnlyWithETL(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const solo = "/databases/solo"
		c := newCluster(t)
		c.mustDo("c", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["C"]}}`)
		entriesAfterRestart := func() int {
			c.mustDo("c", "PUT", solo+"/docs?id=doc", `{}`)
			c.restartOn("c", c.nodes["c"].disk)
			c.healAndSettle()
			var put struct{ ChangeVector string }
			must(t, json.Unmarshal([]byte(c.mustDo("c", "PUT", solo+"/docs?id=doc", `{}`)), &put))
			return strings.Count(put.ChangeVector, "C:")
		}
		if got := entriesAfterRestart(); got != 1 {
			t.Errorf("without ETL, the change vector has %d entries, want 1", got)
		}
		c.mustDo("c", "PUT", solo+"/admin/connection-strings",
			`{"Type":"Raven","Name":"to","Database":"d","TopologyDiscoveryUrls":["http://destination.invalid"]}`)
		c.mustDo("c", "PUT", solo+"/admin/etl",
			`{"EtlType":"Raven","Name":"e","ConnectionStringName":"to","Disabled":true,"Transforms":[{"Name":"t","Collections":["Items"]}]}`)
		if got := entriesAfterRestart(); got != 2 {
			t.Errorf("with ETL, the change vector has %d entries, want 2", got)
		}
	})
}
