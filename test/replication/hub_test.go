package replication_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// grantAndConnect gives a sink access to the hub "stores", and connects it. "hub grant" writes the
// credentials to a file named after accessName, with the extension .sink, which "sink add" reads.
// grantFlags may limit the access to certain document IDs.
func grantAndConnect(hub, sink *server, accessName string, grantFlags ...string) {
	hub.t.Helper()
	hub.run(append([]string{"replication", "hub", "grant", hub.shopURL, "stores", accessName}, grantFlags...)...)
	sink.run("replication", "sink", "add", sink.shopURL, hub.path(accessName+".sink"))
}

func TestFilters_GiveEachSinkItsOwnDocuments(t *testing.T) {
	t.Parallel()
	hub, sink1, sink2 := startSecured(t), startPlain(t), startPlain(t)
	hub.run("replication", "hub", "create", hub.shopURL, "stores", "--mode=both", "--filter")
	hub.put("hub", "salaries/1", "products/1", "orders/2-0")
	hub.run("document", "counter", "increment", hub.shopURL, "products/1", "Likes")
	sink1.put("one", "products/9", "orders/2-1", "orders/1-1")
	grantAndConnect(hub, sink1, "one", "--hub-to-sink=products/*", "--sink-to-hub=orders/1-*")
	grantAndConnect(hub, sink2, "two", "--hub-to-sink=Products/*", "--hub-to-sink=orders/2-*")
	hub.awaitValue("one", "orders/1-1")
	hub.wantAbsent("products/9", "orders/2-1")
	hub.put("hub", "products/2")
	sink1.awaitValue("hub", "products/1", "products/2")
	sink2.awaitValue("hub", "products/1", "products/2", "orders/2-0")
	sink1.wantAbsent("salaries/1", "orders/2-0")
	sink2.wantAbsent("salaries/1", "orders/1-1")
	if out := sink1.run("document", "counter", "list", sink1.shopURL, "products/1"); !strings.Contains(out, "Likes") {
		t.Errorf("the sink's counters are %s, want Likes to be replicated with its document", out)
	}
	if out := hub.run("replication", "hub", "sinks", hub.shopURL, "stores", "-o", "ndjson"); strings.Count(out, "\n") != 2 ||
		!strings.Contains(out, `"AccessName":"two"`) {
		t.Errorf("hub sinks printed %s, want the sinks one and two", out)
	}
}

// With a hub and a sink, the receiver of the hub's data opens the connection. ADR 0102 lists five
// objections to that design, and each of the five TestHubAndSink tests covers one of them.
//
// The first objection is that the source no longer controls sending. This test shows that the hub
// can pause, delay and end the replication.

func TestHubAndSink_HubStaysInControl(t *testing.T) {
	t.Parallel()
	hub, sink := startPlain(t), startPlain(t)
	sink.run("replication", "sink", "add", sink.shopURL, hub.shopURL, "--hub=stores")
	sink.awaitStatus("has no hub")
	hub.run("replication", "hub", "create", hub.shopURL, "stores")
	hub.put("1", "x")
	sink.awaitValue("1", "x")

	hub.run("task", "pause", hub.shopURL, "stores")
	hub.put("1", "paused")
	hub.run("document", "delete", hub.shopURL, "x")
	sink.awaitStatus("is disabled")
	sink.wantAbsent("paused")
	hub.run("task", "resume", hub.shopURL, "stores")
	sink.awaitValue("1", "paused")
	sink.awaitValue("", "x")

	hub.run("replication", "hub", "create", hub.shopURL, "stores", "--delay=1d", "--replace")
	hub.put("1", "delayed")
	hub.awaitStatus("Sinks connected to node A: 1", `"Items":1`)
	hub.run("replication", "delete", hub.shopURL, "stores")
	sink.awaitStatus("has no hub")
	sink.wantAbsent("delayed")
}

