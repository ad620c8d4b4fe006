package contention

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestQueues_ReleaseOneCallerAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Queues
		released := make(chan int, 2*waitersMax)
		want := func(when string, want ...int) {
			t.Helper()
			var got []int
			for synctest.Wait(); len(released) > 0; {
				got = append(got, <-released)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("%s: released %v, want %v", when, got, want)
			}
		}
		for i := range waitersMax + 2 {
			go func() {
				s.Wait(t.Context(), "a")
				released <- i
			}()
			synctest.Wait()
		}
		want("at once", 0, waitersMax+1)
		s.Release("b")
		want("after a commit of another key")
		s.Release("a")
		want("after a commit", 1)
		<-time.After(2 * releaseInterval)
		want("without commits", 2, 3)

		<-time.After(waitersMax * releaseInterval)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.HasWaiters() || len(s.byKey) > 0 {
			t.Error("the queue has not ended")
		}
	})
}
