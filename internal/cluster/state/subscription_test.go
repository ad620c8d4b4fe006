package state_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

func newSubscriptionFixture(t testing.TB) *fixture {
	t.Helper()
	fx := &fixture{t: t, state: singleNodeState(t)}
	fx.mustApply(state.RaiseVersion{To: state.SubscriptionsVersion})
	fx.create("db", `{}`)
	return fx
}

// createSubscriptionCmd returns the command that creates a subscription in the database "db", with
// start as its initial progress.
func createSubscriptionCmd(name, start string) state.CreateSubscription {
	return state.CreateSubscription{Name: "db", DatabaseID: id1, Subscription: state.Subscription{Name: name, Query: "from Orders"}, Progress: []byte(start)}
}

func (f *fixture) subscription(name string) (state.Subscription, state.Task) {
	f.t.Helper()
	def, ok := f.database("db").Subscription(name)
	if !ok {
		f.t.Fatalf("subscription %q does not exist", name)
	}
	return def, f.database("db").Task(def.Task())
}

// tryClaim claims t for node A, with t.Term as the last known term, and reports whether the claim
// is accepted.
func (f *fixture) tryClaim(t state.Task) bool {
	return f.mustApply(state.ClaimTasks{Name: "db", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: t.TaskName, After: t.Term}}}).Outcomes[0].Done
}

// trySave saves progress as node A in the term t.Term, and reports whether the save is accepted.
func (f *fixture) trySave(t state.Task, progress string) bool {
	save := state.TaskSave{Task: t.TaskName, Term: t.Term, Sequence: f.state.Index, Progress: []byte(progress)}
	return f.mustApply(state.SaveTasks{Name: "db", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{save}}).Outcomes[0].Done
}

func wantErrorType[E error](t *testing.T, r state.Result) {
	t.Helper()
	if _, ok := errors.AsType[E](r.Err); !ok {
		t.Errorf("got %v, want a %T", r.Err, *new(E))
	}
}

func TestSubscription_CreatedAgainInheritsNothing(t *testing.T) {
	fx := newSubscriptionFixture(t)
	id := fx.mustApply(createSubscriptionCmd("Orders / 100% 🐦", "start")).Index
	wantErrorType[*state.SubscriptionExistsError](t, fx.apply(createSubscriptionCmd("orders / 100% 🐦", "")))
	def, task := fx.subscription("ORDERS / 100% 🐦")
	if def.ID != id || def.Etag != id || task.Term != id || string(task.Progress) != "start" || !fx.tryClaim(task) {
		t.Fatalf("subscription %+v, task %+v; want a claimable task with progress start, and ID, etag and term %d", def, task, id)
	}
	_, claimed := fx.subscription(def.Name)
	fx.trySave(claimed, "far")

	fx.mustApply(state.DeleteSubscription{Name: "db", DatabaseID: id1, ID: id})
	wantErrorType[*state.SubscriptionMissingError](t, fx.apply(state.DeleteSubscription{Name: "db", DatabaseID: id1, ID: id}))
	wantErrorType[*state.SubscriptionMissingError](t, fx.apply(state.ChangeTask{Name: "db", DatabaseID: id1, Task: def.Task(), Paused: new(true)}))
	if fx.trySave(claimed, "late") || fx.tryClaim(state.Task{TaskName: def.Task()}) || len(fx.database("db").Tasks) > 0 {
		t.Errorf("tasks after the deletion = %+v, want none, and a late save and a late claim rejected", fx.database("db").Tasks)
	}

	fx.mustApply(createSubscriptionCmd(def.Name, ""))
	if fx.trySave(claimed, "late") || fx.tryClaim(claimed) {
		t.Error("the holder of the deleted subscription can change the new one")
	}
	if recreated, task := fx.subscription(def.Name); recreated.ID == id || len(task.Progress) > 0 {
		t.Errorf("recreated subscription %+v, task %+v; want a new ID and no progress", recreated, task)
	}
}

