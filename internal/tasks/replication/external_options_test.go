package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

func TestExchange_Delays(t *testing.T) {
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1), w.add(1)
		a, l := x.replicas[0], w.replicate(x, y)
		l.clientSession.Delay = time.Minute
		l.connect(0, 0)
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
		l.connect(0, 0) // the time that a counter has already waited still counts after a reconnect
		advanceTime(30 * time.Second)
		w.wantSame("", true, x, y)

		a.do(t, increment("docs/2"))
		a.do(t, &database.Delete{ID: "docs/1"})
		advanceTime(59 * time.Second)
		y.wantIDs("docs/1", "docs/2")
		x.stop(a) // after a restart, the counter change is assumed to be as old as the delete that follows it
		x.start(a)
		l.connect(0, 0)
		advanceTime(2 * time.Second)
		y.wantIDs("docs/2")

		a.put(t, "docs/3", `{}`)
		l.clientSession.Delay = 0
		l.connect(0, 0)
		advanceTime(time.Millisecond)
		w.wantSame("", true, x, y)
	})
}

func TestExchange_Filters(t *testing.T) {
	withWorld(t, func(w *world) {
		t, hub, sink := w.t, w.add(1, keepingRevisions), w.add(1)
		for _, id := range []string{"Orders/1", "orders/2", "ordersX", "users/1", "users/10"} {
			hub.replicas[0].putWithExtensions(t, id)
		}
		hub.replicas[0].put(t, "secret", `{}`)
		hub.replicas[0].do(t, &database.Delete{ID: "secret"})
		sink.replicas[0].put(t, "local/1", `{}`)
		l := w.sink(sink, hub, "ORDERS/*", "users/1", "other")
		l.clientSession.Receive = flow(t, "orders/1", "users/*")
		l.connect(0, 0)
		settle()
		sink.wantIDs("local/1", "orders/1", "users/1")
		if text := sink.replicas[0].dump(t); strings.Contains(text, "secret") || strings.Contains(text, "orders/2") || hub.replicas[0].count(t, "local") > 0 {
			t.Errorf("a document outside the allowed paths was replicated; the sink has:\n%s", text)
		}
		_, before := l.rows()
		l.clientSession.Receive = flow(t)
		l.connect(0, 0)
		settle()
		w.wantSame("orders/", true, hub, sink)
		l.wantRows(0, before/2*3)
	})
}

func TestExchange_PreventsDeletions(t *testing.T) {
	withWorld(t, func(w *world) {
		t, hub, sink := w.t, w.add(1), w.add(1)
		l := w.sink(sink, hub)
		l.serverSession.Receive.PreventDeletions = true
		l.connect(0, 0)
		sink.replicas[0].putWithExtensions(t, "docs/1")
		sink.replicas[0].put(t, "docs/2", `{"@metadata":{"@expires":"2050-01-01T00:00:00.0000000Z","@refresh":"2050-01-01T00:00:00.0000000Z"}}`)
		settle()
		sink.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		settle()
		sink.wantIDs("docs/2")
		wantLine(t, hub.replicas[0].dumpLines(t, "docs/1", false), "photo", "counter likes 1", "series pulse")
		if _, body := hub.replicas[0].document(t, "docs/2"); body == "" || strings.Contains(body, "2050") {
			t.Errorf("docs/2 on the hub = %q, want it without @expires and @refresh", body)
		}
		if _, body := sink.replicas[0].document(t, "docs/2"); !strings.Contains(body, "@expires") {
			t.Errorf("docs/2 on the sink = %q, want it to keep @expires", body)
		}
		must(t, dial(t, hub, l.serverSession).send(document(t, "docs/1", "FRGN:1000-"+replicaID(sink.base), "")))
		hub.wantIDs("docs/1", "docs/2")
	})
}
