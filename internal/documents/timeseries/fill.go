package timeseries

import "iter"

// Fill selects how empty frames between two non-empty ones are interpolated. Frames before the
// first sample and after the last one are never produced.
type Fill uint8

// The interpolation modes, named as in queries.
const (
	FillNone    Fill = iota // empty frames are omitted
	FillLinear              // linear interpolation between the previous and the next result
	FillNearest             // the nearer result, or the previous one in a tie
	FillLast                // the previous result
	FillNext                // the next result
)

// fillGaps inserts interpolated buckets into the gaps between buckets.
func fillGaps(buckets iter.Seq2[Bucket, error], q Query) iter.Seq2[Bucket, error] {
	return func(yield func(Bucket, error) bool) {
		var before Bucket
		first := true
		for b, err := range buckets {
			if err == nil && !first {
				var more bool
				if more, err = fillGap(before, b, q, yield); !more && err == nil {
					return
				}
			}
			if !yield(b, err) || err != nil {
				return
			}
			before, first = b, false
		}
	}
}

// fillGap yields the interpolated buckets between the two given buckets. It returns false if the
// consumer has stopped, or on an error.
func fillGap(before, after Bucket, q Query, yield func(Bucket, error) bool) (bool, error) {
	distance := 1 // number of frames from the first bucket to the second
	for from := before.To; from < after.From; from = q.Frame.Next(from) {
		if distance++; distance > BucketsMax {
			return false, &LimitError{What: "time frames to interpolate in one gap", Got: distance, Max: BucketsMax}
		}
	}
	from := before.To
	for i := 1; i < distance; i++ {
		b := Bucket{From: from, To: q.Frame.Next(from), Counts: make([]int, min(len(before.Counts), len(after.Counts)))}
		for j := range q.Measures {
			b.Results = append(b.Results, interpolate(before.Results[j], after.Results[j], i, distance, q.Measures[j], q.Fill))
		}
		if !yield(b, nil) {
			return false, nil
		}
		from = b.To
	}
	return true, nil
}

// interpolate returns the results of measure m, one per column, for an empty frame. before and
// after are the results of the non-empty frames around the gap, which are distance frames apart.
// The empty frame comes i frames after the earlier of the two. Columns that only one side has are
// omitted, and a Count measure is 0.
func interpolate(before, after []float64, i, distance int, m Measure, mode Fill) []float64 {
	list := make([]float64, min(len(before), len(after)))
	for j := range list {
		switch {
		case m.Kind == Count:
			list[j] = 0
		case mode == FillLast, mode == FillNearest && 2*i <= distance:
			list[j] = before[j]
		case mode == FillLinear:
			list[j] = before[j] + (after[j]-before[j])*float64(i)/float64(distance)
		default:
			list[j] = after[j]
		}
	}
	return list
}
