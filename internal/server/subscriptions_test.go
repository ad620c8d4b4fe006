package server_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// newSubscriptionChange returns a Change that defines a subscription to all documents of a
// collection. A test may set Change.Mentor to choose the node that owns the subscription.
func newSubscriptionChange(name, collection string) subscriptions.Change {
	return subscriptions.Change{Name: name, Define: func(def state.Subscription) (state.Subscription, error) {
		def.Query = "from " + collection
		return def, nil
	}}
}

// mustSubscribe creates a subscription in the database "db".
func mustSubscribe(t testing.TB, s *server.Server, c subscriptions.Change) subscriptions.Result {
	t.Helper()
	result, err := s.Subscriptions().Create(t.Context(), "", "db", c)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// mustConnect connects a worker to the named subscription of the database "db", until the test
// ends.
func mustConnect(t testing.TB, s *server.Server, name string, o subscription.WorkerOptions) *subscription.Worker {
	t.Helper()
	hub, err := s.Subscriptions().Hub(t.Context(), "db")
	if err != nil {
		t.Fatal(err)
	}
	w, err := hub.Connect(t.Context(), name, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return w
}

// putDocuments stores count documents in a collection.
func putDocuments(t testing.TB, db *database.DB, collection string, count int) {
	t.Helper()
	var batch database.Batch
	for i := range count {
		doc, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"` + collection + `"}}`))
		if err != nil {
			t.Fatal(err)
		}
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint(collection, "/", i), Data: doc}})
	}
	if err := db.Do(t.Context(), &batch); err != nil {
		t.Fatal(err)
	}
}

func subscriptionStatus(t *testing.T, s *server.Server, name string) subscriptions.LiveStatus {
	t.Helper()
	list, err := s.Subscriptions().Status(t.Context(), "db", taskconfig.Ref{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	return list[0]
}

// A subscription that node C owns is created on node A, and node B reads its status and drops its
// worker. When C stops, another node takes over with the same progress.
func TestSubscriptions_AreManagedFromAnyNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a, b, c := nodes[0], nodes[1], nodes[2]
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		onC := newSubscriptionChange("s0", "Orders")
		onC.Mentor = new("C")
		mustSubscribe(t, a.Server, onC)
		<-time.After(time.Second)
		putDocuments(t, mustDatabase(t, c.Server, "db"), "Orders", 3)
		w := mustConnect(t, c.Server, "s0", subscription.WorkerOptions{ID: "w", MaxDocs: 2})
		// The timers of a cluster never stop, so synctest would not detect a deadlock. The timeout
		// keeps the test from waiting forever.
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		batch, err := w.Next(ctx)
		if err == nil {
			err = w.Ack(ctx, batch.ID, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := subscriptionStatus(t, b.Server, "S0")
		if len(got.OwnerStatus.Workers) != 1 || got.Status.Progress.Processed != 2 || got.Status.Lag.Items != 1 ||
			got.Status.DisplayPosition() == "" || got.Status.Progress.ConnectedAt.IsZero() {
			t.Errorf("status on node B = %+v with lag %+v, want 1 worker, 2 processed and a lag of 1", got, got.Status.Lag)
		}
		if err := b.Subscriptions().DropWorkers(t.Context(), "db", taskconfig.Ref{Name: "s0"}, "w"); err != nil {
			t.Fatal(err)
		}
		<-w.Done()
		if closed, ok := errors.AsType[*subscription.ClosedError](w.Err()); !ok || closed.CanReconnect {
			t.Errorf("the dropped worker got %v, want a ClosedError that forbids reconnecting", w.Err())
		}

		<-time.After(3 * time.Second)
		c.stop()
		if got := subscriptionStatus(t, a.Server, "s0"); got.OwnerErr == nil && got.Status.Owner.Tag == "C" || got.Status.Lag == nil {
			t.Errorf("status after the owner stopped = %+v, want a lag, and an owner error or a new owner", got)
		}
		<-time.After(5 * time.Second)
		if got := subscriptionStatus(t, a.Server, "s0"); !got.OwnerStatus.Running || got.Status.Progress.Processed != 2 || got.Status.Lag.Items != 1 {
			t.Errorf("status after the failover = %+v, want running, 2 processed and a lag of 1", got)
		}
	})
}

func TestSubscriptions_CoalesceFailoverEvents(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts its own cluster")
	}
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a := nodes[0]
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", Record: []byte(`{"Topology":{"Members":["A","C"]}}`)}); err != nil {
			t.Fatal(err)
		}
		for i := range 40 {
			onC := newSubscriptionChange(fmt.Sprint("s", i), "Orders")
			onC.Mentor = new("C")
			mustSubscribe(t, a.Server, onC)
		}
		<-time.After(3 * time.Second)
		nodes[2].stop()
		<-time.After(5 * time.Second)
		events, _ := a.Monitor().Events(eventlog.Query{Limit: 1000})
		var moves []string
		for _, e := range events {
			if strings.Contains(e.Text, "moved from node C to node A") {
				moves = append(moves, e.Text)
			}
		}
		if len(moves) == 0 || len(moves) > 20 {
			t.Errorf("moving 40 subscriptions produced the events %q, want 1 to 20", moves)
		}
	})
}

func TestSubscriptions_NeedClusterVersion3(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(), "--Cluster.MaximalAllowedClusterVersion=2"))
	mustCreate(t, s, "db")
	_, err := s.Subscriptions().Create(t.Context(), "", "db", newSubscriptionChange("a", "Orders"))
	wantError[*state.VersionError](t, err, fault.Conflict)
}

// The saved position in an encrypted database is encrypted too, and can still be read after the
// subscription is renamed and the server is restarted.
func TestSubscription_KeepsEncryptedPosition(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	db := mustCreateEncrypted(t, s, "db")
	putDocuments(t, db, "Orders", 3)
	c := newSubscriptionChange("a", "Orders")
	c.From = new("LastDocument")
	c.ID = mustSubscribe(t, s, c).ID
	c.Name, c.From = "b", nil
	if _, err := s.Subscriptions().Update(t.Context(), "", "db", c, false); err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	got := subscriptionStatus(t, mustOpen(t, testOptions(disk, allowEncryption...)), "b")
	if got.Status.DisplayPosition() == "" || got.Status.Lag.Items != 0 || strings.Contains(string(got.Status.Task.Progress), "Position") {
		t.Errorf("status = %+v with lag %+v, want a readable position that is stored encrypted, and no lag", got, got.Status.Lag)
	}
}
