package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/membership"
)

// wantDrain requests the drain status of the node with the given tag from host. It checks that
// SafeToStop equals wantSafe, and that the response contains texts.
func (c *testCluster) wantDrain(host, tag string, wantSafe bool, texts ...string) {
	c.t.Helper()
	body := c.mustDo(host, "GET", "/admin/cluster/drain?nodeTag="+tag, "")
	var progress membership.DrainProgress
	must(c.t, json.Unmarshal([]byte(body), &progress))
	if progress.SafeToStop != wantSafe || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(body, text) }) {
		c.t.Errorf("got %s, want SafeToStop %t and %q", body, wantSafe, texts)
	}
}

// wantMembers checks the members of the named database. want is their tags in order of preference,
// such as "BCA".
func (c *testCluster) wantMembers(name, want string) {
	c.t.Helper()
	if got := strings.Join(c.members(name), ""); got != want {
		c.t.Errorf("the members of %s are %s, want %s", name, got, want)
	}
}

// Draining prepares a node for being stopped. The node gives up the leadership, and moves to the
// end of each group's members, so that clients prefer other nodes. It is not safe to stop while
// clients still write to it, or while the other nodes would be left without a majority.
//
// The drain status also lists the node's databases. The state "OnlyHere" means that a database has
// no member on another node.
func TestDrain_MovesLeaderAndClientsAndWaitsForWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["A"]}}`)
		c.mustDo("a", "POST", "/databases/shop/admin/expiration/config", `{"Disabled":false}`)
		c.healAndSettle()
		c.mustDo("b", "POST", "/admin/cluster/drain?nodeTag=A", "")
		c.healAndSettle()
		c.wantResponse("a", "GET /admin/cluster/log", "", http.StatusOK, `"Role":"Follower"`)
		c.wantMembers("shop", "BCA")
		c.wantDrain("b", "A", true, `{"Name":"shop","State":"Replicated"}`, `{"Name":"solo","State":"OnlyHere"}`)

		// This request makes A win an election. Because A is draining, it must hand the leadership
		// on.
		c.mustDo("a", "POST", "/admin/cluster/timeout", "")
		c.healAndSettle()
		c.wantResponse("a", "GET /admin/cluster/log", "", http.StatusOK, `"Role":"Follower"`)

		c.mustDo("a", "PUT", "/databases/shop/docs?id=late", `{}`)
		synctest.Wait()
		c.wantDrain("c", "A", false, "clients still write")
		c.healAndSettle()
		c.network.Cut("c")
		c.mustDo("a", "PUT", "/databases/shop/docs?id=later", `{}`)
		c.wantDrain("a", "A", false)
		<-time.After(10 * time.Second)
		c.wantDrain("a", "A", false, "lose its majority; unreachable or draining: C")
		c.healAndSettle()
		<-time.After(time.Minute) // wait until C is no longer marked as away
		c.wantDrain("c", "A", true)

		c.mustDo("a", "POST", "/admin/cluster/drain?nodeTag=B", "")
		c.wantResponse("a", "POST /admin/cluster/drain?nodeTag=C", "", http.StatusConflict, "no other node is in service")
		c.wantResponse("a", "DELETE /admin/cluster/drain?nodeTag=A", "", http.StatusOK, `"Draining":false`)
		c.wantResponse("a", "POST /admin/cluster/drain?nodeTag=Z", "", http.StatusBadRequest, "has no node")
	})
}

// With moveReplicas, draining also moves the node's replicas to other nodes. The disabled database
// "two" cannot move, so the node is not safe to stop until that database is enabled.
func TestDrain_MovesReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["A"]}}`)
		c.mustDo("a", "PUT", "/admin/databases?name=two", `{"DatabaseName":"two","Topology":{"Members":["A","B"]}}`)
		c.mustDo("a", "PUT", "/databases/solo/docs?id=kept", `{}`)
		c.mustDo("a", "POST", "/admin/databases/disable", `{"DatabaseNames":["two"]}`)
		c.wantResponse("a", "POST /admin/cluster/drain?nodeTag=A&moveReplicas=true", "", http.StatusOK, `"SafeToStop":false`)
		c.healAndSettle()
		c.wantDrain("b", "A", false, "until you enable it")
		c.mustDo("a", "POST", "/admin/databases/enable", `{"DatabaseNames":["two"]}`)
		c.healAndSettle()
		c.wantDrain("b", "A", true, `"Databases":[]`)
		c.wantMembers("shop", "BC")
		c.wantMembers("two", "BC")
		c.wantMembers("solo", "C")
		c.mustDo("c", "GET", "/databases/solo/docs?id=kept", "")
	})
}

