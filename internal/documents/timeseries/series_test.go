package timeseries_test

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"pgregory.net/rapid"
)

// model represents a plain series as a map. A dead entry has no values.
type model map[timeseries.Instant]timeseries.Entry

// entries returns the entries between from and to in order, including dead ones if includeDead is
// set.
func (m model) entries(from, to timeseries.Instant, includeDead bool) []timeseries.Entry {
	var list []timeseries.Entry
	for _, at := range slices.Sorted(maps.Keys(m)) {
		if e := m[at]; at >= from && at <= to && (includeDead || !e.Dead) {
			list = append(list, e)
		}
	}
	return list
}

func (m model) delete(from, to timeseries.Instant) {
	for _, e := range m.entries(from, to, true) {
		m[e.At] = timeseries.Entry{At: e.At, Dead: true}
	}
}

func drawTime(t *rapid.T, label string) timeseries.Instant {
	return rapid.OneOf(
		rapid.Custom(func(t *rapid.T) timeseries.Instant {
			return start + second*timeseries.Instant(rapid.IntRange(0, 400).Draw(t, "s"))
		}),
		rapid.Custom(func(t *rapid.T) timeseries.Instant { // distant times, so that segments also end at SpanMax
			return start + 1_500_000_000*timeseries.Instant(rapid.IntRange(0, 6).Draw(t, "far"))
		})).Draw(t, label)
}

// drawRange returns a time range. It may have an open end, and is empty if its start is after its
// end.
func drawRange(t *rapid.T) (from, to timeseries.Instant) {
	from, to = drawTime(t, "from"), drawTime(t, "to")
	switch rapid.IntRange(0, 5).Draw(t, "open") {
	case 0:
		from = timeseries.InstantMin
	case 1:
		to = timeseries.InstantMax
	}
	return from, to
}

func drawBatch(t *rapid.T) []timeseries.Entry {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		return timeseries.Entry{
			At:     drawTime(t, "at"),
			Values: rapid.SliceOfN(rapid.Float64(), 1, rapid.SampledFrom([]int{1, 3, 32}).Draw(t, "n")).Draw(t, "values"),
			Tag:    rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "tag"),
		}
	}), 0, 30).Draw(t, "batch")
}

// Random appends, deletes and removals have the same effect on a series and on the model. rapid
// runs the action with the empty name after every other action, to check the invariants.
func TestSeries_MatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		store, want := &memoryStore{}, model{}
		s := timeseries.NewSeries(store, timeseries.Plain)
		updateModelAndCheck := func(c timeseries.Change, err error, updateModel func()) {
			before := len(want.entries(timeseries.InstantMin, timeseries.InstantMax, false))
			updateModel()
			after := len(want.entries(timeseries.InstantMin, timeseries.InstantMax, false))
			if err != nil || c.LiveDelta != after-before {
				t.Fatalf("got change %+v, want Live = %d and no error (error: %v)", c, after-before, err)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				batch := drawBatch(t)
				c, err := s.Append(batch)
				updateModelAndCheck(c, err, func() {
					for _, e := range batch {
						want[e.At] = e
					}
				})
			},
			"delete": func(t *rapid.T) {
				from, to := drawRange(t)
				c, err := s.Delete(from, to)
				updateModelAndCheck(c, err, func() { want.delete(from, to) })
			},
			"remove": func(t *rapid.T) {
				from, to := drawRange(t)
				c, err := s.RemoveFunc(from, to, anyEntry)
				updateModelAndCheck(c, err, func() {
					for _, e := range want.entries(from, to, true) {
						delete(want, e.At)
					}
				})
			},
			"read": func(t *rapid.T) { wantReads(t, s, want) },
			"": func(t *rapid.T) {
				wantValid(t, store)
				wantEntries(t, withoutRounds(store.allEntries(t)), want.entries(timeseries.InstantMin, timeseries.InstantMax, true))
			},
		})
	})
}

// wantReads compares the results of Range, Page, Stats, First, Last and StartOfLastN with the
// model.
func wantReads(t *rapid.T, s *timeseries.Series, want model) {
	t.Helper()
	from, to := drawRange(t)
	list := want.entries(from, to, false)
	wantEntries(t, collect(t, s.Range(from, to)), list)
	skip, size := rapid.IntRange(0, 20).Draw(t, "skip"), rapid.IntRange(-1, 20).Draw(t, "size")
	page := list[min(skip, len(list)):]
	if size >= 0 {
		page = page[:min(size, len(page))]
	}
	wantEntries(t, collect(t, s.Page(from, to, skip, size)), page)

	all := want.entries(timeseries.InstantMin, timeseries.InstantMax, false)
	st, err := s.Stats()
	if err != nil || st.Entries != len(all) || len(all) > 0 && (st.Start != all[0].At || st.End != all[len(all)-1].At) {
		t.Fatalf("Stats() = %+v, want the model's %d entries and their bounds (error: %v)", st, len(all), err)
	}
	first, ok, err := s.First()
	if err != nil || ok != (len(all) > 0) || ok && !first.Equal(all[0]) {
		t.Fatalf("First() = %v, %v, %v, want the model's first entry", first, ok, err)
	}
	last, ok, err := s.Last()
	if err != nil || ok != (len(all) > 0) || ok && !last.Equal(all[len(all)-1]) {
		t.Fatalf("Last() = %v, %v, %v, want the model's last entry", last, ok, err)
	}
	n := rapid.IntRange(1, 40).Draw(t, "last")
	at, ok, err := s.StartOfLastN(n)
	if err != nil || ok != (len(all) > 0) || ok && at != all[max(0, len(all)-n)].At {
		t.Fatalf("StartOfLastN(%d) = %v, %v, %v, want the time of the first of that many last entries in the model", n, at, ok, err)
	}
}

