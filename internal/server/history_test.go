package server_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// Three documents are written between the second and the third sample, and a worker acknowledges
// two of them before the fifth. The arguments of wantEtags are the last etag of the database in
// each sample. The expected samples of the subscription are pairs of the number of delivered
// documents and the lag, which is the number of documents still to process.
func TestHistory_SamplesDatabasesAndSubscriptionsEveryFiveSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		synctest.Wait() // the first sample has no database
		db := mustCreate(t, s, "db")
		mustSubscribe(t, s, newSubscriptionChange("orders", "Orders"))
		wantEtags := func(want ...int64) {
			t.Helper()
			var got []int64
			samples := s.Monitor().ActivityHistory("DB")
			for i, sample := range samples {
				got = append(got, sample.LastEtag)
				if sample.DiskBytes == 0 || i > 0 && sample.At.Sub(samples[i-1].At) != 5*time.Second {
					t.Errorf("sample %d of %+v: want nonzero disk bytes and 5 s between samples", i, samples)
				}
			}
			if diff := cmp.Diff(got, want); diff != "" {
				t.Errorf("etags (-got +want):\n%s", diff)
			}
		}
		advanceSeconds(11)
		putDocuments(t, db, "Orders", 3)
		advanceSeconds(10)
		wantEtags(0, 0, 3, 3)

		w := mustConnect(t, s, "orders", subscription.WorkerOptions{ID: "w", MaxDocs: 2})
		batch, err := w.Next(t.Context())
		if err == nil {
			err = w.Ack(t.Context(), batch.ID, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		advanceSeconds(5)
		samples, owner, err := s.Subscriptions().DeliveryHistory(t.Context(), "db", taskconfig.Ref{Name: "orders"})
		var got [][2]int64
		for _, sample := range samples {
			got = append(got, [2]int64{sample.Value.Delivered, sample.Value.Lag.Items})
		}
		if diff := cmp.Diff(got, [][2]int64{{0, 0}, {0, 0}, {0, 3}, {0, 3}, {2, 1}}); diff != "" || owner != "A" || err != nil {
			t.Errorf("DeliveryHistory() = owner %q, error %v; want A and nil; pairs of delivered and lag (-got +want):\n%s", owner, err, diff)
		}
	})
}

// Only node C, the owner, samples the subscription, so the samples on node A must come from C.
func TestHistory_FetchesSubscriptionSamplesFromOwner(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a, c := nodes[0], nodes[2]
		c.machine = new(memory.Detect(&fakeMeminfo{available: 400}))
		c.restart()
		advanceSeconds(2)
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		onC := newSubscriptionChange("orders", "Orders")
		onC.Mentor = new("C")
		mustSubscribe(t, a.Server, onC)
		advanceSeconds(1)
		putDocuments(t, mustDatabase(t, c.Server, "db"), "Orders", 3)
		advanceSeconds(5)
		samples, owner, err := a.Subscriptions().DeliveryHistory(t.Context(), "db", taskconfig.Ref{Name: "orders"})
		if err != nil || owner != "C" || len(samples) == 0 || samples[len(samples)-1].Value.Lag.Items != 3 || !samples[len(samples)-1].Value.LagKnown {
			t.Errorf("DeliveryHistory() on node A = %+v, owner %q, %v; want owner C and a known lag of 3", samples, owner, err)
		}
	})
}

// BenchmarkHistory_Sample measures one round of sampling an idle database, which is the entire cost
// of the history on an idle server.
func BenchmarkHistory_Sample(b *testing.B) {
	s := mustOpen(b, testOptions(memfs.New()))
	putDocuments(b, mustCreate(b, s, "db"), "Orders", 100)
	b.ReportAllocs()
	for b.Loop() {
		s.Monitor().Sampler().Refresh(b.Context())
	}
}

func TestHistory_RestartsWhenDatabaseIsReopened(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o, _ := monitoredOptions(&fakeMeminfo{available: 400})
		s := mustOpen(t, o)
		mustCreate(t, s, "db")
		mustSubscribe(t, s, newSubscriptionChange("orders", "Orders"))
		advanceSeconds(11)
		for _, disabled := range []bool{true, false} {
			if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"db"}, Disabled: disabled}); err != nil {
				t.Fatal(err)
			}
			advanceSeconds(1)
		}
		s.Monitor().Sampler().SampleNow(t.Context()) // an additional sample, as for an alert
		advanceSeconds(3)
		activity := s.Monitor().ActivityHistory("db")
		deliveries, _, err := s.Subscriptions().DeliveryHistory(t.Context(), "db", taskconfig.Ref{Name: "orders"})
		if len(activity) != 1 || len(deliveries) != 1 || err != nil {
			t.Errorf("histories = %v and %v, error %v; want one sample each", activity, deliveries, err)
		}
	})
}