func TestSubscription_UpdateKeepsProgressUnlessRestarted(t *testing.T) {
	fx := newSubscriptionFixture(t)
	fx.mustApply(createSubscriptionCmd("other", ""))
	fx.mustApply(createSubscriptionCmd("a", "start"))
	first, task := fx.subscription("a")
	fx.tryClaim(task)
	_, claimed := fx.subscription("a")
	update := func(def state.Subscription, change func(*state.UpdateSubscription)) state.Result {
		cmd := state.UpdateSubscription{Name: "db", DatabaseID: id1, Subscription: def}
		change(&cmd)
		return fx.apply(cmd)
	}

	update(first, func(c *state.UpdateSubscription) { c.Assign = &state.Assignment{Mentor: "A"} })
	if def, task := fx.subscription("a"); def != first || task.Mentor != "A" {
		t.Errorf("after a change of only the task: %+v and %+v, want the same definition and the preferred node A", def, task)
	}
	update(first, func(c *state.UpdateSubscription) { c.Subscription.Query = "from Users" })
	if !fx.trySave(claimed, "far") {
		t.Error("the holder's save was rejected after a change of the query, want the task's term to continue")
	}
	wantErrorType[*state.SubscriptionConflictError](t, update(first, func(*state.UpdateSubscription) {}))

	second, _ := fx.subscription("a")
	wantErrorType[*state.SubscriptionExistsError](t, update(second, func(c *state.UpdateSubscription) { c.Subscription.Name = "OTHER" }))
	wantErrorType[*state.InvalidCommandError](t, update(second, func(c *state.UpdateSubscription) { c.Subscription.Name = "" }))
	wantErrorType[*state.SubscriptionMissingError](t, update(second, func(c *state.UpdateSubscription) { c.Subscription.ID = 99 }))
	update(second, func(c *state.UpdateSubscription) { c.Subscription.Name = "z" })
	renamed, task := fx.subscription("z")
	if renamed.ID != first.ID || string(task.Progress) != "far" || task.Mentor != "A" || task.Holder != "" ||
		fx.trySave(claimed, "late") || len(fx.database("db").Tasks) != 2 {
		t.Errorf("after a rename: %+v and %+v, want the same ID, progress and preferred node, no holder, a late save rejected, and two tasks in all", renamed, task)
	}
	index := update(renamed, func(c *state.UpdateSubscription) { c.Restart = []byte("again") }).Index
	if def, task := fx.subscription("z"); def.Etag != index || task.Term != index || string(task.Progress) != "again" {
		t.Errorf("after a restart: %+v and %+v, want a new etag, term and progress", def, task)
	}
}

// A subscription without a name is named after its ID, which is the index of its log entry. The
// first subscription takes the name that the second one, two entries from the start, would get.
func TestSubscription_GeneratesUnusedName(t *testing.T) {
	fx := newSubscriptionFixture(t)
	takenName := fmt.Sprint(fx.state.Index + 2)
	fx.mustApply(createSubscriptionCmd(takenName, ""))
	if got := fx.mustApply(createSubscriptionCmd("", "")).Outcomes[0].Name; got != takenName+"-2" {
		t.Errorf("generated name = %q, want the ID followed by -2", got)
	}
}

