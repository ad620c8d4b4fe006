package iometrics_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"pgregory.net/rapid"
)

// fakeClock is a clock that tests advance manually.
type fakeClock struct{ now time.Time }

func newClock() *fakeClock { return &fakeClock{time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)} }

func (c *fakeClock) read() time.Time { return c.now }

func (c *fakeClock) advance(d time.Duration) { c.now = c.now.Add(d) }

// No matter how operations overlap, the recorder retains the newest events, and its statistics
// count all events, including the overwritten ones.
func TestRecorder_MatchesListOfEvents(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		clock := newClock()
		m := &model{t: t, clock: clock, recorder: iometrics.New(iometrics.Options{Now: clock.read}), totals: map[iometrics.Kind]iometrics.Totals{}}
		t.Repeat(map[string]func(*rapid.T){"begin": m.begin, "end": m.end, "burst": m.burst, "": m.check})
	})
}

// model drives a Recorder and keeps the results that it should report: a list of all events, and
// their totals.
type model struct {
	t        *rapid.T
	clock    *fakeClock
	recorder *iometrics.Recorder
	running  []runningOp
	events   []iometrics.Event
	totals   map[iometrics.Kind]iometrics.Totals
}

type runningOp struct {
	op      iometrics.Op
	event   iometrics.Event
	tracked bool // Recorder.Running lists the operation: fewer than 16 (runningMax) were listed when it began
}

func (m *model) begin(t *rapid.T) {
	e := iometrics.Event{
		Kind: rapid.SampledFrom(iometrics.Kinds()).Draw(t, "kind"), File: rapid.SampledFrom([]string{"data", "header.one"}).Draw(t, "file"),
		Bytes: rapid.Int64Range(0, 1<<40).Draw(t, "bytes"), Start: m.clock.now,
	}
	tracked := len(m.recorder.Running()) < 16
	m.running = append(m.running, runningOp{m.recorder.Begin(e.Kind, e.File, e.Bytes), e, tracked})
}

func (m *model) end(t *rapid.T) {
	if len(m.running) == 0 {
		t.Skip("no operation is running")
	}
	i := rapid.IntRange(0, len(m.running)-1).Draw(t, "operation")
	m.clock.advance(time.Duration(rapid.Int64Range(0, int64(3*time.Second)).Draw(t, "elapsed")))
	r := m.running[i]
	m.running = append(m.running[:i], m.running[i+1:]...)
	var err error
	if r.event.Failed = rapid.Bool().Draw(t, "fails"); r.event.Failed {
		err = errors.New("injected error")
	}
	r.op.Done(err)
	m.recordEnd(r.event)
}

// burst records up to a full ring of events, so that older events are overwritten.
func (m *model) burst(t *rapid.T) {
	e := iometrics.Event{Kind: iometrics.JournalWrite, File: "journals/1", Bytes: 4096}
	for range rapid.IntRange(1, iometrics.EventsMax).Draw(t, "events") {
		e.Start = m.clock.now
		op := m.recorder.Begin(e.Kind, e.File, 0)
		m.clock.advance(100 * time.Microsecond)
		op.DoneBytes(e.Bytes, nil)
		m.recordEnd(e)
	}
}

func (m *model) recordEnd(e iometrics.Event) {
	e.Sequence, e.Duration = uint64(len(m.events)+1), m.clock.now.Sub(e.Start)
	m.events = append(m.events, e)
	total := m.totals[e.Kind]
	total.Kind = e.Kind
	total.Count++
	total.Bytes += e.Bytes
	total.Time += e.Duration
	total.Longest = max(total.Longest, e.Duration)
	if e.Failed {
		total.Failed++
	}
	if e.Duration >= iometrics.DefaultSlowAfter && e.Kind < iometrics.Flush {
		total.Slow++
	}
	total.Histogram.Observe(e.Duration)
	m.totals[e.Kind] = total
}