func TestSeries_AppendInOrderWritesOneSegmentPerCall(t *testing.T) {
	store := &memoryStore{}
	s := timeseries.NewSeries(store, timeseries.Plain)
	for i := range 3000 {
		before := store.puts
		c, err := s.Append([]timeseries.Entry{{At: start + second*timeseries.Instant(i), Values: []float64{float64(60 + i*i%31)}}})
		must(t, err)
		if store.puts != before+1 || c.LiveDelta != 1 {
			t.Fatalf("entry %d: %d puts and change %+v, want 1 put and Live 1", i, store.puts-before, c)
		}
	}
	wantValid(t, store)
	if len(store.rows) > 3 {
		t.Errorf("got %d segments, want at most 3", len(store.rows))
	}
}

// Appending in reverse order, the worst case, does not create a segment per entry.
func TestSeries_AppendInReverseFillsSegments(t *testing.T) {
	store := &memoryStore{}
	s := timeseries.NewSeries(store, timeseries.Plain)
	for i := range 2000 {
		_, err := s.Append([]timeseries.Entry{{At: start - second*timeseries.Instant(i), Values: []float64{float64(i*i%1001) / 7}}})
		must(t, err)
	}
	wantValid(t, store)
	if bytes := totalBytes(store); bytes > len(store.rows)*timeseries.SegmentBytesMax || bytes < len(store.rows)*timeseries.SegmentBytesMax*4/10 {
		t.Errorf("%d segments hold %d bytes, want them at least two fifths full", len(store.rows), bytes)
	}
}

func totalBytes(m *memoryStore) int {
	n := 0
	for _, r := range m.rows {
		n += len(r.data)
	}
	return n
}

func TestSeries_RejectsInvalidEntries(t *testing.T) {
	store := &memoryStore{}
	plain, incremental := timeseries.NewSeries(store, timeseries.Plain), timeseries.NewSeries(store, timeseries.Incremental)
	valid := timeseries.Entry{At: start, Values: []float64{1}}
	wantRejected := func(_ timeseries.Change, err error, want fault.Kind) {
		t.Helper()
		if err == nil || fault.Of(err) != want || err.Error() == "" {
			t.Errorf("got %v, want kind %v", err, want)
		}
		if len(store.rows) != 0 {
			t.Error("a rejected call wrote a segment")
		}
	}
	checkAppend := func(s *timeseries.Series, e timeseries.Entry, want fault.Kind) {
		t.Helper()
		c, err := s.Append([]timeseries.Entry{valid, e})
		wantRejected(c, err, want)
	}
	checkAppend(plain, timeseries.Entry{At: start}, fault.Invalid)
	checkAppend(plain, timeseries.Entry{At: start, Dead: true}, fault.Invalid)
	checkAppend(plain, timeseries.Entry{At: timeseries.InstantMax + 1, Values: []float64{1}}, fault.Invalid)
	checkAppend(plain, timeseries.Entry{At: start, Values: make([]float64, 33)}, fault.TooLarge)
	checkAppend(plain, timeseries.Entry{At: start, Values: []float64{1}, Tag: string(make([]byte, 256))}, fault.TooLarge)
	checkAppend(incremental, valid, fault.Invalid)
	checkMerge := func(s *timeseries.Series, e timeseries.Entry) {
		t.Helper()
		c, err := s.Merge([]timeseries.Entry{e})
		wantRejected(c, err, fault.Invalid)
	}
	checkMerge(plain, timeseries.Entry{At: start, Dead: true, Tag: "a"})
	checkMerge(plain, timeseries.Entry{At: start, Dead: true, Values: []float64{1}})
	checkMerge(incremental, valid)
	c, err := plain.MergeSegment([]byte{1})
	wantRejected(c, err, fault.Corrupt)
}

// Whichever call to the store fails, the error is returned.
func TestSeries_PropagatesStoreErrors(t *testing.T) {
	var batch []timeseries.Entry
	for i := range 2000 {
		batch = append(batch, timeseries.Entry{At: start + second*timeseries.Instant(i), Values: []float64{float64(i) / 3}})
	}
	failures := 0
	for i := 1; ; i++ {
		store := &memoryStore{}
		s := timeseries.NewSeries(store, timeseries.Plain)
		_, err := s.Append(batch)
		must(t, err)
		store.calls, store.failAt = 0, i
		err = exerciseSeries(s)
		if store.calls < i {
			must(t, err)
			break
		}
		if !errors.As(err, &storeError{}) {
			t.Fatalf("store call %d failed: got error %v, want a storeError", i, err)
		}
		failures++
	}
	if failures < 20 {
		t.Errorf("only %d store calls were made to fail, want at least 20", failures)
	}
}

// exerciseSeries makes writes and reads that together call every method of the store, and returns
// the first error.
func exerciseSeries(s *timeseries.Series) error {
	if _, err := s.Append([]timeseries.Entry{{At: start + 1, Values: []float64{1}}, {At: start - 1, Values: []float64{1}}}); err != nil {
		return err
	}
	if _, err := s.Delete(start, start+1500*second); err != nil {
		return err
	}
	if _, err := s.Stats(); err != nil {
		return err
	}
	if _, _, err := s.First(); err != nil {
		return err
	}
	if _, _, err := s.Last(); err != nil {
		return err
	}
	if _, err := s.Summary(timeseries.InstantMin, timeseries.InstantMax); err != nil {
		return err
	}
	for _, err := range s.Page(start, timeseries.InstantMax, 1700, 100) {
		if err != nil {
			return err
		}
	}
	_, err := s.RemoveFunc(start, timeseries.InstantMax, anyEntry)
	return err
}
