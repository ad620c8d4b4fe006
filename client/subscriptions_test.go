package client_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// storeMembers stores a document members/NAME in the collection Members for each name.
func storeMembers(t *testing.T, store *client.Store, names ...string) {
	t.Helper()
	s := store.Session()
	for _, name := range names {
		must(t, s.Store(t.Context(), &member{Name: name}, "members/"+name, client.Overwrite(), client.InCollection("Members")))
	}
	must(t, s.SaveChanges(t.Context()))
}

// catchUp consumes and returns the items that a subscription currently has. If onBatch is not nil,
// it is called for each batch.
func catchUp[T any](t *testing.T, store *client.Store, name string, onBatch func(*client.Batch[T])) (items []*client.Item[T]) {
	t.Helper()
	must(t, client.Consume(t.Context(), store, name, client.WorkerOptions{CloseWhenNoDocsLeft: true}, func(_ context.Context, b *client.Batch[T]) error {
		if items = append(items, b.Items...); onBatch != nil {
			onBatch(b)
		}
		return nil
	}))
	return items
}

func wantItems[T any](t *testing.T, items []*client.Item[T], want ...string) {
	t.Helper()
	var got []string
	for _, item := range items {
		got = append(got, item.ID)
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("items (-got +want):\n%s", diff)
	}
}

// The test creates, updates, disables and deletes subscriptions, and checks which documents they
// deliver after each change. The name of the first subscription has characters that need escaping
// in a URL.
//
// The last part previews a query with TrySubscription. The preview examines all four members, and
// lists ann, which matches, and bo, for which the query throws an error.
func TestSubscriptions_Lifecycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, ctx := rookerytest.New(t), t.Context()
		subs := store.Subscriptions()
		def := client.Subscription{
			Name: "a/b 100% 🐦", Query: "from Members", MentorNode: "A", Pinned: true, Deletes: true, OrderBy: "Name", Delayed: true,
			VisibilityTimeout: 1500 * time.Millisecond, Retries: 4, RetryAfter: time.Minute, RetryAfterMax: 24 * time.Hour,
		}
		wantStoredDefinition := func() {
			t.Helper()
			list, err := subs.List(ctx)
			must(t, err)
			got, err := subs.State(ctx, def.Name)
			must(t, err)
			if diff := cmp.Diff(got.Subscription, def); diff != "" || got.ID == 0 || len(list) != 1 || list[0] != got {
				t.Errorf("got %+v (-got +want):\n%s", list, diff)
			}
		}
		_, err := subs.State(ctx, def.Name)
		wantAs[*client.SubscriptionMissingError](t, err)
		wantAs[*client.SubscriptionMissingError](t, subs.Update(ctx, def))
		must(t, subs.CreateOrUpdate(ctx, def))
		must(t, subs.CreateOrUpdate(ctx, def))
		wantStoredDefinition()
		def = client.Subscription{Name: def.Name, Query: "from Members where Name != 'bo'"}
		must(t, subs.Update(ctx, def))
		wantStoredDefinition()

		storeMembers(t, store, "ann", "bo", "cy")
		wantItems(t, catchUp[member](t, store, def.Name, nil), "members/ann", "members/cy")
		must(t, subs.CreateOrUpdate(ctx, def))
		wantItems(t, catchUp[member](t, store, def.Name, nil))
		state, err := subs.State(ctx, def.Name)
		must(t, err)
		storeMembers(t, store, "di")
		second, err := subs.Create(ctx, client.Subscription{Query: "from Members", From: state.Position})
		must(t, err)
		wantItems(t, catchUp[member](t, store, second, nil), "members/di")
		must(t, errors.Join(subs.Delete(ctx, second), subs.Delete(ctx, second)))

		must(t, subs.Disable(ctx, def.Name))
		wantAs[*client.SubscriptionClosedError](t, client.Consume(ctx, store, def.Name, client.WorkerOptions{}, acceptAll))
		must(t, subs.Enable(ctx, def.Name))
		def.From = client.FromBeginning
		must(t, subs.Update(ctx, def))
		wantItems(t, catchUp[member](t, store, def.Name, nil), "members/ann", "members/cy", "members/di")

		const query = `declare function f(m) { if (m.Name == 'bo') throw new Error('no'); return m.Name == 'ann'; } from Members as m where f(m)`
		trial, err := client.TrySubscription[member](ctx, store, client.Subscription{Query: query}, 10)
		must(t, err)
		if wantItems(t, trial.Items, "members/ann", "members/bo"); trial.Items[0].Doc.Name != "ann" || !trial.Complete || trial.Scanned != 4 {
			t.Errorf("TrySubscription = %+v, want a complete trial of 4 documents, starting with ann", trial)
		}
		wantAs[*client.ScriptError](t, trial.Items[1].Err)
	})
}