// A sink's credentials are valid only for their own hub, and only until they are revoked. They do
// not allow ordinary requests. With --prevent-deletes, the sink's deletes do not reach the hub.
func TestHubAndSink_SinkGetsNoOtherAccess(t *testing.T) {
	t.Parallel()
	hub, sink := startSecured(t), startPlain(t)
	hub.run("replication", "hub", "create", hub.shopURL, "stores", "--mode=both", "--filter", "--prevent-deletes")
	hub.run("replication", "hub", "create", hub.shopURL, "everything")
	grantAndConnect(hub, sink, "one", "--hub-to-sink=products/*", "--sink-to-hub=orders/*")
	sink.put("1", "orders/1")
	hub.awaitValue("1", "orders/1")
	sink.run("document", "delete", sink.shopURL, "orders/1")
	sink.put("1", "orders/2")
	hub.awaitValue("1", "orders/2", "orders/1")

	sink.run("replication", "sink", "add", sink.shopURL, hub.path("one.sink"), "--hub=everything")
	sink.awaitStatus(`hub \"everything\" refuses these credentials`)
	if _, err := hub.tryRun("", "document", "get", hub.shopURL, "orders/1", "--cert="+extractCertificate(t, hub.path("one.sink"))); err == nil || !strings.Contains(err.Error(), "is not registered") {
		t.Errorf("a read with the sink's certificate = %v, want an error that it is not registered", err)
	}

	hub.run("replication", "hub", "revoke", hub.shopURL, "stores", "one")
	hub.put("1", "products/1")
	sink.put("1", "orders/3")
	sink.awaitStatus(`hub \"stores\" refuses these credentials`)
	sink.wantAbsent("products/1")
	hub.wantAbsent("orders/3")
}

// The hub and the sink each limit the directions and the document IDs, and only what both allow is
// replicated.
func TestHubAndSink_SettingsOfBothSidesIntersect(t *testing.T) {
	t.Parallel()
	hub, sink := startSecured(t), startPlain(t)
	hub.run("replication", "hub", "create", hub.shopURL, "stores", "--mode=both", "--filter")
	hub.put("1", "a/1", "c/1", "b/1")
	hub.run("replication", "hub", "grant", hub.shopURL, "stores", "one", "--hub-to-sink=a/*", "--hub-to-sink=b/*")
	sink.run("replication", "sink", "add", sink.shopURL, hub.path("one.sink"), "--mode=sink-to-hub")
	sink.awaitStatus("the sink has the mode SinkToHub, and its access allows HubToSink")
	sink.run("replication", "sink", "add", sink.shopURL, hub.path("one.sink"), "--mode=both", "--hub-to-sink=b/*", "--hub-to-sink=c/*", "--replace")
	sink.awaitStatus("The hub allows only HubToSink")
	sink.awaitValue("1", "b/1")
	sink.wantAbsent("a/1", "c/1")

	// The wider grant takes effect without any change on the sink's side.
	hub.run("replication", "hub", "grant", hub.shopURL, "stores", "one", "--hub-to-sink=*")
	sink.awaitValue("1", "c/1")
	sink.wantAbsent("a/1")
}

// testCluster is a cluster of three nodes.
type testCluster struct {
	*nodes.Cluster
	t *testing.T
}

// startHubAndSink starts two clusters. The sink is configured only with the address of the hub's
// node A.
func startHubAndSink(t *testing.T) (hub, sink testCluster) {
	t.Helper()
	options := nodes.Options{Binary: binary(t), Settings: loopbackOnlyArgs}
	hub, sink = testCluster{nodes.Start(t, options), t}, testCluster{nodes.Start(t, options), t}
	hub.mustRequest(0, "PUT admin/tasks/pull-replication/hub", nodes.Object{"Name": "stores", "Mode": "HubToSink,SinkToHub"})
	sink.addSink("sink", 0, hub.PublicURLs()[0])
	return hub, sink
}

// mustRequest sends a request to a node, and retries until it succeeds.
func (c testCluster) mustRequest(node int, request string, body any) {
	c.t.Helper()
	c.WaitUntil(request, func() error { return c.Do(c.t.Context(), node, request, body, nil) })
}

// addSink creates a sink task for the hub "stores" at hubURL, which replicates in both directions.
// preferredNode is the node that should own the task. The API calls it MentorNode, which is
// unrelated to the mentor of a new replica.
func (c testCluster) addSink(name string, preferredNode int, hubURL string) {
	c.t.Helper()
	c.mustRequest(0, "PUT admin/connection-strings", nodes.Object{"Name": name, "Type": "Raven", "Database": nodes.Database, "TopologyDiscoveryUrls": []string{hubURL}})
	c.mustRequest(0, "POST admin/tasks/sink-pull-replication?raft-request-id="+name, nodes.Object{"PullReplicationAsSink": nodes.Object{
		"Name": name, "ConnectionStringName": name, "HubName": "stores", "Mode": "HubToSink,SinkToHub", "MentorNode": nodes.Tag(preferredNode),
	}})
}

func (c testCluster) awaitValue(node int, id string, value int) {
	c.t.Helper()
	c.WaitUntil(id+" arrives at node "+nodes.Tag(node), func() error {
		docs, err := c.Load(c.t.Context(), node, id)
		if err == nil && docs[0].Value != value {
			err = fmt.Errorf("Value = %d, want %d", docs[0].Value, value)
		}
		return err
	})
}