func TestSubscriptions_SurviveRecordUpdateAndSnapshot(t *testing.T) {
	fx := newSubscriptionFixture(t)
	etag := fx.database("db").Etag
	cmd := createSubscriptionCmd("hook", "start")
	cmd.Subscription.SubscriptionOptions = state.SubscriptionOptions{
		Deletes: true, Retries: 3, RetryAfter: time.Minute, Webhook: &state.Webhook{URL: "https://example.com"},
	}
	fx.mustApply(cmd)
	fx.mustApply(createSubscriptionCmd("Before", "too"))
	want := fx.database("db")
	fx.mustApply(state.UpdateDatabase{Name: "db", Expected: etag})
	text := state.AppendState(nil, fx.state)
	decoded, err := state.DecodeState(text)
	if err != nil || !strings.HasPrefix(string(text), `{"Version":6,`) {
		t.Fatalf("snapshot = %s, error %v, want a decodable snapshot of format version 6", text, err)
	}
	got, _ := decoded.Database("db")
	if diff := cmp.Diff([]any{want.Subscriptions, want.SubscriptionsEtag, want.Tasks}, []any{got.Subscriptions, got.SubscriptionsEtag, got.Tasks}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSubscription_CheckEnforcesLimits(t *testing.T) {
	wantInvalidField := func(field string, change func(*state.Subscription)) {
		t.Helper()
		def := createSubscriptionCmd("a", "").Subscription
		change(&def)
		if err, ok := errors.AsType[*state.InvalidCommandError](def.Check()); !ok || err.Field != field {
			t.Errorf("Check() = %v, want an error for field %s", def.Check(), field)
		}
	}
	wantInvalidField("Name", func(s *state.Subscription) { s.Name = strings.Repeat("n", 257) })
	wantInvalidField("Name", func(s *state.Subscription) { s.Name = "a\nb" })
	wantInvalidField("Name", func(s *state.Subscription) { s.Name = "\xff" })
	wantInvalidField("Query", func(s *state.Subscription) { s.Query = " " })
	wantInvalidField("Query", func(s *state.Subscription) { s.Query = strings.Repeat("q", 64<<10+1) })
	wantInvalidField("Retries", func(s *state.Subscription) { s.Retries = -1 })
	wantInvalidField("VisibilityTimeout", func(s *state.Subscription) { s.VisibilityTimeout = time.Millisecond })
	wantInvalidField("RetryAfterMax", func(s *state.Subscription) { s.RetryAfter, s.RetryAfterMax = time.Minute, time.Second })
	wantInvalidField("Webhook.Url", func(s *state.Subscription) { s.Webhook = &state.Webhook{MaxDocs: 1} })
	wantInvalidField("Webhook.Timeout", func(s *state.Subscription) { s.Webhook = &state.Webhook{URL: "u", Timeout: time.Hour} })
}

func TestState_OnlyProgressSince(t *testing.T) {
	fx := newSubscriptionFixture(t)
	fx.mustApply(createSubscriptionCmd("a", ""))
	_, task := fx.subscription("a")
	fx.tryClaim(task)
	claimIndex := fx.state.Index
	_, task = fx.subscription("a")
	fx.trySave(task, "1")
	fx.trySave(task, "2")
	if !fx.state.OnlyProgressSince(claimIndex) || fx.state.OnlyProgressSince(claimIndex-1) || fx.state.WithIndex(fx.state.Index+1).OnlyProgressSince(claimIndex) {
		t.Error("want OnlyProgressSince to be true across two saves, and false across the claim and after WithIndex")
	}
	fx.mustApply(state.SaveTasks{Name: "db", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{{Task: task.TaskName, Term: task.Term, Release: true}}})
	if fx.state.OnlyProgressSince(claimIndex) {
		t.Error("OnlyProgressSince = true after a save that released the task, want false")
	}
}

func TestSubscription_PublicIDsAreUnique(t *testing.T) {
	fx := newSubscriptionFixture(t)
	fx.mustApply(state.RaiseVersion{To: state.DurabilityVersion})
	cmd := createSubscriptionCmd("a", "")
	alias := fx.state.Index + 2 // the log index at which "b" is created
	cmd.Subscription.Alias = alias
	if got := state.RequiredVersion(cmd); got != state.DurabilityVersion {
		t.Errorf("RequiredVersion = %d, want %d", got, state.DurabilityVersion)
	}
	fx.mustApply(cmd)
	fx.mustApply(createSubscriptionCmd("b", ""))
	if b, _ := fx.subscription("b"); b.ID != alias || b.PublicID() != alias+1 {
		t.Errorf("b = %+v, want ID %d and the next number as its alias", b, alias)
	}
	cmd.Subscription.Name = "c"
	wantErrorType[*state.SubscriptionConflictError](t, fx.apply(cmd))
}
