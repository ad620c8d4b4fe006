package running_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query/running"
)

func TestKill_CancelsOnlyThatQuery(t *testing.T) {
	var l running.Registry
	unblocked := 0
	begin := func(db, text string) (context.Context, *running.Query) {
		return l.Begin(t.Context(), running.Spec{Database: db, Text: text}, func() { unblocked++ })
	}
	_, first := begin("a", "one")
	ctx, second := begin("a", "two")
	other, third := begin("b", "three")
	second.SetIndex("Index")
	for _, wrong := range []struct {
		db, index string
		id        int64
	}{{"b", "", 2}, {"a", "Other", 2}, {"a", "", 4}} {
		var missing *running.NotFoundError
		if err := l.Kill(wrong.db, wrong.index, wrong.id); !errors.As(err, &missing) {
			t.Errorf("Kill(%v) = %v, want a NotFoundError", wrong, err)
		}
	}
	if err := l.Kill("a", "Index", 2); err != nil {
		t.Fatal(err)
	}
	if ctx.Err() == nil || other.Err() != nil || unblocked != 1 {
		t.Errorf("after Kill: context error %v, other query's context error %v, %d unblock calls; want only the first canceled, and 1 call", ctx.Err(), other.Err(), unblocked)
	}
	if err := first.End(nil); err != nil {
		t.Error(err)
	}
	var killed *running.KilledError
	if err := second.End(ctx.Err()); !errors.As(err, &killed) || killed.ID != 2 {
		t.Errorf("End() of the killed query = %v, want a KilledError with ID 2", err)
	}
	if list := l.List(""); len(list) != 1 || list[0].Text != "three" || len(l.List("a")) != 0 {
		t.Errorf("List() = %v, want only the queries that have not ended", list)
	}
	if err := third.End(context.Canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("End() of the query that was not killed = %v, want context.Canceled", err)
	}
}

// Many goroutines begin, list, kill and end queries concurrently. The race detector checks the
// locking.
func TestRegistry_ConcurrentUse(t *testing.T) {
	var l running.Registry
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 500 {
				_, q := l.Begin(t.Context(), running.Spec{Database: "a"}, nil)
				q.SetIndex("x")
				for _, s := range l.List("a") {
					_ = l.Kill("a", "", s.ID)
				}
				if q.End(context.Canceled) == nil {
					t.Error("End(context.Canceled) = nil, want an error")
				}
			}
		})
	}
	wg.Wait()
	if left := l.List(""); len(left) != 0 {
		t.Errorf("List() = %v, want only the queries that have not ended", left)
	}
}

// BenchmarkBegin measures the cost that registration adds to every query.
func BenchmarkBegin(b *testing.B) {
	var l running.Registry
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	spec := running.Spec{Database: "a", Text: "from Users", StartedAt: time.Now()}
	b.ReportAllocs()
	for b.Loop() {
		_, q := l.Begin(ctx, spec, func() {})
		q.SetIndex("x")
		_ = q.End(nil)
	}
}
