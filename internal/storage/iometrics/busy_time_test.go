package iometrics_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// The interval runs from 50.5 ms to 350 ms. It contains the second half of one write, 149 whole
// writes, and the first 50 ms of a sync that starts at 300 ms.
func TestBusyTimeBetween_CountsOnlyTimeWithinInterval(t *testing.T) {
	clock := newClock()
	r, start := iometrics.New(iometrics.Options{Now: clock.read}), clock.now
	at := func(ms time.Duration) time.Time { return start.Add(ms * time.Millisecond) }
	for i := range 200 { // a 1 ms write every 2 ms
		if i == 150 {
			r.Begin(iometrics.Sync, "data", 0) // never ends
		}
		op := r.Begin(iometrics.JournalWrite, "1.journal", 4096)
		clock.advance(time.Millisecond)
		op.Done(nil)
		clock.advance(time.Millisecond)
	}
	var want iometrics.BusyTime
	want[iometrics.JournalWrite], want[iometrics.Sync] = 149500*time.Microsecond, 50*time.Millisecond
	if got := r.BusyTimeBetween(at(50).Add(time.Millisecond/2), at(350)); got != want {
		t.Errorf("BusyTimeBetween = %v, want %v", got, want)
	}
}
