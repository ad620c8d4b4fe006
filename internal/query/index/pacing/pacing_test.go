package pacing_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/query/index/pacing"
)

func TestPacer_DelaysOnlySustainedWrites(t *testing.T) {
	const ms = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		p := pacing.NewPacer()
		wantDelay := func(name string, batches, indexes int, want time.Duration, during func()) {
			t.Helper()
			var got time.Duration
			for range batches {
				<-time.After(ms)
				p.BeginBatch()
				during()
				p.RecordCommit(12, indexes)
				start := time.Now()
				p.Wait(t.Context())
				got = time.Since(start)
			}
			if got != want {
				t.Errorf("%s: delay = %v, want %v", name, got, want)
			}
		}
		nothing := func() {}
		wantDelay("burst", 90, 5, 0, nothing)
		wantDelay("sustained", 20, 5, 50*ms, nothing)
		wantDelay("many indexes", 2, 500, 500*ms, nothing)
		wantDelay("queried", 1, 500, 10*ms, func() { p.ShortenDelay() })
		wantDelay("recently queried", 80, 500, 10*ms, nothing)
		wantDelay("no longer queried", 12, 500, 500*ms, nothing)
		wantDelay("waiting caller", 1, 5, 0, p.SkipDelay)
		wantDelay("after a waiting caller", 1, 5, 0, nothing)
		wantDelay("sustained again", 110, 1, 10*ms, nothing)
		<-time.After(700 * ms)
		wantDelay("after a pause", 1, 1, 0, nothing)
	})
}

func TestAccount_RunsPostponedBatchesInTurn(t *testing.T) {
	const ms = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		budget := pacing.NewBudget(2, 1, 0)
		postponed := func() *pacing.Pacer {
			p := pacing.NewPacer()
			for range 120 {
				<-time.After(ms)
				p.BeginBatch()
				p.RecordCommit(12, 50)
			}
			p.Wait(t.Context())
			return p
		}
		wantWait := func(name string, p *pacing.Pacer, want time.Duration, meanwhile func(*pacing.Pacer)) {
			t.Helper()
			defer time.AfterFunc(30*ms, func() { meanwhile(p) }).Stop()
			start := time.Now()
			budget.NewAccount().WaitForTurn(t.Context(), p)
			if got := time.Since(start); got != want {
				t.Errorf("%s: waited %v, want %v", name, got, want)
			}
		}
		holder := budget.NewAccount()
		holder.WaitForTurn(t.Context(), postponed())
		wantWait("not postponed", pacing.NewPacer(), 0, func(*pacing.Pacer) {})
		wantWait("behind a slow batch", postponed(), time.Second, func(*pacing.Pacer) {})
		wantWait("waiting caller", postponed(), 30*ms, (*pacing.Pacer).SkipDelay)
		wantWait("queried", postponed(), 30*ms, func(p *pacing.Pacer) { p.ShortenDelay() })
		wantWait("next in turn", postponed(), 30*ms, func(*pacing.Pacer) { holder.ReleaseSlot() })
	})
}

func TestAccount_WaitsForSlotOnlyAfterLackingOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := pacing.NewBudget(2, 1, 0)
		a, b, c := budget.NewAccount(), budget.NewAccount(), budget.NewAccount()
		if !a.TryAcquireSlot() || !b.TryAcquireSlot() {
			t.Fatal("a free slot was refused")
		}
		c.WaitForSlot(t.Context(), pacing.NewPacer())
		if c.TryAcquireSlot() {
			t.Fatal("got a third slot of two")
		}
		go c.WaitForSlot(t.Context(), pacing.NewPacer())
		synctest.Wait()
		a.ReleaseSlot()
		synctest.Wait()
		if a.TryAcquireSlot() || !c.TryAcquireSlot() {
			t.Error("the released slot did not go to the waiting account")
		}
	})
}

func TestAccount_RetainsShareOfExceededBudget(t *testing.T) {
	budget := pacing.NewBudget(2, 1, 100)
	a, b := budget.NewAccount(), budget.NewAccount()
	for i, step := range []struct {
		account *pacing.Account
		bytes   int64
		want    bool
	}{{a, 90, true}, {b, 50, true}, {a, 90, false}, {b, 100, true}, {a, 30, true}, {b, 101, false}} {
		if got := step.account.Retain(step.bytes, 2); got != step.want {
			t.Errorf("step %d: Retain(%d) = %v, want %v", i, step.bytes, got, step.want)
		}
	}
}

func TestAccount_StopsWaitingForAWaitingCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := pacing.NewBudget(2, 1, 0)
		budget.NewAccount().TryAcquireSlot()
		budget.NewAccount().TryAcquireSlot()
		account, pacer := budget.NewAccount(), pacing.NewPacer()
		account.TryAcquireSlot()
		go pacer.SkipDelay()
		account.WaitForSlot(t.Context(), pacer)
		if account.TryAcquireSlot() {
			t.Error("got a third slot of two")
		}
	})
}

func TestAccount_WaitsForRequiredSlotDespiteWaitingCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := pacing.NewBudget(2, 1, 0)
		other, account, pacer := budget.NewAccount(), budget.NewAccount(), pacing.NewPacer()
		other.TryAcquireSlot()
		budget.NewAccount().TryAcquireSlot()
		account.RequireSlot()
		pacer.SkipDelay()
		go account.WaitForSlot(t.Context(), pacer)
		synctest.Wait()
		other.ReleaseSlot()
		synctest.Wait()
		if other.TryAcquireSlot() || !account.RequireSlot() {
			t.Error("the released slot did not go to the waiting account")
		}
	})
}

func TestAccount_LetsOneIndexExceedTheBudgetBesideIdleOnes(t *testing.T) {
	budget := pacing.NewBudget(2, 1, 100)
	idle, build, secondBuild := budget.NewAccount(), budget.NewAccount(), budget.NewAccount()
	if !idle.Retain(10, 3) || !build.Retain(150, 3) {
		t.Error("the only busy index must release its memory")
	}
	if secondBuild.Retain(150, 3) {
		t.Error("two indexes may exceed the budget")
	}
}

func TestAccount_SharesInProportionToSize(t *testing.T) {
	budget := pacing.NewBudget(2, 1, 100)
	a, b := budget.NewAccount(), budget.NewAccount()
	for i, step := range []struct {
		account          *pacing.Account
		indexBytes, want int64
	}{{a, 0, 0}, {a, 10, 100}, {b, 30, 75}, {a, 10, 25}, {a, 90, 75}} {
		if got := step.account.Share(100, step.indexBytes); got != step.want {
			t.Errorf("step %d: Share(100, %d) = %d, want %d", i, step.indexBytes, got, step.want)
		}
	}
	a.Close()
	if got := b.Share(100, 30); got != 100 {
		t.Errorf("Share of the last account = %d, want 100", got)
	}
}
