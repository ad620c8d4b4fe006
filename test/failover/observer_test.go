package failover_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// shortTimeouts makes the observer act within seconds. The last setting shortens the time until a
// replica is replaced, so a test that wants no replacement uses only the first three.
var shortTimeouts = []string{
	"--Cluster.StatsStabilizationTimeInSec=1", "--Cluster.TimeBeforeRotatingPreferredNodeInSec=1",
	"--Cluster.TimeBeforeMovingToRehabInSec=2", "--Cluster.TimeBeforeAddingReplicaInSec=4",
}

// runObserverTest runs a test on three nodes. B and C have the database "shop", with an index and
// the document accounts/1. Dynamic node distribution is enabled, which allows the observer to
// replace a replica with one on A.
func runObserverTest(t *testing.T, settings []string, test func(c *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{t: t, handlers: map[string]http.Handler{}, nodes: map[string]*testNode{}, faults: map[string]fault{}, settings: settings}
		first := c.start("a")
		for _, host := range hosts[1:] {
			c.start(host)
			_, err := first.Membership().ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: host}})
			must(t, err)
		}
		<-time.After(2 * time.Second)
		c.mustDo("b", "PUT", "/admin/databases?name=shop", `{"Topology":{"Members":["B","C"]}}`)
		c.mustDo("b", "POST", "/admin/databases/dynamic-node-distribution?name=shop&enable=true", "")
		c.mustDo("b", "PUT", "/databases/shop/indexes", `{"Indexes":[{"Name":"I","Maps":["from a in docs.Accounts select new { a.Balance }"]}]}`)
		c.putAccount("b", "accounts/1")
		<-time.After(time.Second)
		test(c)
	})
}

func (c *testCluster) putAccount(host, id string) {
	c.t.Helper()
	c.mustDo(host, "PUT", "/databases/shop/docs?id="+id, `{"Balance":0,"@metadata":{"@collection":"Accounts"}}`)
}

// stopWithUnreplicatedWrite isolates a node, gives it one unreplicated write, and stops it.
func (c *testCluster) stopWithUnreplicatedWrite(host string) {
	c.t.Helper()
	c.network.Cut(host)
	c.putAccount(host, "only/"+host)
	c.setFault(host, faultDown)
	c.nodes[host].stop()
}

func (c *testCluster) restartAndHeal(host string) {
	c.network.Heal(host)
	c.start(host)
	c.setFault(host, healthy)
}

// formatGroup formats the database group as node A sees it: the members in order of preference,
// followed by promotables (+), rehabs (~) and leaving replicas (-), which are out of the group but
// not deleted yet. For example, "C +A ~B" has the member C, the promotable A and the rehab B.
func (c *testCluster) formatGroup() string {
	d, _ := c.nodes["a"].Cluster().State().Database("shop")
	text := strings.Join(d.Topology.Members, "")
	for _, tag := range d.Topology.Promotables {
		text += " +" + tag
	}
	for _, tag := range d.Topology.Rehabs {
		text += " ~" + tag
	}
	for _, l := range d.Topology.Leaving {
		text += " -" + l.Tag
	}
	return text
}

func (c *testCluster) awaitGroup(want string) {
	c.t.Helper()
	for timeout := time.After(time.Minute); ; {
		_, changed := c.nodes["a"].Cluster().Changed()
		if c.formatGroup() == want {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			c.t.Fatalf("the group is %q, want %q:\n%s\n%s", c.formatGroup(), want, c.decisions("a"), c.mustDo("a", "GET", "/admin/cluster/maintenance-stats", ""))
		}
	}
}

func (c *testCluster) wantGroupAfter(d time.Duration, want string) {
	c.t.Helper()
	if <-time.After(d); c.formatGroup() != want {
		c.t.Fatalf("the group is %q, want %q: %s", c.formatGroup(), want, c.decisions("a"))
	}
}

// decisions returns the observer's decisions about the database "shop" as host reports them, oldest
// first. Each is an action and the tag of a node, such as "Rehab B".
func (c *testCluster) decisions(host string) string {
	var response struct {
		ObserverLog []struct{ Action, Node string }
	}
	must(c.t, json.Unmarshal([]byte(c.mustDo(host, "GET", "/admin/cluster/observer/decisions?database=shop", "")), &response))
	var list []string
	for _, d := range slices.Backward(response.ObserverLog) {
		list = append(list, d.Action+" "+d.Node)
	}
	return strings.Join(list, ", ")
}

