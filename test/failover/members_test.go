package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
)

// C cannot be removed while it has a write to the database "two" that B lacks. The lock that
// protects the database against deletion does not prevent the removal.
func TestRemoveNode_WaitsForItsWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=two", `{"DatabaseName":"two","Topology":{"Members":["B","C"]}}`)
		c.mustDo("a", "POST", "/admin/databases/set-lock", `{"DatabaseNames":["two"],"Mode":"PreventDeletesError"}`)
		c.healAndSettle()
		c.network.CutLink("b", "c")
		c.network.CutLink("c", "b")
		c.mustDo("c", "PUT", "/databases/two/docs?id=last", `{}`)
		c.wantResponse("a", "DELETE /admin/cluster/node?nodeTag=C", "", http.StatusConflict, "still handing over two")
		c.network.HealAll()
		c.wantResponse("a", "DELETE /admin/cluster/node?nodeTag=C", "", http.StatusOK, `"RemovedDatabases":[]}`)
		c.mustDo("b", "GET", "/databases/two/docs?id=last", "")
	})
}

// The database "two" is on B and C, and C is unreachable. Removing B is refused even with force,
// because no other member of "two" could receive B's writes. Removing C succeeds, with a warning
// that its unreplicated writes are lost.
func TestRemoveNode_ReportsPossibleDataLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=two", `{"DatabaseName":"two","Topology":{"Members":["B","C"]}}`)
		c.isolate("c")
		c.wantResponse("a", "DELETE /admin/cluster/node?nodeTag=B&force=true", "", http.StatusConflict, "no other member")
		// the refused request has not removed B's replica
		c.mustDo("b", "GET", "/databases/shop/docs?id=accounts/1", "")
		c.wantResponse("a", "DELETE /admin/cluster/node?nodeTag=C", "", http.StatusOK, "any writes to shop, two that it had not replicated are lost")
	})
}

func TestReelect_ReachesTheLeaderFromAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.wantResponse("a", "GET /admin/cluster/log", "", http.StatusOK, `"Role":"Leader"`)
		c.mustDo("b", "POST", "/admin/cluster/reelect", "")
		c.healAndSettle()
		c.wantResponse("a", "GET /admin/cluster/log", "", http.StatusOK, `"Role":"Follower"`)
	})
}

// While C is unreachable, demoting or removing B would leave A without a majority of the voters.
// Both requests are refused, so the cluster can still commit. With force, the demotion is accepted.
func TestMembers_ChangeThatLosesTheMajorityIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("c")
		synctest.Wait()
		for _, request := range []string{"POST /admin/cluster/demote?nodeTag=B", "DELETE /admin/cluster/node?nodeTag=B"} {
			c.wantResponse("b", request, "", http.StatusConflict, "UnsafeMembershipChangeException")
		}
		// the refused requests have not removed B's replica
		c.mustDo("b", "GET", "/databases/shop/docs?id=accounts/1", "")
		c.mustDo("a", "PUT", "/databases/shop/cmpxchg?key=k&index=0", `{"Object":1}`)
		c.mustDo("a", "POST", "/admin/cluster/demote?nodeTag=B&force=true", "")
	})
}

func TestStatus_ShowsDatabasesWithOneReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=single", "")
		c.mustDo("a", "PUT", "/admin/databases?name=two", `{"Topology":{"ReplicationFactor":2}}`)
		for _, path := range []string{"/databases", "/admin/cluster/status"} {
			var got struct {
				Databases []struct{ SurvivesNodeLoss bool }
			}
			must(t, json.Unmarshal([]byte(c.mustDo("a", "GET", path, "")), &got))
			if got, want := fmt.Sprint(got.Databases), "[{true} {false} {true}]"; got != want {
				t.Errorf("%s: SurvivesNodeLoss of shop, single and two = %s, want %s", path, got, want)
			}
		}
	})
}
