package timeseries

import "time"

const (
	millisPerSecond = 1000
	secondsPerDay   = 24 * 60 * 60
	monthsPerYear   = 12
)

// Frame divides time into consecutive intervals, called frames, of a number of calendar months or
// of milliseconds. Exactly one of the two fields is set, and it is positive.
//
// Frames are aligned to 0001-01-01 UTC, a Monday. One-day frames therefore start at midnight,
// seven-day frames on Mondays, and three-month frames with the quarters of the year.
type Frame struct {
	Months int
	Millis int64
}

// check returns an error unless exactly one field is positive and the other is zero.
func (f Frame) check() error {
	if f.Months < 0 || f.Millis < 0 || (f.Months == 0) == (f.Millis == 0) {
		return invalidf("a time frame must be a positive number of either months or milliseconds")
	}
	return nil
}

// Start returns the start of the frame that contains the given time, which must be within the years
// 1 to 9999.
func (f Frame) Start(at Instant) Instant {
	if f.Months == 0 {
		since := int64(at - InstantMin)
		return at - Instant(since%f.Millis)
	}
	t := at.Time()
	months := (t.Year()-1)*monthsPerYear + int(t.Month()) - 1
	return monthStart(months - months%f.Months)
}

// Next returns the start of the frame after the one that begins at start. The result may be beyond
// the year 9999.
func (f Frame) Next(start Instant) Instant {
	if f.Months == 0 {
		return start + Instant(f.Millis)
	}
	t := start.Time()
	return monthStart((t.Year()-1)*monthsPerYear + int(t.Month()) - 1 + f.Months)
}

// monthStart returns the start of a month, counting January of the year 1 as 0.
func monthStart(months int) Instant {
	return InstantOf(time.Date(1, time.January+time.Month(months), 1, 0, 0, 0, 0, time.UTC))
}