func (c *testCluster) wantContains(host, path string, parts ...string) {
	c.t.Helper()
	got := c.mustDo(host, "GET", path, "")
	for _, part := range parts {
		if !strings.Contains(got, part) {
			c.t.Errorf("%s on %s lacks %s: %s", path, host, part, got)
		}
	}
}

func (c *testCluster) hasDatabaseFiles(host string) bool {
	_, err := c.nodes[host].disk.Stat("data/Databases/shop")
	return err == nil
}

// startWriter starts a client that creates five accounts per second. stop stops it, and returns the
// total number of accounts, including accounts/1, which existed before.
func (c *testCluster) startWriter() (stop func() int) {
	store, err := client.Open(c.t.Context(), client.Config{URLs: []string{"http://a"}, Database: "shop", HTTPClient: &http.Client{Transport: c}})
	must(c.t, err)
	quit, count := make(chan struct{}), make(chan int, 1)
	go func() {
		for n := 1; ; n++ {
			select {
			case <-quit:
				count <- n
				return
			case <-c.t.Context().Done():
				return
			case <-time.After(200 * time.Millisecond):
			}
			s := store.Session()
			if err := errors.Join(s.Store(c.t.Context(), &account{}, fmt.Sprint("accounts/", n+1)), s.SaveChanges(c.t.Context())); err != nil {
				c.t.Errorf("a client's save failed: %v", err)
			}
		}
	}()
	c.t.Cleanup(func() { must(c.t, store.Close(c.t.Context())) })
	return func() int { close(quit); return <-count }
}

// A node is lost and replaced while a client writes. The observer rotates B, which moves it to the
// end of the members, and then moves it to rehab, adds A as its replacement, promotes A and removes
// B. When B returns, it hands over its unreplicated document "only/b", which the replicas then have
// in addition to the accounts, and deletes its replica.
func TestObserver_ReplacesALostNode(t *testing.T) {
	runObserverTest(t, shortTimeouts, func(c *testCluster) {
		// These writes raise B's etag above any that B's next replica, at the end of the test, will
		// reach.
		for range 200 {
			c.putAccount("b", "accounts/1")
		}
		stop := c.startWriter()
		<-time.After(500 * time.Millisecond)
		c.stopWithUnreplicatedWrite("b")
		c.awaitGroup("CB")
		c.awaitGroup("C ~B")
		c.wantContains("a", "/topology?name=shop", `"ClusterTag":"C","ServerRole":"Member"},{`, `"ClusterTag":"B","ServerRole":"Rehab"`)
		c.wantContains("a", "/admin/databases?name=shop", `"Rehabs":["B"]`,
			`"DemotionReasons":{"B":"it has not responded for `, `"DynamicNodesDistribution":true`)
		c.awaitGroup("C +A ~B")
		c.wantContains("a", "/admin/cluster/status", `{"Node":"A","Role":"Promotable","Mentor":"C","Replaces":"B"`)
		c.awaitGroup("CA -B")
		c.restartAndHeal("b")
		c.awaitGroup("CA")
		accountCount := stop()
		<-time.After(3 * time.Second)
		for _, host := range []string{"a", "c"} {
			c.wantContains(host, "/databases/shop/stats", fmt.Sprintf(`"CountOfDocuments":%d,`, accountCount+1))
			c.wantContains(host, "/databases/shop/docs?id=only/b")
		}
		for _, host := range hosts {
			if got, want := c.decisions(host), "Rotate B, Rehab B, Replace A, Promote A, Remove B"; got != want {
				c.t.Errorf("node %s shows %q, want %q", host, got, want)
			}
		}
		if c.hasDatabaseFiles("b") || !c.hasDatabaseFiles("a") {
			c.t.Error("the files have not moved from B to A")
		}

		// B gets a replica again. Its first writes reuse etags that the other nodes have seen from
		// its previous replica.
		c.stopWithUnreplicatedWrite("c")
		c.awaitGroup("AB -C")
		c.putAccount("b", "new/b")
		<-time.After(time.Second)
		c.wantContains("a", "/databases/shop/docs?id=new/b")
	})
}