// Each worker has the name of its strategy as its ID. The OpenIfFree worker comes first, and causes
// the Concurrent worker to be rejected. The TakeOver worker then replaces it, and the WaitForFree
// worker waits as a standby.
//
// After the query is updated, the TakeOver worker and the standby must both still be running. The
// status must show owner A, both workers and one delivered document. Dropping a worker ends that
// worker, and deleting the subscription ends the standby.
func TestConsume_StopsWhenReplacedDroppedOrDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, ctx := rookerytest.New(t), t.Context()
		subs := store.Subscriptions()
		name, err := subs.Create(ctx, client.Subscription{Query: "from Members"})
		must(t, err)
		start := func(strategy client.Strategy) <-chan error {
			ended := make(chan error, 1)
			go func() {
				ended <- client.Consume(ctx, store, name, client.WorkerOptions{Strategy: strategy, ID: string(strategy)}, acceptAll)
			}()
			<-time.After(time.Second)
			return ended
		}
		first := start(client.OpenIfFree)
		wantAs[*client.SubscriptionInUseError](t, <-start(client.Concurrent))
		second := start(client.TakeOver)
		wantAs[*client.SubscriptionInUseError](t, <-first)
		standby := start(client.WaitForFree)
		must(t, subs.Update(ctx, client.Subscription{Name: name, Query: "from Members where Name != ''"}))
		<-time.After(30 * time.Second)
		storeMembers(t, store, "ann")
		<-time.After(time.Second)
		status, err := subs.Status(ctx, name)
		if err != nil || status.Name != name || status.Owner != "A" || status.Delivered != 1 || len(status.Workers) != 2 || len(second)+len(standby) > 0 {
			t.Fatalf("status = %+v, %v with %d second and %d standby deliveries, want name %q, owner A, 1 delivered, 2 workers and no such deliveries", status, err, len(second), len(standby), name)
		}
		must(t, subs.Drop(ctx, name, "TakeOver"))
		wantAs[*client.SubscriptionClosedError](t, <-second)
		must(t, subs.Delete(ctx, name))
		wantAs[*client.SubscriptionMissingError](t, <-standby)
		wantAs[*client.SubscriptionMissingError](t, <-start(client.OpenIfFree))
	})
}

// The handler takes 10 seconds, twice the visibility timeout, so it calls Batch.Extend to prolong
// that timeout. It fails members/bo with a delay of 20 seconds, which starts when the handler
// returns, so the second attempt comes after 30 seconds. With Retries set to 2, that attempt is the
// last: members/bo must then be the only dead letter, with the error "no stock" and 2 attempts.
//
// Each delivery is recorded as the ID, the number of the attempt, and the time since the start.
func TestConsume_FailsItemsAndExtends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := rookerytest.New(t)
		subs := store.Subscriptions()
		name, err := subs.Create(t.Context(), client.Subscription{Query: "from Members", Retries: 2, VisibilityTimeout: 5 * time.Second})
		must(t, err)
		storeMembers(t, store, "ann", "bo")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var got []string
		start := time.Now()
		err = client.Consume(ctx, store, name, client.WorkerOptions{}, func(ctx context.Context, b *client.Batch[member]) error {
			for _, item := range b.Items {
				if got = append(got, fmt.Sprint(item.ID, " ", item.Try, " ", time.Since(start).Truncate(10*time.Second))); item.Doc.Name == "bo" {
					item.RetryAfter(20*time.Second, errors.New("no stock"))
				}
			}
			must(t, b.Extend(ctx, 15*time.Second))
			<-time.After(10 * time.Second)
			return nil
		})
		if diff := cmp.Diff(got, []string{"members/ann 1 0s", "members/bo 1 0s", "members/bo 2 30s"}); diff != "" || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v, deliveries (-got +want):\n%s", err, diff)
		}
		dead, total, err := subs.DeadLetters(t.Context(), name, client.DeadLetterQuery{})
		if err != nil || total != 1 || dead[0].ID != "members/bo" || dead[0].Error != "no stock" || dead[0].Tries != 2 {
			t.Errorf(`dead letters = %+v, %v (total %d), want only members/bo with error "no stock" after 2 tries`, dead, err, total)
		}
		for _, want := range []int64{1, 0} {
			if n, err := subs.Discard(t.Context(), name, "members/bo"); n != want || err != nil {
				t.Errorf("discarded %d, %v; want %d", n, err, want)
			}
		}
	})
}

