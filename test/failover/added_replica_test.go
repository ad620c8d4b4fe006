package failover_test

import (
	"strings"
	"testing"
	"testing/synctest"
)

// The log still holds the transactions when the second replica is added.
func TestAddedReplica_DoesNotRepeatClusterWideWritesOfTheSoleReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const path = "/databases/sole"
		clusterWide := func(command string) {
			c.mustDo("a", "POST", path+"/bulk_docs", `{"TransactionMode":"ClusterWide","Commands":[`+command+`]}`)
		}
		c.mustDo("a", "PUT", "/admin/databases?name=sole", `{"DatabaseName":"sole","Topology":{"Members":["A"]}}`)
		c.mustDo("a", "POST", path+"/admin/revisions/config", `{"Default":{"PurgeOnDelete":true}}`)
		clusterWide(`{"Type":"PUT","Id":"erased","Document":{}}`)
		c.mustDo("a", "DELETE", path+"/docs?id=erased", "")
		clusterWide(`{"Type":"DELETE","Id":"kept"}`)
		c.mustDo("a", "PUT", path+"/docs?id=kept", `{}`)
		c.mustDo("a", "PUT", "/admin/databases/node?name=sole&node=B", "")
		c.healAndSettle()
		for _, host := range []string{"a", "b"} {
			for id, want := range map[string]string{"erased": `"RevisionsCount":0`, "kept": `"RevisionsCount":1`} {
				if got := c.mustDo(host, "GET", path+"/revisions/count?id="+id, ""); !strings.Contains(got, want) {
					t.Errorf("%s on node %s: got %s, want %s", id, host, got, want)
				}
			}
		}
	})
}
