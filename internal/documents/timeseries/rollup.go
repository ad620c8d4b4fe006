package timeseries

import (
	"hash/fnv"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// rollupFields is the number of values that a rollup entry has for each raw value: first, last,
// min, max, sum and count.
const rollupFields = 6

// Rule holds the settings that a collection's policies prescribe for one series: how long its
// entries are kept, and into which series they are rolled up. Rules form a chain that starts at the
// raw series, in which each rule applies to the target of the previous one.
type Rule struct {
	Retention   TimeValue
	IsRollup    bool   // the series is itself a rollup
	SourceFrame Frame  // the frame of the series' own entries; zero for raw entries
	Target      string // name of the series to roll up into; empty if there is none
	Frame       Frame  // the frame of Target

	// LastExpired is the time of the latest entry that retention has removed from the series, or
	// nil if none is known. It can be after the cutoff if the retention time was extended.
	// The store sets it, because it is no part of the configuration.
	LastExpired *Instant
}

// Rule returns the rule for a raw or rollup series, or false if there is nothing to do for it. c
// must be normalized.
func (c *CollectionConfiguration) Rule(series string) (Rule, bool) {
	if c == nil || c.Disabled {
		return Rule{}, false
	}
	name, policy, isRollup := SplitRollup(series)
	rule, nextPolicy := Rule{Retention: c.RawPolicy.RetentionTime, IsRollup: isRollup}, 0
	if isRollup {
		i := c.policyIndex(policy)
		if i < 0 {
			return Rule{}, false // a leftover of a removed policy
		}
		rule.Retention, rule.SourceFrame, nextPolicy = c.Policies[i].RetentionTime, c.Policies[i].AggregationTime.Frame(), i+1
	}
	if nextPolicy < len(c.Policies) {
		rule.Target, rule.Frame = RollupName(name, c.Policies[nextPolicy].Name), c.Policies[nextPolicy].AggregationTime.Frame()
	}
	if rule.Target == "" && rule.Retention.Unit == UnitNone {
		return Rule{}, false
	}
	return rule, true
}

// Fingerprint returns a hash that differs between rules if they produce different rollups from the
// same entries. It is never 0.
func (r Rule) Fingerprint() uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(unicode15.ToLower(r.Target)))
	_, _ = h.Write([]byte{0, byte(r.Frame.Months), byte(r.Frame.Months >> 8), byte(r.Frame.Months >> 16)})
	for n := r.Frame.Millis; n > 0; n >>= 8 {
		_, _ = h.Write([]byte{byte(n)})
	}
	return max(h.Sum32(), 1)
}

// Cutoff returns the time before which entries have exceeded their retention at time now. A rollup
// entry, whose time is the start of its frame, is kept until the whole frame is too old.
//
// Entries are also kept until the target frame that contains them has ended, because they cannot be
// rolled up earlier. This matters, for example, for a retention of 30 days with monthly rollups, in
// a month of 31 days.
func (r Rule) Cutoff(now Instant) Instant {
	if r.Retention.Unit == UnitNone {
		return InstantMin
	}
	cutoff := r.Retention.Before(now)
	if r.SourceFrame != (Frame{}) {
		cutoff = r.SourceFrame.Start(cutoff)
	}
	if r.Target != "" {
		cutoff = min(cutoff, r.Frame.Start(now))
	}
	return cutoff
}

// FirstCompleteFrame returns the start of the first target frame that begins at or after
// Cutoff(now), and after LastExpired. Retention has removed no entries from that frame or from
// later ones, whereas earlier frames may have lost some.
func (r Rule) FirstCompleteFrame(now Instant) Instant {
	complete := r.Cutoff(now)
	if r.LastExpired != nil {
		complete = max(complete, *r.LastExpired+1)
	}
	if start := r.Frame.Start(complete); start < complete {
		complete = r.Frame.Next(start)
	}
	return complete
}

// Span is a time range that includes both ends.
type Span struct{ From, To Instant }

// RollupResult is the result of one call to Rule.Run.
type RollupResult struct {
	Change // the change to the target series
	// Next is the time from which the series is still to be rolled up. If Run stopped early to
	// bound its work, it is the start of the first frame that Run did not process. Otherwise it is
	// the start of the current frame, which has not ended yet.
	Next Instant
	// Deleted lists the ranges of the target from which Run deleted entries.
	Deleted []Span
}

// Run updates the rollup series target after the entries of source have changed in the inclusive
// range [from, to]. It recomputes the frames that overlap this range and have ended by now, but
// only a bounded number of them; RollupResult.Next says where to continue. A frame without live
// entries is deleted from target.
//
// A frame that starts before the retention cutoff may have lost entries. If target already has a
// rollup for such a frame, that rollup is the best information available, and it is kept. Otherwise
// the frame is computed from the remaining entries. A later frame may have lost entries under an
// earlier, shorter retention time. Its rollup is replaced only if they were written again.
func (r Rule) Run(source View, target *Series, from, to, now Instant) (RollupResult, error) {
	openFrameStart := r.Frame.Start(now)
	from, to = r.Frame.Start(from), min(to, openFrameStart-1)
	if from > to {
		return RollupResult{Next: openFrameStart}, nil
	}
	firstComplete := r.FirstCompleteFrame(now)
	batch, end, err := r.rollUpBatch(source, from, r.Frame.Next(r.Frame.Start(to)))
	if err != nil {
		return RollupResult{}, err
	}
	rewritten, err := r.rewrittenFrames(source, now)
	if err != nil {
		return RollupResult{}, err
	}
	if batch, err = removeExistingFrames(batch, target, from, min(firstComplete, end), rewritten); err != nil {
		return RollupResult{}, err
	}
	result := RollupResult{Next: end}
	if end > to {
		result.Next = openFrameStart
	}
	gapStart := max(from, firstComplete)
	// Write only after all reading, because both series may share a store. First delete the
	// target's frames in the gaps between the new entries: they have no live source entries left.
	// The entry that is appended to the batch here is a sentinel, which closes the last gap.
	for _, e := range append(batch, Entry{At: end}) {
		if gapStart < e.At {
			change, err := target.Delete(gapStart, e.At-1)
			if err != nil {
				return result, err
			}
			result.add(change)
			if change.SegmentsChanged > 0 {
				result.Deleted = append(result.Deleted, Span{From: gapStart, To: e.At - 1})
			}
		}
		gapStart = max(gapStart, r.Frame.Next(e.At))
	}
	change, err := target.Append(batch)
	result.add(change)
	return result, err
}

