package job_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// subscriptionFixture is a cluster whose node A runs subscriptions with an idle pass, so that a
// test can use their Task handles directly.
type subscriptionFixture struct {
	*fakeCluster
	nodeA  *fakeNode
	linger time.Duration // how long a canceled pass takes to return

	mu sync.Mutex // guards the fields below
	// tasks holds the handle of each subscription by name, or nil once its pass has ended.
	tasks map[string]*job.Task
	// events records "name query begins at position" and "name query ends" for each pass.
	events []string
}

// startSubscriptions creates subscriptions with the given names and the query "q1", and starts
// their passes on node A.
func startSubscriptions(t *testing.T, names ...string) *subscriptionFixture {
	t.Helper()
	s := &subscriptionFixture{fakeCluster: newFakeCluster(t, state.SubscriptionsVersion, "A", "B"), tasks: map[string]*job.Task{}}
	s.nodeA = s.nodes["A"]
	for _, name := range names {
		s.create(name)
	}
	plan := func(o job.Options, def state.Subscription) job.Plan {
		return job.Plan{Pass: func(ctx context.Context) (int64, error) {
			s.recordEvent(def, o.Task, "begins at "+o.Task.Position())
			<-ctx.Done()
			<-time.After(s.linger)
			s.recordEvent(def, nil, "ends")
			return 0, nil
		}}
	}
	tasks := func(d *state.Database) iter.Seq[job.Definition] {
		var all []job.Definition
		for _, def := range d.Subscriptions {
			all = append(all, job.Definition{
				Name: def.Name, Key: def.ID, Etag: def.Etag,
				Plan: func(o job.Options) (job.Plan, error) { return plan(o, def), nil },
			})
		}
		return slices.Values(all)
	}
	s.start([]job.Job{{Name: state.SubscriptionKind, Placement: job.OneNode, Definitions: tasks}}, `{}`)
	s.events = nil
	return s
}

func (s *subscriptionFixture) create(name string) {
	s.commit(state.CreateSubscription{
		Name: "db1", DatabaseID: databaseID, Subscription: state.Subscription{Name: name, Query: "q1"}, Assign: state.Assignment{Mentor: "A"},
	})
}

func (s *subscriptionFixture) recordEvent(def state.Subscription, task *job.Task, event string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks[def.Name], s.events = task, append(s.events, def.Name+" "+def.Query+" "+event)
}

func (s *subscriptionFixture) definition(name string) state.Subscription {
	d, _ := s.state().Database("db1")
	def, _ := d.Subscription(name)
	return def
}

func (s *subscriptionFixture) reconcile() {
	d, _ := s.state().Database("db1")
	s.nodeA.Reconcile(d)
}

// wantEvents lets a minute pass, and checks the events recorded since the last call.
func (s *subscriptionFixture) wantEvents(want ...string) {
	s.t.Helper()
	s.sleep(time.Minute)
	s.mu.Lock()
	defer s.mu.Unlock()
	if fmt.Sprintf("%q", s.events) != fmt.Sprintf("%q", want) {
		s.t.Errorf("pass events = %q, want %q", s.events, want)
	}
	s.events = nil
}

// acknowledge does what a subscription does when a worker acknowledges a batch: it counts an item,
// advances to position, and waits for the save.
func (s *subscriptionFixture) acknowledge(ctx context.Context, name, position string) error {
	s.tasks[name].AddProcessed(1)
	s.tasks[name].Advance(position)
	return s.tasks[name].Save(ctx)
}

// The passes of one subscription never overlap, none combines an old query with a new position, and
// Reconcile does not wait for them.
//
// The test first changes the query and restarts the subscription at position 7. It then renames the
// subscription, which keeps the position, and finally replaces it with a new one of the same name,
// which starts at the beginning. The last argument of update is the encoded progress to restart
// from, or empty for no restart.
func TestSubscriptions_RestartWhenDefinitionChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSubscriptions(t, "a")
		s.linger = 5 * time.Second
		update := func(name, query, restart string) {
			def := s.definition("a")
			def.Name, def.Query = name, query
			s.commit(state.UpdateSubscription{Name: "db1", DatabaseID: databaseID, Subscription: def, Restart: []byte(restart)})
		}
		update("a", "q2", `{"Position":"7"}`)
		s.wantEvents("a q1 ends")
		s.reconcile()
		s.wantEvents("a q2 begins at 7")

		start := time.Now()
		update("b", "q3", "")
		if s.reconcile(); !time.Now().Equal(start) {
			t.Error("Reconcile blocked")
		}
		s.wantEvents("a q2 ends", "b q3 begins at 7")

		s.commit(state.DeleteSubscription{Name: "db1", DatabaseID: databaseID, ID: s.definition("b").ID})
		s.reconcile()
		s.create("b")
		s.reconcile()
		s.wantEvents("b q3 ends", "b q1 begins at ")
	})
}