// rebuild stops a node, and starts an empty one at its address. The returned function asks the
// cluster to add the new node, as --join does.
func (c *testCluster) rebuild(host string) (join func() error) {
	n := c.nodes[host]
	n.stop()
	n.disk = memfs.New(memfs.WithoutCrashTracking())
	n.faultyFS = errorfs.New(n.disk)
	c.start(host)
	return func() error {
		_, err := c.nodes["b"].Membership().ChangeMembers(c.t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: host, URL: "http://" + host}})
		return err
	}
}

// "node replace" lets an empty node take the tag and the replicas of a lost one. It is refused
// while the node is running, and may be requested twice. Each step of write() adds a document and
// stores the previous number of documents as the balance of accounts/1, so the final checks find
// both lost inserts and a lost update.
func TestReplace_RestoresReplicasOfRebuiltNodeRepeatedly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.wantResponse("b", "POST /admin/cluster/replace?nodeTag=A", "", http.StatusConflict, "it is running")
		c.mustDo("a", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["A"]}}`)
		documentCount, wantRemoved := 1, `"RemovedDatabases":["solo"]`
		write := func(host string, n int) {
			for range n {
				c.mustDo(host, "PUT", "/databases/shop/docs?id=users/", `{}`)
				c.mustDo(host, "PUT", "/databases/shop/docs?id=accounts/1", fmt.Sprintf(`{"Balance":%d,"@metadata":{"@collection":"Accounts"}}`, documentCount))
				documentCount++
			}
		}
		// Each round replaces A with an empty node under the same tag. The first round loses
		// "solo", which only A had. The first and third rounds then write to B until A is a member
		// again. The second round does not wait for that, so the third replaces a node that has not
		// received any data.
		for _, waitsUntilMember := range []bool{true, false, true} {
			if slices.Contains(c.members("shop"), "A") {
				write("a", 8)
				<-time.After(time.Second)
			}
			join := c.rebuild("a")
			<-time.After(5 * time.Second)
			if err := join(); err == nil || !strings.Contains(err.Error(), "rookery node replace URL A") {
				t.Fatalf("joining an empty node at the URL of A returned %v, want advice to use node replace", err)
			}
			c.wantResponse("c", "POST /admin/cluster/replace?nodeTag=A", "", http.StatusOK, wantRemoved)
			c.wantResponse("c", "POST /admin/cluster/replace?nodeTag=A", "", http.StatusOK, `"NodeTag":"A"`)
			must(t, join())
			for wantRemoved = `"RemovedDatabases":[]`; waitsUntilMember && !slices.Contains(c.members("shop"), "A") && documentCount < 100; <-time.After(500 * time.Millisecond) {
				write("b", 1)
			}
		}
		write("a", 8)
		c.wantEverywhere("/collections/stats", fmt.Sprintf(`"CountOfDocuments":%d`, documentCount))
		c.wantEverywhere("/docs?id=accounts/1", fmt.Sprintf(`"Balance":%d`, documentCount-1))
		if got := c.nodes["a"].Cluster().State(); got.VoterCount() != 3 || len(got.Nodes) != 3 || len(c.members("shop")) != 3 {
			t.Errorf("the nodes are %+v, and the members %v; want 3 voters and 3 members", got.Nodes, c.members("shop"))
		}
	})
}

// members returns the tags of the members of the named database, as node B knows them.
func (c *testCluster) members(name string) []string {
	d, _ := c.nodes["b"].Cluster().State().Database(name)
	return d.Topology.Members
}
