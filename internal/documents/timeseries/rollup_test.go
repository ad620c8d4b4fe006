package timeseries_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"pgregory.net/rapid"
)

// Rolling up the series HR (a heart rate) by minute and then by hour yields the same result as
// rolling up its raw entries directly, even if entries are added and deleted between the runs.
func TestRollup_ChainedRollupsMatchDirectRollup(t *testing.T) {
	c := &timeseries.CollectionConfiguration{Policies: []timeseries.Policy{
		policy("ByHour", timeseries.Unlimited(), seconds(3600)), policy("ByMinute", days(365), seconds(60)),
	}}
	must(t, c.SetRawPolicy(timeseries.RawPolicy{RetentionTime: days(365)}))
	rapid.Check(t, func(t *rapid.T) {
		series := map[string]*timeseries.Series{}
		for _, name := range []string{"HR", "HR@ByMinute", "HR@ByHour"} {
			series[name] = timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
		}
		list := drawIntegerEntries(t, rapid.IntRange(1, 300).Draw(t, "entries"))
		now := list[len(list)-1].At
		rollUpChain := func(from, to timeseries.Instant) {
			for name := "HR"; name != ""; {
				rule, _ := c.Rule(name)
				if rule.Target != "" {
					if err := runAll(rule, series[name].View, series[rule.Target], from, to, now); err != nil {
						t.Fatalf("%v", err)
					}
				}
				name = rule.Target
			}
		}
		// Start without every fifth entry, and with an extra entry, 90 minutes after the first,
		// that is deleted again.
		for i, e := range list {
			if i%5 != 0 {
				appendAll(t, series["HR"], e)
			}
		}
		extraAt := list[0].At + 3*3600*second/2
		appendAll(t, series["HR"], timeseries.Entry{At: extraAt, Values: []float64{1e15, 1, 1, 1}})
		rollUpChain(timeseries.InstantMin, now)
		if _, err := series["HR"].Delete(extraAt, extraAt); err != nil {
			t.Fatalf("%v", err)
		}
		rollUpChain(extraAt, extraAt)
		for i, e := range list {
			if i%5 == 0 {
				appendAll(t, series["HR"], e)
				rollUpChain(e.At, e.At)
			}
		}
		for _, e := range list {
			if e.At == extraAt {
				// The extra entry had the time of a real one, which was deleted with it, so list is
				// no longer the expected content.
				return
			}
		}
		for _, p := range c.Policies {
			frame := p.AggregationTime.Frame()
			openFrameStart := frame.Start(now)
			var raw []timeseries.Entry
			for _, e := range list {
				if e.At < openFrameStart {
					raw = append(raw, e)
				}
			}
			want := collect(t, timeseries.Rollup(entrySeq(raw), frame, false))
			wantEntries(t, collect(t, series["HR@"+p.Name].Range(timeseries.InstantMin, timeseries.InstantMax)), want)
		}
	})
}

// runAll runs a rule until all frames that have ended are rolled up.
func runAll(r timeseries.Rule, source timeseries.View, target *timeseries.Series, from, to, now timeseries.Instant) error {
	for {
		result, err := r.Run(source, target, from, to, now)
		if err != nil || result.Next >= r.Frame.Start(now) {
			return err
		}
		from = result.Next
	}
}

func appendAll(t *rapid.T, s *timeseries.Series, entries ...timeseries.Entry) {
	t.Helper()
	if _, err := s.Append(entries); err != nil {
		t.Fatalf("%v", err)
	}
}

// The expected values come in groups of six per column: first, last, min, max, sum and count. The
// sixth and seventh columns exceed RollupValuesMax, and are dropped.
func TestRollup_AggregatesFirstFiveValues(t *testing.T) {
	entries := []timeseries.Entry{
		{At: parseInstant(t, "2024-02-03T04:05:06"), Values: []float64{1, 2, 3, 4, 5, 6, 7}, Tag: "t"},
		{At: parseInstant(t, "2024-02-29T04:05:06"), Values: []float64{-1}},
		{At: parseInstant(t, "2024-03-01T00:00:00"), Values: []float64{9}},
	}
	got := collect(t, timeseries.Rollup(entrySeq(entries), timeseries.Frame{Months: 1}, false))
	want := []timeseries.Entry{
		{At: parseInstant(t, "2024-02-01T00:00:00"), Values: []float64{
			1, -1, -1, 1, 0, 2, 2, 2, 2, 2, 2, 1, 3, 3, 3, 3, 3, 1, 4, 4, 4, 4, 4, 1, 5, 5, 5, 5, 5, 1,
		}},
		{At: parseInstant(t, "2024-03-01T00:00:00"), Values: []float64{9, 9, 9, 9, 9, 1}},
	}
	wantEntries(t, got, want)
	for _, err := range timeseries.Rollup(entrySeq(entries), timeseries.Frame{}, false) {
		if err == nil {
			t.Error("Rollup() with a zero Frame succeeded, want an error")
		}
	}
}

