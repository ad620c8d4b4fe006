package operation_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// compactSpec has no Database, so it describes an operation of the server. mustStart and wantState
// work with such operations, which are looked up under the empty database name.
var compactSpec = operation.Spec{Kind: "Compact", Description: "Shop"}

func newRegistry(t *testing.T) *operation.Registry {
	t.Helper()
	r := operation.New(operation.Options{Now: time.Now, Logger: slog.New(slog.DiscardHandler), FS: memfs.New(), Path: "ids"})
	t.Cleanup(r.Close)
	return r
}

func mustStart(t *testing.T, r *operation.Registry, work operation.Work) operation.ID {
	t.Helper()
	id, err := r.Start(compactSpec, work)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func wantState(t *testing.T, r *operation.Registry, id operation.ID, want operation.State) operation.Status {
	t.Helper()
	s, err := r.Status("", id)
	if err != nil || s.State != want || s.ID != id {
		t.Errorf("operation %d is %+v, %v, want %v", id, s, err, want)
	}
	return s
}

func wantKind(t *testing.T, err error, want fault.Kind) {
	t.Helper()
	if err == nil || fault.Of(err) != want {
		t.Errorf("got %v of kind %v, want %v", err, fault.Of(err), want)
	}
}

// waitForCancel is a Work that blocks until its context is canceled.
func waitForCancel(ctx context.Context, _ func(any)) (any, error) {
	<-ctx.Done()
	return nil, fmt.Errorf("work: %w", ctx.Err())
}

func TestStart_ReportsAndCompletes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		proceed := make(chan struct{})
		id := mustStart(t, r, func(_ context.Context, report func(any)) (any, error) {
			report("half")
			<-proceed
			return "all", nil
		})
		synctest.Wait()
		if s := wantState(t, r, id, operation.InProgress); s.Progress != "half" || s.Kind != "Compact" || s.StartedAt.IsZero() {
			t.Errorf("Status = %+v, want Progress half, Kind Compact and a StartedAt while InProgress; Result all and an EndedAt once Completed", s)
		}
		close(proceed)
		synctest.Wait()
		if s := wantState(t, r, id, operation.Completed); s.Result != "all" || s.EndedAt.IsZero() {
			t.Errorf("Status = %+v, want Progress half, Kind Compact and a StartedAt while InProgress; Result all and an EndedAt once Completed", s)
		}
	})
}

func TestStart_ErrorsAndPanicsAreFaulted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		errBroken := errors.New("broken")
		failing := mustStart(t, r, func(context.Context, func(any)) (any, error) { return nil, errBroken })
		panicking := mustStart(t, r, func(context.Context, func(any)) (any, error) { panic("defect") })
		synctest.Wait()
		if s := wantState(t, r, failing, operation.Faulted); !errors.Is(s.Err, errBroken) {
			t.Errorf("error = %v, want the error that the work returned", s.Err)
		}
		wantKind(t, wantState(t, r, panicking, operation.Faulted).Err, fault.Internal)
	})
}

// Kill cancels only the given operation, and is idempotent.
func TestKill_CancelsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		id := mustStart(t, r, waitForCancel)
		other := mustStart(t, r, waitForCancel)
		if err := r.Kill("", id); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		wantState(t, r, id, operation.Canceled)
		wantState(t, r, other, operation.InProgress)
		if err := r.Kill("", id); err != nil {
			t.Errorf("second Kill = %v, want nil", err)
		}
		// ID 1 was never issued, because IDs start at the current time in milliseconds.
		wantKind(t, r.Kill("", 1), fault.NotFound)
	})
}

// Work that completes despite Kill is Completed: the state reflects what actually happened.
func TestKill_WorkThatCompletesAnywayIsCompleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		proceed := make(chan struct{})
		id := mustStart(t, r, func(context.Context, func(any)) (any, error) { <-proceed; return 1, nil })
		if err := r.Kill("", id); err != nil {
			t.Error(err)
		}
		if s := wantState(t, r, id, operation.InProgress); !s.Cancelling {
			t.Error("Cancelling = false after Kill, want true")
		}
		close(proceed)
		synctest.Wait()
		if s := wantState(t, r, id, operation.Completed); s.Cancelling {
			t.Error("Cancelling = true after the work returned, want false")
		}
	})
}

func TestReserve_IssuesIDsForLaterWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		id := r.Reserve("Shop")
		if s, err := r.Status("Shop", id); err != nil || s.State != operation.InProgress {
			t.Errorf("Status of a reserved ID = %+v, %v, want InProgress", s, err)
		}
		importSpec := operation.Spec{Database: "Shop", Kind: "Import"}
		wantKind(t, r.StartWithID(id, operation.Spec{Database: "Other"}, waitForCancel), fault.Conflict)
		if err := r.StartWithID(id, importSpec, waitForCancel); err != nil {
			t.Fatal(err)
		}
		wantKind(t, r.StartWithID(id, importSpec, waitForCancel), fault.Conflict)
		wantKind(t, r.StartWithID(id+1, importSpec, waitForCancel), fault.Conflict)
		killed := r.Reserve("Shop")
		if err := r.Kill("Shop", killed); err != nil {
			t.Fatal(err)
		}
		wantKind(t, r.StartWithID(killed, importSpec, waitForCancel), fault.Conflict)
		if s, err := r.Status("Shop", killed); err != nil || s.State != operation.Canceled {
			t.Errorf("Status of a killed reservation = %+v, %v, want Canceled", s, err)
		}
	})
}

