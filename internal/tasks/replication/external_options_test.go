package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

// With a delay of one minute, docs/1 arrives after 60 seconds. docs/2 was overwritten after 30
// seconds, so only its second version arrives, after 90 seconds.
func TestExchange_SendsChangesAfterDelay(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1), env.addGroup(1)
		a, task := x.replicas[0], env.addReplication(x, y)
		task.clientSession.Delay = time.Minute
		task.connect(0, 0)
		a.put(t, "docs/1", `{"n":1}`)
		a.put(t, "docs/2", `{"n":1}`)
		a.do(t, increment("docs/1"))
		advanceTime(30 * time.Second)
		a.put(t, "docs/2", `{"n":2}`)
		a.do(t, increment("docs/1"))
		advanceTime(29 * time.Second)
		y.wantIDs()
		advanceTime(2 * time.Second)
		y.wantIDs("docs/1")
		task.connect(0, 0) // the time that a counter has already waited still counts after a reconnect
		advanceTime(30 * time.Second)
		env.wantSame("", true, x, y)

		a.do(t, increment("docs/2"))
		a.do(t, &database.Delete{ID: "docs/1"})
		advanceTime(59 * time.Second)
		y.wantIDs("docs/1", "docs/2")
		x.stop(a) // after a restart, the counter change is assumed to be as old as the delete that follows it
		x.start(a)
		task.connect(0, 0)
		advanceTime(2 * time.Second)
		y.wantIDs("docs/2")

		a.put(t, "docs/3", `{}`)
		task.clientSession.Delay = 0
		task.connect(0, 0)
		advanceTime(time.Millisecond)
		env.wantSame("", true, x, y)
	})
}

// At first, both sides allow only orders/1 and users/1. When the sink widens its paths, orders/2 is
// added, and nothing is sent twice. All these documents take the same number of rows, so the total
// grows from two documents' worth to three.
func TestExchange_SendsOnlyAllowedPaths(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(1, keepRevisions), env.addGroup(1)
		for _, id := range []string{"Orders/1", "orders/2", "ordersX", "users/1", "users/10"} {
			hub.replicas[0].putWithExtensions(t, id)
		}
		hub.replicas[0].put(t, "secret", `{}`)
		hub.replicas[0].do(t, &database.Delete{ID: "secret"})
		sink.replicas[0].put(t, "local/1", `{}`)
		task := env.addSink(sink, hub, "ORDERS/*", "users/1", "other")
		task.clientSession.Receive = newFlow(t, "orders/1", "users/*")
		task.connect(0, 0)
		settle()
		sink.wantIDs("local/1", "orders/1", "users/1")
		if text := sink.replicas[0].dump(t); strings.Contains(text, "secret") || strings.Contains(text, "orders/2") || hub.replicas[0].countByPrefix(t, "local") > 0 {
			t.Errorf("a document outside the allowed paths was replicated; the sink has:\n%s", text)
		}
		_, receivedBefore := task.rows()
		task.clientSession.Receive = newFlow(t)
		task.connect(0, 0)
		settle()
		env.wantSame("orders/", true, hub, sink)
		task.wantRows(0, receivedBefore/2*3)
	})
}

// The hub sets PreventDeletions for the changes that it receives. A sink normally does not even
// send its deletes to such a hub. At the end, a mock peer sends a tombstone regardless, and the hub
// must ignore it.
func TestExchange_PreventsDeletions(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(1), env.addGroup(1)
		task := env.addSink(sink, hub)
		task.serverSession.Receive.PreventDeletions = true
		task.connect(0, 0)
		sink.replicas[0].putWithExtensions(t, "docs/1")
		sink.replicas[0].put(t, "docs/2", `{"@metadata":{"@expires":"2050-01-01T00:00:00.0000000Z","@refresh":"2050-01-01T00:00:00.0000000Z"}}`)
		settle()
		sink.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		settle()
		sink.wantIDs("docs/2")
		wantLinesContain(t, hub.replicas[0].dumpLines(t, "docs/1", false), "photo", "counter likes 1", "series pulse")
		if _, body := hub.replicas[0].document(t, "docs/2"); body == "" || strings.Contains(body, "2050") {
			t.Errorf("docs/2 on the hub = %q, want it without @expires and @refresh", body)
		}
		if _, body := sink.replicas[0].document(t, "docs/2"); !strings.Contains(body, "@expires") {
			t.Errorf("docs/2 on the sink = %q, want it to keep @expires", body)
		}
		must(t, dialMockPeer(t, hub, task.serverSession).send(newDocumentItem(t, "docs/1", "FRGN:1000-"+replicaID(sink.idBase), "")))
		hub.wantIDs("docs/1", "docs/2")
	})
}