// Entries that retention has removed from the source still count in the target. The rule rolls up
// by minute, and retains entries for 90 seconds. The arguments of write and run are seconds after
// midnight. wantCounts lists, in time order, the number of raw entries that each rollup entry
// summarizes, which it stores in Values[5].
func TestRule_KeepsRollupsAfterRetention(t *testing.T) {
	source, target := timeseries.NewSeries(&memoryStore{}, timeseries.Plain), timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
	rule := timeseries.Rule{Target: "x", Frame: seconds(60).Frame(), Retention: seconds(90)}
	midnight := parseInstant(t, "2024-05-06T00:00:00")
	write := func(sec int) {
		_, err := source.Append([]timeseries.Entry{{At: midnight + second*timeseries.Instant(sec), Values: []float64{1}}})
		must(t, err)
	}
	wantCounts := func(want ...float64) {
		t.Helper()
		var got []float64
		for _, e := range collect(t, target.Range(timeseries.InstantMin, timeseries.InstantMax)) {
			got = append(got, e.Values[5])
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("counts (-want +got):\n%s", diff)
		}
	}
	run := func(nowSec int) {
		t.Helper()
		now := midnight + second*timeseries.Instant(nowSec)
		result, err := rule.Run(source.View, target, midnight, now, now)
		must(t, err)
		if result.Next != rule.Frame.Start(now) {
			t.Errorf("Run().Next = %v, want the start of the current frame", result.Next)
		}
	}
	write(1)
	write(2)
	write(61)
	run(59)
	wantCounts()
	run(60)
	wantCounts(2)
	run(120)
	wantCounts(2, 1)
	_, err := source.RemoveFunc(timeseries.InstantMin, midnight+10*second, anyEntry) // as retention does
	must(t, err)
	write(3) // too late: this frame has lost entries, and is not recomputed
	write(70)
	run(121)
	wantCounts(2, 2)
	_, err = source.Delete(midnight+60*second, midnight+119*second)
	must(t, err)
	run(122)
	wantCounts(2)
	write(-600) // before the cutoff, but in a frame that has no rollup yet
	_, err = rule.Run(source.View, target, midnight-3600*second, midnight, midnight+122*second)
	must(t, err)
	wantCounts(1, 2)
}

// wantRule takes the name of a series, its expected rule, a current time, and the expected cutoff
// at that time. A zero Rule means that the series must have no rule, as for the last rollup with
// unlimited retention, an unknown policy, and a disabled or nil configuration.
func TestConfiguration_DerivesRulesAndCutoffs(t *testing.T) {
	c := &timeseries.CollectionConfiguration{Policies: []timeseries.Policy{
		policy("ByMinute", days(30), seconds(60)), policy("ByMonth", timeseries.Unlimited(), months(1)),
	}}
	must(t, c.SetRawPolicy(timeseries.RawPolicy{RetentionTime: seconds(90)}))
	wantRule := func(series string, want timeseries.Rule, now, cutoff string) {
		t.Helper()
		got, ok := c.Rule(series)
		if diff := cmp.Diff(want, got); diff != "" || ok != (want != timeseries.Rule{}) {
			t.Errorf("Rule(%s): ok = %v, want true unless the expected rule is zero; rule (-want +got):\n%s", series, ok, diff)
		}
		if ok && got.Cutoff(parseInstant(t, now)) != parseInstant(t, cutoff) {
			t.Errorf("rule for %s: Cutoff() = %s, want the time in the last argument of wantRule", series, got.Cutoff(parseInstant(t, now)))
		}
	}
	rawToMinute := timeseries.Rule{Retention: seconds(90), Target: "HR@ByMinute", Frame: timeseries.Frame{Millis: 60_000}}
	wantRule("HR", rawToMinute, "2024-05-06T00:00:00", "2024-05-05T23:58:30")
	minuteToMonth := timeseries.Rule{Retention: days(30), IsRollup: true, SourceFrame: rawToMinute.Frame, Target: "HR@ByMonth", Frame: timeseries.Frame{Months: 1}}
	wantRule("HR@byminute", minuteToMonth, "2024-05-06T00:00:00", "2024-04-06T00:00:00")
	// The retention ends 59 seconds into a minute. That minute's rollup is kept until the whole
	// minute is too old, so the cutoff is rounded down.
	wantRule("HR@byminute", minuteToMonth, "2024-05-06T00:00:59", "2024-04-06T00:00:00")
	// entries of May are kept beyond 30 days, until May can be rolled up
	wantRule("HR@byminute", minuteToMonth, "2024-05-31T12:00:00", "2024-05-01T00:00:00")
	wantRule("HR@ByMonth", timeseries.Rule{}, "", "")
	wantRule("HR@Gone", timeseries.Rule{}, "", "")
	other := rawToMinute
	other.Frame.Millis++
	if minuteToMonth.Fingerprint() == rawToMinute.Fingerprint() || other.Fingerprint() == rawToMinute.Fingerprint() || rawToMinute.Fingerprint() == 0 {
		t.Error("fingerprints do not distinguish the rules")
	}
	c.Disabled = true
	wantRule("HR", timeseries.Rule{}, "", "")
	c = nil
	wantRule("HR", timeseries.Rule{}, "", "")
}
