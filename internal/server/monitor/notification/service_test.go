package notification

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// testNode is a Service with a fake cluster and clock.
type testNode struct {
	*Service
	t         *testing.T
	tag       string
	now       time.Time
	state     *state.State
	peers     []cluster.PeerStatus
	exclusion error
	refusal   *eventlog.Event
	faults    metrics.Snapshot
	log       strings.Builder
}

func (n *testNode) Tag() string                        { return n.tag }
func (n *testNode) State() *state.State                { return n.state }
func (n *testNode) PeerStatuses() []cluster.PeerStatus { return n.peers }
func (n *testNode) ExclusionError() error              { return n.exclusion }

func (n *testNode) Propose(_ context.Context, _ string, cmd state.Command) (cluster.Result, error) {
	next, result := state.Apply(n.state, state.Entry{Command: cmd, At: n.now})
	n.state = next
	return cluster.Result{}, result.Err
}

func newTestNode(t *testing.T, tag string) *testNode {
	t.Helper()
	n := &testNode{t: t, tag: tag, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), state: new(state.State)}
	now := func() time.Time { return n.now }
	events := eventlog.Open(eventlog.Options{FS: memfs.New(), Path: "events", Now: now, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(events.Close)
	n.Service = New(Options{
		Node: n, Cluster: n, Events: events, Hints: new(alert.Hints), Now: now,
		Sampler:         sampler.New(sampler.Options{Replicas: func(func(*replica.Replica) bool) {}, Now: now}),
		PageMemory:      secret.NewArena(secret.Options{}),
		LastJoinRefusal: func() *eventlog.Event { return n.refusal },
		Logger:          slog.New(slog.NewTextHandler(&n.log, nil)),
	})
	n.opts.Sampler.AddSource(sampler.Source{Name: "test", Read: func(out *metrics.Snapshot) {
		out.AddValue(metrics.BuildInfo, metrics.Labels{"1.0", tag}, 1)
		out.AddAll(&n.faults)
	}})
	return n
}

// wantAfter samples for some seconds, and then compares the listed alerts with want.
func (n *testNode) wantAfter(seconds int, want string) {
	n.t.Helper()
	for range seconds {
		n.now = n.now.Add(time.Second)
		n.opts.Sampler.SampleNow(n.t.Context())
	}
	var words []string
	for _, a := range n.List().Results {
		words = append(words, strings.Join(a.ReportedBy, "")+":"+string(a.Name))
		if a.Silenced() {
			words = append(words, "silenced")
		}
	}
	if got := strings.Join(words, " "); got != want {
		n.t.Fatalf("got the alerts %q, want %q", got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestList_MergesReportsAndForgetsSilentNodes(t *testing.T) {
	a, b := newTestNode(t, "A"), newTestNode(t, "B")
	a.faults.AddValue(metrics.PeerUp, metrics.Labels{"C"}, 0)
	b.faults.AddValue(metrics.PeerUp, metrics.Labels{"C"}, 0)
	b.faults.AddValue(metrics.DiskOldestWriteSeconds, metrics.Labels{}, 3)
	a.wantAfter(15, "A:NodeDown")
	b.wantAfter(15, "B:DiskHangs B:NodeDown")
	payload, err := gossip.Record{Alerts: b.Report()}.Encode()
	must(t, err)
	a.peers = []cluster.PeerStatus{
		{Tag: "B", At: a.now, Payload: payload},
		{Tag: "D", At: a.now, Payload: []byte(`{"Format":1,"Alerts":7}`)},
	}
	a.wantAfter(10, "B:DiskHangs AB:NodeDown")
	a.wantAfter(1, "A:NodeDown")
}

func TestSilences_EndAsPromised(t *testing.T) {
	n := newTestNode(t, "A")
	recur := func(want string) {
		t.Helper()
		n.exclusion = nil
		n.wantAfter(11, "")
		n.exclusion = errors.New("it is a copy")
		n.wantAfter(6, want)
	}
	const raised, silenced = "A:NodeRefused", "A:NodeRefused silenced"
	recur(raised)
	target := Target{AlertID: n.List().Results[0].ID}
	must(t, n.Dismiss(t.Context(), target, false))
	n.wantAfter(20, silenced)
	if got := n.opts.Sampler.History().Latest().Sum(metrics.AlertActive); got != 1 {
		t.Errorf("alert_active = %v for a dismissed alert, want 1", got)
	}
	recur(raised)
	must(t, n.Postpone(t.Context(), target, 20*time.Second))
	recur(silenced)
	n.wantAfter(3, raised)
	must(t, n.Dismiss(t.Context(), target, true))
	recur(silenced)
	n.exclusion = nil
	n.wantAfter(11, "")
	must(t, n.Postpone(t.Context(), target, 0))
	recur(raised)
}

func TestStep_RecordsEachChangeOnceWithoutWaitingForTheLog(t *testing.T) {
	for databases, wantEvents := range map[int]int{1: 2, 20: 2 * (eventsPerRuleMax + 1)} {
		n := newTestNode(t, "A")
		for i := range databases {
			n.faults.AddValue(metrics.DatabaseDiskFull, metrics.Labels{fmt.Sprint("db", i)}, 1)
		}
		n.wantAfter(5, strings.Repeat(" A:DiskFull", databases)[1:])
		n.faults = metrics.Snapshot{}
		n.wantAfter(15, "")
		if got, _ := n.opts.Events.List(eventlog.Query{}); len(got) != wantEvents {
			t.Errorf("got the events %v, want %d", got, wantEvents)
		}
		for len(n.logQueue) > 0 {
			n.logChanges(t.Context(), <-n.logQueue)
		}
		for _, line := range []string{`WARN msg="alert raised" alert=DiskFull`, `WARN msg="alert cleared" alert=DiskFull`} {
			if got := strings.Count(n.log.String(), line); got != databases {
				t.Errorf("got %d lines with %s, want %d", got, line, databases)
			}
		}
	}
}

func TestNodeRefused_NeedsRepeatedJoins(t *testing.T) {
	n := newTestNode(t, "A")
	n.refusal = &eventlog.Event{At: n.now.Add(time.Second)}
	n.wantAfter(10, "")
	for _, want := range []string{"", "", "A:NodeRefused"} {
		n.refusal = &eventlog.Event{At: n.now}
		n.wantAfter(2, want)
	}
}

func TestCrashLoop_CountsStartsInTheEventLog(t *testing.T) {
	n := newTestNode(t, "A")
	for _, age := range []time.Duration{time.Hour, alert.CrashWindow - 5*time.Second, time.Minute, 0} {
		n.opts.Events.Add(eventlog.Event{Kind: eventlog.NodeEvent, At: n.now.Add(-age), Text: "Node A started after an unclean shutdown"})
	}
	n.wantAfter(1, "A:CrashLoop")
	n.wantAfter(16, "")
}

func TestPlannedAbsences(t *testing.T) {
	st := &state.State{Nodes: []state.Node{{Tag: "A"}, {Tag: "B", AwaySince: time.Unix(1, 0)}, {Tag: "C", Draining: true}}}
	f := func(topology state.Topology, want int) {
		t.Helper()
		if got := plannedAbsences(st, &topology); got != want {
			t.Errorf("%+v: got %d, want %d", topology, got, want)
		}
	}
	f(state.Topology{Promotables: []string{"A"}, Rehabs: []string{"C"}}, 2)
	f(state.Topology{Promotables: []string{"B"}, Rehabs: []string{"A"}}, 0)
	f(state.Topology{Promotables: []string{"A"}, Replacements: map[string]string{"A": "B"}}, 0)
	f(state.Topology{Promotables: []string{"A"}, Moves: map[string]string{"C": "A"}}, 0)
}

func TestRecordStalls_ReportsEachLongStallOnce(t *testing.T) {
	n := newTestNode(t, "A")
	stalls := []database.Stall{
		{Start: n.now, Duration: 2 * time.Second, Bytes: 64 << 20, Cause: database.CauseLargeTransaction},
		{Start: n.now, Duration: time.Second, Cause: database.CauseDisk},
	}
	n.recordStalls("Shop", stalls, n.recordStalls("Shop", stalls, time.Time{}))
	var s metrics.Snapshot
	n.opts.Hints.AddTo(&s)
	const want = "Writes to database Shop on node A stalled for 2s (LargeTransaction): one transaction wrote 64 MiB, so send smaller batches."
	if got, _ := s.Find(metrics.HintOccurrences, metrics.Labels{"WriteStall", "Shop"}); got.Value != 1 || got.Note != want {
		t.Errorf("got %+v, want one occurrence of %q", got, want)
	}
}

func TestStep_PublishesAlertsOnlyWhenTheyChange(t *testing.T) {
	n := newTestNode(t, "A")
	hints := n.opts.Hints
	hints.Record(alert.LargeDocument, "Shop", alert.Example{Key: "a", Text: "It is large.", At: n.now})
	hints.AddTo(&n.faults)
	want := "A:" + string(alert.LargeDocument)
	n.wantAfter(1, want)
	published := n.active.Load()
	n.wantAfter(2, want)
	if n.active.Load() != published {
		t.Error("unchanged alerts were published again")
	}
	if got := n.opts.Sampler.History().Latest().Sum(metrics.AlertActive); got != 1 {
		t.Errorf("the snapshot has %v active alerts, want 1", got)
	}
	hints.Record(alert.LargeDocument, "Shop", alert.Example{Key: "b", Text: "It is large.", At: n.now})
	n.step(n.opts.Sampler.History(), new(metrics.Snapshot))
	if got := n.Report()[0].Examples; len(got) == 0 || got[0].Key != "b" {
		t.Errorf("the report has the examples %v, want the new one first", got)
	}
}