// rollUpBatch rolls up the frames in the range [from, end). It may stop early, to bound its memory
// and the time that other writes must wait. It also returns the exclusive end of the range that the
// batch covers.
func (r Rule) rollUpBatch(source View, from, end Instant) (batch []Entry, until Instant, err error) {
	entriesRead := 0
	counted := func(yield func(Entry, error) bool) {
		for e, err := range source.Page(from, end-1, 0, -1) {
			entriesRead++
			if !yield(e, err) {
				return
			}
		}
	}
	for e, err := range Rollup(counted, r.Frame, r.IsRollup) {
		if err != nil {
			return nil, 0, err
		}
		if batch = append(batch, e); len(batch) == rollupBatchMax || entriesRead >= rollupReadEntriesMax {
			return batch, r.Frame.Next(e.At), nil
		}
	}
	return batch, end, nil
}

// rewrittenFrames returns the start times of the frames whose expired entries may have been written
// again under a longer retention time. The frame of LastExpired is not among them if it holds only
// later entries.
func (r Rule) rewrittenFrames(source View, now Instant) (Span, error) {
	frames := Span{From: r.Cutoff(now), To: InstantMin - 1}
	if r.LastExpired == nil || *r.LastExpired < frames.From {
		return frames, nil
	}
	frames.To = r.Frame.Start(*r.LastExpired)
	n, err := source.Count(frames.To, *r.LastExpired)
	if n == 0 {
		frames.To--
	}
	return frames, err
}

// removeExistingFrames removes from batch the frames in [from, until) that target already has.
// Retention may have removed source entries of these frames, so the existing rollups must not be
// overwritten, unless the frame starts within rewritten and has as many entries again.
// (mutation.RollUpPartialBucket is a deliberate bug for mutation testing, which overwrites them.)
func removeExistingFrames(batch []Entry, target *Series, from, until Instant, rewritten Span) ([]Entry, error) {
	if from >= until || mutation.Is(mutation.RollUpPartialBucket) {
		return batch, nil
	}
	counts := map[Instant]float64{}
	for e, err := range target.Range(from, until-1) {
		if err != nil {
			return nil, err
		}
		counts[e.At] = rawCount(e)
	}
	return slices.DeleteFunc(batch, func(e Entry) bool {
		count, exists := counts[e.At]
		isRestored := e.At >= rewritten.From && e.At <= rewritten.To && rawCount(e) >= count
		return exists && !isRestored
	}), nil
}

// rawCount returns the number of raw entries that a rollup entry aggregates.
func rawCount(e Entry) float64 {
	if len(e.Values) < rollupFields {
		return 0
	}
	return e.Values[rollupFields-1]
}

// Rollup aggregates the entries of each frame into one entry at the frame's start, with six values
// for each of the first RollupValuesMax columns. The entries must be ordered by time. If isRollup
// is set, they are rollups themselves, and their groups of six are merged. The caller may retain
// the results. The sequence stops at the first error.
func Rollup(entries iter.Seq2[Entry, error], frame Frame, isRollup bool) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		if err := frame.check(); err != nil {
			yield(Entry{}, err)
			return
		}
		var columns Columns
		var start, next Instant
		for e, err := range entries {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if len(columns) > 0 && e.At >= next {
				if !yield(rollupEntry(start, columns), nil) {
					return
				}
				columns = columns[:0]
			}
			if len(columns) == 0 {
				start = frame.Start(e.At)
				next = frame.Next(start)
			}
			columns = columns.addEntry(e, isRollup)
		}
		if len(columns) > 0 {
			yield(rollupEntry(start, columns), nil)
		}
	}
}

// addEntry adds a raw or rollup entry.
func (c Columns) addEntry(e Entry, isRollup bool) Columns {
	if isRollup {
		return c.merge(RollupColumns(e))
	}
	return c.add(e.Values)
}

func rollupEntry(at Instant, columns Columns) Entry {
	columns = columns[:min(len(columns), RollupValuesMax)]
	e := Entry{At: at, Values: make([]float64, 0, len(columns)*rollupFields)}
	for _, c := range columns {
		e.Values = append(e.Values, c.First, c.Last, c.Min, c.Max, c.Sum, float64(c.Count))
	}
	return e
}

// RollupColumns decodes the values of a rollup entry in groups of six. It ignores any remainder.
func RollupColumns(e Entry) Columns {
	columns := make(Columns, 0, RollupValuesMax)
	for v := e.Values; len(v) >= rollupFields; v = v[rollupFields:] {
		columns = append(columns, Column{First: v[0], Last: v[1], Min: v[2], Max: v[3], Sum: v[4], Count: int(v[5])})
	}
	return columns
}