// check compares the recorder's events, totals and running operations with the model. The limits 31
// and 33 are on either side of the 32 events (copyEventsMax) that Since copies at once.
func (m *model) check(t *rapid.T) {
	after := uint64(rapid.IntRange(0, len(m.events)).Draw(t, "after"))
	limit := rapid.SampledFrom([]int{0, 1, 31, 33, 100, iometrics.EventsMax}).Draw(t, "limit")
	got, lost := m.recorder.Since(after, limit, nil)
	want := m.events[after:]
	var wantLost uint64
	if len(want) > iometrics.EventsMax {
		wantLost = uint64(len(want) - iometrics.EventsMax)
		want = want[wantLost:]
	}
	want = want[:min(limit, len(want))]
	if limit == 0 {
		wantLost = 0
	}
	if lost != wantLost || len(got) != len(want) {
		t.Fatalf("since %d: %d events, %d lost; want %d and %d", after, len(got), lost, len(want), wantLost)
	}
	for i := range got {
		if got[i] != want[i] {
			t.Fatalf("event since %d (-want +got):\n%s", after, cmp.Diff(want[i], got[i]))
		}
	}
	for _, total := range m.recorder.Totals() {
		if diff := cmp.Diff(m.totals[total.Kind], total); diff != "" {
			t.Fatalf("totals (-want +got):\n%s", diff)
		}
	}
	tracked := 0
	for _, r := range m.running {
		if r.tracked {
			tracked++
		}
	}
	if n := len(m.recorder.Running()); n != tracked {
		t.Fatalf("%d operations are running, want %d", n, tracked)
	}
}

// A minute's statistics are kept for an hour, and are not confused with the minute an hour later,
// which reuses the slot.
func TestRecorder_AssignsEventsToMinuteOfTheirEnd(t *testing.T) {
	clock := newClock()
	r := iometrics.New(iometrics.Options{Now: clock.read})
	record := func(took time.Duration, bytes int64) {
		op := r.Begin(iometrics.DataWrite, "data", bytes)
		clock.advance(took)
		op.Done(nil)
	}
	record(time.Second, 10)
	record(2*time.Second, 20)
	record(time.Minute, 30) // ends in the next minute
	begin := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	want := []iometrics.Minute{
		{Kind: iometrics.DataWrite, Start: begin, Count: 2, Bytes: 30, Time: 3 * time.Second, Longest: 2 * time.Second},
		{Kind: iometrics.DataWrite, Start: begin.Add(time.Minute), Count: 1, Bytes: 30, Time: time.Minute, Longest: time.Minute},
	}
	if diff := cmp.Diff(want, r.Minutes()); diff != "" {
		t.Error(diff)
	}
	clock.advance(59 * time.Minute)
	if diff := cmp.Diff(want[1:], r.Minutes()); diff != "" {
		t.Errorf("an hour after the first minute (-want +got):\n%s", diff)
	}
	record(0, 1)
	want = append(want[1:], iometrics.Minute{Kind: iometrics.DataWrite, Start: begin.Add(time.Hour), Count: 1, Bytes: 1})
	if diff := cmp.Diff(want, r.Minutes()); diff != "" {
		t.Errorf("after reusing the first minute's slot (-want +got):\n%s", diff)
	}
}