// startReplacementRace stops B, and returns once its replacement A has all documents, but cannot be
// promoted because its query index I is stale: indexing is stopped on A. Whichever of the two nodes
// catches up first then stays in the group.
func (c *testCluster) startReplacementRace() {
	c.t.Helper()
	c.stopWithUnreplicatedWrite("b")
	c.awaitGroup("C +A ~B")
	c.mustDo("a", "POST", "/admin/cluster/observer/suspend?value=true", "")
	c.mustDo("a", "POST", "/databases/shop/admin/indexes/stop", "")
	c.putAccount("c", "accounts/2")
	<-time.After(7 * time.Second)
	c.mustDo("a", "POST", "/admin/cluster/observer/suspend?value=false", "")
	c.wantGroupAfter(2*time.Second, "C +A ~B")
	c.wantContains("a", "/databases/shop/docs?id=accounts/2")
	c.wantContains("c", "/admin/cluster/maintenance-stats", `"Role":"Promotable","Status":"IndexNotUpToDate"`, `"B":{"Status":"Away"`)
}

func TestObserver_DropsReplacementIfLostNodeCatchesUpFirst(t *testing.T) {
	runObserverTest(t, shortTimeouts, func(c *testCluster) {
		c.startReplacementRace()
		c.restartAndHeal("b")
		c.awaitGroup("CB")
		c.wantContains("b", "/databases/shop/docs?id=accounts/2")
		c.wantContains("c", "/databases/shop/docs?id=only/b")
		if c.hasDatabaseFiles("a") {
			c.t.Error("the replacement has kept its files")
		}
	})
}

// B returns, but its indexing is stopped, so A catches up first. A then has four documents: three
// accounts, and B's unreplicated "only/b". With HardDeleteOnReplacement=false, B moves its files to
// the directory Former instead of deleting them.
func TestObserver_DropsReturningNodeIfReplacementCatchesUpFirst(t *testing.T) {
	runObserverTest(t, append(slices.Clip(shortTimeouts), "--Cluster.HardDeleteOnReplacement=false"), func(c *testCluster) {
		c.startReplacementRace()
		c.restartAndHeal("b")
		c.mustDo("b", "POST", "/databases/shop/admin/indexes/stop", "")
		c.putAccount("c", "accounts/3")
		c.mustDo("a", "POST", "/databases/shop/admin/indexes/start", "")
		c.awaitGroup("CA")
		c.wantContains("a", "/databases/shop/queries?query=from+index+I", `"IsStale":false`, `"TotalResults":4,`)
		if _, err := c.nodes["b"].disk.Stat("data/Former"); err != nil || c.hasDatabaseFiles("b") {
			c.t.Errorf("the files of B were not moved to data/Former: %v", err)
		}
	})
}

// The observer never deletes files that could not be read.
func TestObserver_KeepsFilesOfUnreadableReplica(t *testing.T) {
	runObserverTest(t, append(slices.Clip(shortTimeouts), "--Integrity.Heal=false"), func(c *testCluster) {
		c.stopWithUnreplicatedWrite("b")
		for _, name := range []string{"header.one", "header.two"} {
			must(c.t, c.nodes["b"].disk.Remove("data/Databases/shop/"+name))
		}
		c.restartAndHeal("b")
		c.awaitGroup("C ~B")
		c.wantContains("a", "/admin/cluster/observer/decisions", "it has accepted no writes for ")
		c.awaitGroup("CA")
		if _, err := c.nodes["b"].disk.Stat("data/Former"); err != nil {
			c.t.Errorf("the files of B were not moved to data/Former: %v", err)
		}
	})
}

// A replica that is removed from its group while its node's disk is full is deleted once there is
// space again, without a restart.
func TestObserver_DeletesLeavingReplicaAfterFullDisk(t *testing.T) {
	runObserverTest(t, nil, func(c *testCluster) {
		faultyFS := c.nodes["a"].faultyFS
		faultyFS.Fail(func(op errorfs.Op) error {
			if op.HasKind(errorfs.MutatingKinds()...) && strings.Contains(op.Name, "shop/data") {
				return vfs.ErrNoSpace
			}
			return nil
		})
		c.mustDo("a", "PUT", "/admin/databases/node?name=shop&node=A", "")
		<-time.After(time.Second)
		_, err := c.nodes["b"].Propose(c.t.Context(), "", state.DeleteDatabases{Names: []string{"shop"}, FromNodes: []string{"A"}, HardDelete: true})
		must(c.t, err)
		<-time.After(5 * time.Second)
		c.awaitGroup("BC -A")
		faultyFS.Fail(func(errorfs.Op) error { return nil })
		c.awaitGroup("BC")
	})
}

