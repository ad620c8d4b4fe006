package running_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query/running"
)

// The three queries get the IDs 1, 2 and 3. Kill must not find query 2 under the wrong database or
// the wrong index, nor a query 4. With the right arguments, it must affect query 2 only.
func TestKill_CancelsOnlyThatQuery(t *testing.T) {
	var registry running.Registry
	unblocked := 0
	begin := func(db, text string) (context.Context, *running.Query) {
		return registry.Begin(t.Context(), running.Spec{Database: db, Text: text}, func() { unblocked++ })
	}
	_, first := begin("a", "one")
	ctx, second := begin("a", "two")
	otherCtx, third := begin("b", "three")
	second.SetIndex("Index")
	for _, wrong := range []struct {
		db, index string
		id        int64
	}{{"b", "", 2}, {"a", "Other", 2}, {"a", "", 4}} {
		var notFound *running.NotFoundError
		if err := registry.Kill(wrong.db, wrong.index, wrong.id); !errors.As(err, &notFound) {
			t.Errorf("Kill(%v) = %v, want a NotFoundError", wrong, err)
		}
	}
	if err := registry.Kill("a", "Index", 2); err != nil {
		t.Fatal(err)
	}
	if ctx.Err() == nil || otherCtx.Err() != nil || unblocked != 1 {
		t.Errorf("after Kill: context error %v, other query's context error %v, %d unblock calls; want only the killed query canceled, and 1 call", ctx.Err(), otherCtx.Err(), unblocked)
	}
	if err := first.End(nil); err != nil {
		t.Error(err)
	}
	var killed *running.KilledError
	if err := second.End(ctx.Err()); !errors.As(err, &killed) || killed.ID != 2 {
		t.Errorf("End() of the killed query = %v, want a KilledError with ID 2", err)
	}
	if list := registry.List(""); len(list) != 1 || list[0].Text != "three" || len(registry.List("a")) != 0 {
		t.Errorf("List() = %v, want only the queries that have not ended", list)
	}
	if err := third.End(context.Canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("End() of the query that was not killed = %v, want context.Canceled", err)
	}
}

// Many goroutines begin, list, kill and end queries concurrently. The race detector checks the
// locking.
func TestRegistry_ConcurrentUse(t *testing.T) {
	var registry running.Registry
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 500 {
				_, q := registry.Begin(t.Context(), running.Spec{Database: "a"}, nil)
				q.SetIndex("x")
				for _, s := range registry.List("a") {
					_ = registry.Kill("a", "", s.ID)
				}
				if q.End(context.Canceled) == nil {
					t.Error("End(context.Canceled) = nil, want an error")
				}
			}
		})
	}
	wg.Wait()
	if remaining := registry.List(""); len(remaining) != 0 {
		t.Errorf("List() = %v, want only the queries that have not ended", remaining)
	}
}

// BenchmarkBegin measures the cost that registration adds to every query.
func BenchmarkBegin(b *testing.B) {
	var registry running.Registry
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	spec := running.Spec{Database: "a", Text: "from Users", StartedAt: time.Now()}
	b.ReportAllocs()
	for b.Loop() {
		_, q := registry.Begin(ctx, spec, func() {})
		q.SetIndex("x")
		_ = q.End(nil)
	}
}