// Concurrent readers see every event of many concurrent writers exactly once. Each writer uses its
// own number, from 1, as the size of its events.
func TestRecorder_IsSafeForConcurrentUse(t *testing.T) {
	// There are more writers than the recorder can track as running, but fewer events than the ring
	// holds, so no event is lost.
	const writers, eventsPerWriter = 20, 300
	r := iometrics.New(iometrics.Options{Now: time.Now})
	var writing, reading sync.WaitGroup
	stop := make(chan struct{})
	for range 2 {
		reading.Go(func() {
			var seen uint64
			for done := false; !done; {
				select {
				case <-stop:
					done = true
				default:
				}
				events, lost := r.Since(seen, iometrics.EventsMax, nil)
				for _, e := range events {
					if seen++; e.Sequence != seen || e.Bytes < 1 || e.Bytes > writers {
						t.Errorf("got event %d of %d bytes, want event %d with a size that one of the writers used", e.Sequence, e.Bytes, seen)
						return
					}
				}
				if lost > 0 {
					t.Errorf("%d events lost", lost)
				}
				_, _, _ = r.Totals(), r.Minutes(), r.Running()
			}
		})
	}
	for w := range writers {
		writing.Go(func() {
			for range eventsPerWriter {
				r.Begin(iometrics.JournalWrite, "journals/1", int64(w+1)).Done(nil)
			}
		})
	}
	writing.Wait()
	close(stop)
	reading.Wait()
	if total := r.Totals()[0]; total.Count != writers*eventsPerWriter || total.Bytes != eventsPerWriter*writers*(writers+1)/2 {
		t.Errorf("Totals = %d events and %d bytes, want all that the writers recorded", total.Count, total.Bytes)
	}
	if running := r.Running(); len(running) != 0 {
		t.Errorf("Running() = %v, want none", running)
	}
}

// Recording must not add allocations to a commit.
func TestRecorder_DoesNotAllocate(t *testing.T) {
	r := iometrics.New(iometrics.Options{Now: time.Now})
	record := func() { r.Begin(iometrics.JournalWrite, "journals/1", 4096).Done(nil) }
	for range iometrics.EventsMax {
		record()
	}
	if n := testing.AllocsPerRun(1000, record); n != 0 {
		t.Errorf("%v allocations per event, want 0", n)
	}
}

// A Watch reports an operation once while it hangs, and once when it completes after being slow.
//
// The hanging sync and the flush become events 1 and 2. SlowMax+5 slow syncs follow, which makes
// SlowMax+6 slow operations in all. Only the last SlowMax of them are listed, starting with event 8.
func TestWatch_ReportsEachSlowOperationOnce(t *testing.T) {
	clock := newClock()
	r := iometrics.New(iometrics.Options{Now: clock.read, SlowAfter: 5 * time.Second})
	watch := r.Watch()
	wantPoll := func(hanging, ended int) {
		t.Helper()
		h, e := watch.Poll()
		if len(h) != hanging || len(e) != ended {
			t.Errorf("hanging %v, ended %v; want %d and %d", h, e, hanging, ended)
		}
	}
	hangingSync := r.Begin(iometrics.Sync, "data", 0)
	flush := r.Begin(iometrics.Flush, "data", 0)
	wantPoll(0, 0)
	clock.advance(5 * time.Second)
	if r.SlowCount() != 0 {
		t.Error("counted as slow before the first poll")
	}
	wantPoll(1, 0)
	wantPoll(0, 0)
	if r.SlowCount() != 1 {
		t.Errorf("SlowCount() = %d while one operation hangs, want 1", r.SlowCount())
	}
	hangingSync.Done(nil)
	flush.Done(nil) // a flush never counts as slow: its duration depends on the amount of work
	wantPoll(0, 1)
	wantPoll(0, 0)
	for range iometrics.SlowMax + 5 {
		op := r.Begin(iometrics.Sync, "data", 0)
		clock.advance(time.Minute)
		op.Done(nil)
	}
	wantPoll(0, iometrics.SlowMax)
	if n := r.SlowCount(); n != iometrics.SlowMax+6 {
		t.Errorf("%d slow operations, want %d", n, iometrics.SlowMax+6)
	}
	slow := r.Slow()
	if len(slow) != iometrics.SlowMax || slow[0].Sequence != 2+6 || slow[len(slow)-1].Sequence != r.Last() {
		t.Errorf("Slow() has %d events starting at sequence %d, want the last SlowMax, starting at 8", len(slow), slow[0].Sequence)
	}
}