// A replica is promoted even though, under constant writes, it is never completely up to date. The
// test writes every 20 ms, adds the replica after 120 writes, and allows 300 more (6 s) for the
// promotion.
func TestObserver_PromotesUnderLoad(t *testing.T) {
	runObserverTest(t, nil, func(c *testCluster) {
		for i := 0; c.formatGroup() != "BCA"; i++ {
			switch i {
			case 120:
				c.mustDo("a", "PUT", "/admin/databases/node?name=shop&node=A&mentor=C", "")
				c.wantContains("a", "/admin/databases?name=shop", `"PredefinedMentors":{"A":"C"}`)
			case 420:
				c.t.Fatalf("the group is still %q, want A promoted", c.formatGroup())
			}
			c.putAccount(hosts[1+i%2], fmt.Sprint("load/", i))
			<-time.After(20 * time.Millisecond)
		}
	})
}

// The size of a majority does not shrink when members move to rehab. With B in rehab, C is the only
// member, but a write that waits for a majority still needs B's confirmation.
func TestObserver_RehabsCountForAMajority(t *testing.T) {
	runObserverTest(t, shortTimeouts[:3], func(c *testCluster) {
		c.stopWithUnreplicatedWrite("b")
		c.awaitGroup("C ~B")
		<-time.After(time.Second) // wait until C has applied the change too
		w := httptest.NewRecorder()
		c.handler("c").ServeHTTP(w, httptest.NewRequestWithContext(c.t.Context(), "POST",
			"http://c/databases/shop/bulk_docs?numberOfReplicasToWaitFor=majority&waitForReplicasTimeout=00:00:01",
			strings.NewReader(`{"Commands":[{"Type":"PUT","Id":"a","Document":{}}]}`)))
		if !strings.Contains(w.Body.String(), "0 confirmed it") {
			c.t.Errorf("a majority write on one of two replicas returned %d %s, want a timeout", w.Code, w.Body)
		}
	})
}

// With the default timeouts, longer and longer outages of B lead to no change, rotation (B moves to
// the end of the members), rehab and replacement. Each case gives the length of the outage, and the
// group during and after it.
func TestObserver_EscalatesWithLengthOfOutage(t *testing.T) {
	if testing.Short() {
		t.Skip("twenty virtual minutes take some seconds")
	}
	runObserverTest(t, nil, func(c *testCluster) {
		checkOutage := func(d time.Duration, during, after string) {
			c.t.Helper()
			c.mustDo("a", "POST", "/admin/databases/reorder?name=shop", `{"MembersOrder":["B","C"]}`)
			c.network.Cut("b")
			c.wantGroupAfter(d, during)
			c.wantContains("a", "/admin/cluster/maintenance-stats", `"B":{"Status":"Away"`)
			c.network.Heal("b")
			c.wantGroupAfter(15*time.Second, after)
			c.wantContains("a", "/admin/cluster/maintenance-stats", `"B":{"Status":"Ok"`)
		}
		checkOutage(4*time.Second, "BC", "BC")
		checkOutage(20*time.Second, "CB", "CB")
		checkOutage(90*time.Second, "C ~B", "CB")
		checkOutage(20*time.Minute, "CA -B", "CA")
	})
}

// The document also has an ordinary write, so its versions are relayed with a delay, and the new
// replica never has all changes of its mentor at once.
func TestObserver_PromotesDuringContinuousClusterWideWrites(t *testing.T) {
	runObserverTest(t, nil, func(c *testCluster) {
		c.mustDo("a", "PUT", "/admin/databases?name=solo", `{"DatabaseName":"solo","Topology":{"Members":["A"]}}`)
		c.mustDo("a", "PUT", "/databases/solo/docs?id=busy", `{}`)
		writeFor := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); <-time.After(100 * time.Millisecond) {
				c.mustDo("a", "POST", "/databases/solo/bulk_docs?disableAtomicDocumentWrites=true",
					`{"TransactionMode":"ClusterWide","Commands":[{"Id":"busy","Type":"PUT","Document":{}}]}`)
			}
		}
		writeFor(3 * time.Second)
		// Keep the new replica from being promoted at once, while both replicas apply transactions.
		c.network.CutLink("b", "a")
		c.mustDo("a", "PUT", "/admin/databases/node?name=solo&node=B", "")
		writeFor(time.Second)
		c.network.HealAll()
		writeFor(15 * time.Second)
		c.wantMembers("solo", "AB")
	})
}