func TestStatus_IsScopedToDatabase(t *testing.T) {
	r := newRegistry(t)
	id, err := r.Start(operation.Spec{Database: "Shop"}, waitForCancel)
	if err != nil {
		t.Fatal(err)
	}
	for _, database := range []string{"", "Other"} {
		_, err := r.Status(database, id)
		wantKind(t, err, fault.NotFound)
		wantKind(t, r.Kill(database, id), fault.NotFound)
		if list := r.List(database); len(list) != 0 {
			t.Errorf("List(%q) = %v, want none", database, list)
		}
	}
	if list := r.List("Shop"); len(list) != 1 || list[0].ID != id {
		t.Errorf("List(Shop) = %v, want only the started operation", list)
	}
}

// A finished operation is retained for finishedRetention, which is one hour. A running operation
// never expires.
func TestStatus_FinishedOperationsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		id := mustStart(t, r, func(context.Context, func(any)) (any, error) { return nil, nil })
		running := mustStart(t, r, waitForCancel)
		time.Sleep(59 * time.Minute) //nolint:forbidigo // virtual time
		wantState(t, r, id, operation.Completed)
		time.Sleep(2 * time.Minute) //nolint:forbidigo // virtual time
		_, err := r.Status("", id)
		wantKind(t, err, fault.NotFound)
		wantState(t, r, running, operation.InProgress)
	})
}

// A second registry simulates the restarted server. IDs must fit the 32-bit integers into which
// the official Java client decodes them.
func TestIDs_AreUniqueAcrossRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before := newRegistry(t)
		var mu sync.Mutex
		var ids []operation.ID
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				id := before.Reserve("Shop")
				mu.Lock()
				defer mu.Unlock()
				ids = append(ids, id)
			})
		}
		wg.Wait()
		slices.Sort(ids)
		if len(slices.Compact(ids)) != 20 {
			t.Errorf("Reserve returned %v, want 20 distinct IDs", ids)
		}
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		after := newRegistry(t)
		if id := after.Reserve("Shop"); id <= ids[19] || id >= 1<<31 {
			t.Errorf("first ID after a restart = %d, want above %d and below 2^31", id, ids[19])
		}
	})
}

func TestClose_CancelsAllAndRejectsNewOperations(t *testing.T) {
	r := newRegistry(t)
	id := mustStart(t, r, waitForCancel)
	r.Close()
	wantState(t, r, id, operation.Canceled)
	_, err := r.Start(compactSpec, waitForCancel)
	wantKind(t, err, fault.Unavailable)
}

// The test starts runningMax (1,000) operations, and then one more.
func TestStart_LimitsRunningOperations(t *testing.T) {
	r := newRegistry(t)
	for range 1000 {
		mustStart(t, r, waitForCancel)
	}
	_, err := r.Start(compactSpec, waitForCancel)
	wantKind(t, err, fault.Unavailable)
}

// Status must report the outcome by the time Run returns, because clients that get an error
// response ask the operation for the reason.
func TestRun_RecordsOutcomeBeforeReturning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t)
		insertSpec := operation.Spec{Database: "Shop", Kind: "BulkInsert"}
		id := r.Reserve("Shop")
		errBroken := errors.New("broken")
		_, err := r.Run(t.Context(), id, insertSpec, func(context.Context, func(any)) (any, error) { return nil, errBroken })
		if s, _ := r.Status("Shop", id); !errors.Is(err, errBroken) || s.State != operation.Faulted {
			t.Errorf("Run error = %v and Status = %+v, want both to report the error that ended the work", err, s)
		}
		_, err = r.Run(t.Context(), id, insertSpec, waitForCancel)
		wantKind(t, err, fault.Conflict)

		killed := r.Reserve("Shop")
		go func() {
			synctest.Wait()
			if err := r.Kill("Shop", killed); err != nil {
				t.Error(err)
			}
		}()
		_, err = r.Run(t.Context(), killed, insertSpec, waitForCancel)
		if s, _ := r.Status("Shop", killed); !errors.Is(err, context.Canceled) || s.State != operation.Canceled {
			t.Errorf("Run error = %v and Status = %+v, want both to report the error that ended the work", err, s)
		}
		canceledCtx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := r.Run(canceledCtx, r.Reserve("Shop"), insertSpec, waitForCancel); !errors.Is(err, context.Canceled) {
			t.Errorf("error = %v, want the error that the work returned", err)
		}
	})
}

func TestIDs_AreUniqueWhenIssuedFasterThanTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := operation.Options{Now: time.Now, Logger: slog.New(slog.DiscardHandler), FS: memfs.New(), Path: "ids"}
		var last operation.ID
		for _, count := range []int{1, 10_005, 0, 1, 1} {
			r := operation.New(o) // The previous registry is not closed, as in a crash.
			for range count {
				id := r.Reserve("Shop")
				if id <= last {
					t.Fatalf("got ID %d after %d", id, last)
				}
				last = id
			}
		}
	})
}