// The subscription "all" includes the document whose ID is in the field Name, so the test renames
// ann to "names/ann". That subscription delivers members/ann twice: first the document, which the
// handler deletes, and then the deletion.
func TestConsume_SeesIncludesDeletesAndRevisions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, ctx := rookerytest.New(t), t.Context()
		must(t, store.ConfigureRevisions(ctx, &client.RevisionsPolicy{}, nil))
		for _, def := range []client.Subscription{
			{Name: "all", Query: "from Members as m include m.Name, counters(), timeseries('Pulse', last(1))", Deletes: true},
			{Name: "revisions", Query: "from Members (Revisions = true)"},
		} {
			must(t, store.Subscriptions().CreateOrUpdate(ctx, def))
		}
		s, ann := store.Session(), &member{Name: "ann"}
		must(t, errors.Join(s.Store(ctx, ann, "members/ann", client.InCollection("Members")), s.SaveChanges(ctx)))
		ann.Name = "names/ann"
		must(t, errors.Join(s.Store(ctx, &member{Name: "Anna"}, ann.Name, client.InCollection("Names")), s.SaveChanges(ctx)))
		pairs := catchUp[client.RevisionPair[member]](t, store, "revisions", nil)
		if len(pairs) != 2 || pairs[0].Doc.Previous != nil || *pairs[1].Doc.Previous != (member{"members/ann", "ann"}) || *pairs[1].Doc.Current != *ann {
			t.Errorf("revision pairs = %+v, want the creation and then the rename", pairs)
		}

		must(t, errors.Join(s.Counters(ann.ID).Increment("Likes", 3), s.TimeSeries(ann.ID, "Pulse").Append(time.Now(), 72), s.SaveChanges(ctx)))
		wantItems(t, catchUp(t, store, "all", func(b *client.Batch[member]) {
			if b.Items[0].Deleted {
				return
			}
			s, err := b.Session()
			must(t, err)
			includedDoc, _, err1 := client.Load[member](ctx, s, "names/ann")
			counters, err2 := b.Counters(ann.ID)
			pulse, err3 := b.TimeSeries(ann.ID, "pulse")
			must(t, errors.Join(err1, err2, err3))
			if includedDoc.Name != "Anna" || s.Requests() != 0 || counters["likes"] != 3 || len(pulse) != 1 || pulse[0].Values[0] != 72 {
				t.Errorf("includes = %v, %v and %v after %d requests, want Anna, 3 likes and pulse 72 after 0", includedDoc, counters, pulse, s.Requests())
			}
			must(t, errors.Join(s.Delete(b.Items[0].Doc), s.SaveChanges(ctx)))
		}), "members/ann", "members/ann")

		pairs = catchUp[client.RevisionPair[member]](t, store, "revisions", nil)
		if last := pairs[len(pairs)-1].Doc; last.Current != nil || *last.Previous != *ann {
			t.Errorf("last revision pair = %+v, want the deletion, without the option Deletes", last)
		}
	})
}
