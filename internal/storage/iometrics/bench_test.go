package iometrics_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// BenchmarkRecord measures the overhead that Begin and Done add to a write.
func BenchmarkRecord(b *testing.B) {
	stopped := time.Unix(1_700_000_000, 0)
	for name, now := range map[string]func() time.Time{
		"clock=stopped": func() time.Time { return stopped },
		"clock=real":    time.Now,
	} {
		b.Run(name, func(b *testing.B) {
			r := iometrics.New(iometrics.Options{Now: now})
			for range iometrics.EventsMax { // grow the ring to its final size
				r.Begin(iometrics.JournalWrite, "journals/1", 4096).Done(nil)
			}
			b.ReportAllocs()
			for b.Loop() {
				r.Begin(iometrics.JournalWrite, "journals/1", 4096).Done(nil)
			}
		})
	}
}

// BenchmarkRecord_WhileRead is like BenchmarkRecord, with a concurrent reader that copies the whole
// ring in a loop.
func BenchmarkRecord_WhileRead(b *testing.B) {
	r := iometrics.New(iometrics.Options{Now: time.Now})
	for range iometrics.EventsMax {
		r.Begin(iometrics.JournalWrite, "journals/1", 4096).Done(nil)
	}
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		var events []iometrics.Event
		for {
			select {
			case <-stop:
				return
			default:
				events, _ = r.Since(0, iometrics.EventsMax, events[:0])
			}
		}
	}()
	b.ReportAllocs()
	for b.Loop() {
		r.Begin(iometrics.JournalWrite, "journals/1", 4096).Done(nil)
	}
	close(stop)
	<-stopped
}