// An acknowledgement costs one Raft entry, even if Save is called again, and wakes no other task.
// Neither does a change to a task of another kind, which the test makes up by appending "x" to the
// kind. The test detects wake-ups by counting the node's reads of the cluster state.
//
// A position that is advanced without a call of Save ("unasked") is saved automatically, and
// pausing one subscription ends only its pass.
func TestSubscriptions_SaveWithoutWakingOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const acks = 12
		var names []string
		for i := range 50 {
			names = append(names, strconv.Itoa(i))
		}
		s := startSubscriptions(t, names...)
		index, reads := s.state().Index, s.nodeA.stateReads.Load()
		for i := range acks {
			if err := errors.Join(s.acknowledge(t.Context(), "0", strconv.Itoa(i)), s.tasks["0"].Save(t.Context())); err != nil {
				t.Fatal(err)
			}
			s.sleep(time.Duration(i) * time.Second)
		}
		if entries := s.state().Index - index; entries != acks {
			t.Errorf("%d acknowledgements added %d Raft entries, want one each", acks, entries)
		}
		s.changeTask(state.SubscriptionKind+"x", state.ChangeTask{Paused: new(true)})
		if got := s.nodeA.stateReads.Load() - reads; got > 4*acks {
			t.Errorf("the node read the state %d times, want at most 4 per acknowledgement", got)
		}

		s.tasks["1"].Advance("unasked")
		s.sleep(time.Second)
		d, _ := s.state().Database("db1")
		if got := s.nodes["B"].Tasks(s.state(), d); got[0].Progress.Processed != acks || got[1].Progress.Position != "unasked" {
			t.Errorf("node B reports progress %+v and %+v, want all acknowledgements counted and the advanced position saved", got[0].Progress, got[1].Progress)
		}
		s.commit(state.ChangeTask{Name: "db1", DatabaseID: databaseID, Task: s.definition("7").Task(), Paused: new(true)})
		s.wantEvents("7 q1 ends")
	})
}

func TestSubscriptions_ReportErrorsOnAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSubscriptions(t, "a")
		for _, c := range []struct {
			err  error
			want job.TaskState
		}{{errors.New("receiver down"), job.Failing}, {nil, job.Active}} {
			s.tasks["a"].Report(c.err)
			s.sleep(10 * time.Second)
			if got := s.nodes["B"].status(); got.State != c.want || got.Progress.LastError.Message != "receiver down" {
				t.Errorf("status after Report(%v) = %+v, want Failing only for an error, and the last error kept", c.err, got)
			}
		}
	})
}

// The saves of three subscriptions share a batcher, and are held up by a partition. The callers for
// a and b give up, which must not cancel the save for c.
func TestSubscriptions_SaveSurvivesCanceledCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSubscriptions(t, "a", "b", "c")
		s.nodeA.setConnectivity(false, true)
		cancelCtx, cancel := context.WithCancel(t.Context())
		results := map[string]chan error{}
		for _, name := range []string{"a", "b", "c"} {
			ctx, result := cancelCtx, make(chan error, 1)
			if results[name] = result; name == "c" {
				ctx = t.Context()
			}
			go func() { result <- s.acknowledge(ctx, name, "1") }()
			synctest.Wait()
		}
		cancel()
		if err := errors.Join(<-results["a"], <-results["b"]); !errors.Is(err, context.Canceled) {
			t.Errorf("the canceled saves returned %v, want context.Canceled", err)
		}
		s.nodeA.setConnectivity(true, true)
		if err := <-results["c"]; err != nil {
			t.Error(err)
		}
	})
}