// awaitConnected waits until a node reports that a sink task is connected to the hub's node at url.
func (c testCluster) awaitConnected(node int, task, url string) {
	c.t.Helper()
	c.WaitUntil(task+" is connected to "+url, func() error {
		var info struct{ DestinationURL, Error string }
		err := c.Do(c.t.Context(), node, "GET task?type=PullReplicationAsSink&taskName="+task, nil, &info)
		if err == nil && info.DestinationURL != url {
			err = fmt.Errorf("the task reports %+v, want the awaited URL as its DestinationURL", info)
		}
		return err
	})
}

// Replication continues in both directions after the hub's node A is killed, and after the sink's
// node A, which owns the sink task, is killed too. At the end, the hub gets node C as its preferred
// node (MentorNode), and the sink must move its connection there.
func TestHubAndSink_BothEndsFailOver(t *testing.T) {
	hub, sink := startHubAndSink(t)
	exchange := func(round int) {
		t.Helper()
		hub.mustRequest(2, "PUT docs?id=down", nodes.Object{"Value": round})
		sink.mustRequest(2, "PUT docs?id=up", nodes.Object{"Value": round})
		sink.awaitValue(1, "down", round)
		hub.awaitValue(1, "up", round)
	}
	exchange(1)
	sink.awaitConnected(1, "sink", hub.PublicURLs()[0]) // the sink's cluster has now saved the hub's topology
	hub.Kill(0)
	exchange(2)
	// The sink task moves to another node. The hub's node A, the only one in the connection string,
	// is down, so the new owner depends on the saved topology.
	sink.Kill(0)
	exchange(3)

	hub.mustRequest(1, "PUT admin/tasks/pull-replication/hub", nodes.Object{"Name": "stores", "Mode": "HubToSink,SinkToHub", "MentorNode": "C"})
	sink.awaitConnected(1, "sink", hub.PublicURLs()[2])
	exchange(4)
}

// Two sink tasks are connected to the same hub at once, and one of them is moved from node to node.
// Meanwhile, all six nodes write a document of their own, and increment one shared counter. Every
// node must end up with all writes, and with each increment counted once.
func TestHubAndSink_SeveralConnectionsApplyEachChangeOnce(t *testing.T) {
	hub, sink := startHubAndSink(t)
	// The second task simulates a node that has lost the ownership of the task "sink", but keeps
	// running it.
	sink.addSink("second", 1, hub.PublicURLs()[1])
	sink.awaitConnected(2, "sink", hub.PublicURLs()[0])
	sink.awaitConnected(2, "second", hub.PublicURLs()[1])
	var response struct{ OngoingTasks []any }
	if must(t, hub.Do(t.Context(), 2, "GET tasks/pull-replication/hub?name=stores", nil, &response)); len(response.OngoingTasks) != 2 {
		t.Errorf("node C reports the sinks %v, want 2", response.OngoingTasks)
	}
	hub.mustRequest(0, "PUT docs?id=sum", nodes.Object{"Value": 1})
	for node := range nodes.Count {
		hub.awaitValue(node, "sum", 1)
		sink.awaitValue(node, "sum", 1)
	}
	const writes = 40
	increment := nodes.Object{
		"Documents": []nodes.Object{{"DocumentId": "sum", "Operations": []nodes.Object{{"Type": "Increment", "CounterName": "n", "Delta": 1}}}},
	}
	var writers sync.WaitGroup
	for side, cluster := range []testCluster{hub, sink} {
		for node := range nodes.Count {
			writers.Go(func() {
				for i := range writes {
					err1 := cluster.Do(t.Context(), node, fmt.Sprintf("PUT docs?id=of/%d-%d", side, node), nodes.Object{"Value": i + 1}, nil)
					if err2 := cluster.Do(t.Context(), node, "POST counters", increment, nil); err1 != nil || err2 != nil {
						t.Error(err1, err2)
					}
				}
			})
		}
	}
	for _, node := range []string{"C", "B", "A"} {
		sink.mustRequest(0, "POST admin/tasks/assign?name=sink&node="+node, nil)
	}
	writers.Wait()
	for _, cluster := range []testCluster{hub, sink} {
		for node := range nodes.Count {
			for writer := range 2 * nodes.Count {
				cluster.awaitValue(node, fmt.Sprintf("of/%d-%d", writer/nodes.Count, writer%nodes.Count), writes)
			}
			thirdparty.Await(t, "the counter has each increment once", func() error {
				var got struct{ Counters []struct{ TotalValue int } }
				err := cluster.Do(t.Context(), node, "GET counters?docId=sum&counter=n", nil, &got)
				if err == nil && got.Counters[0].TotalValue != 2*nodes.Count*writes {
					err = fmt.Errorf("counter = %d, want the number of increments", got.Counters[0].TotalValue)
				}
				return err
			})
		}
	}
}
