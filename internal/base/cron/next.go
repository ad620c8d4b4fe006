package cron

import (
	"time"
	_ "time/tzdata" // small containers have no zone files, and any node may have to run a schedule

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// searchYears is how far nextWallTime searches before it concludes that a schedule never
	// matches. The rarest schedule is February 29 on a given day of the week, which recurs within
	// 40 years.
	searchYears = 41
	// allHours is the value of Schedule.hours for a schedule that matches each of the 24 hours.
	allHours = 1<<24 - 1
)

// Next returns the first time that matches s in the given zone and is strictly later than the given
// time. It returns the zero time if there is none.
//
// Across a daylight saving change, a schedule that matches every hour keeps its rhythm in elapsed
// time: it runs in both occurrences of a repeated hour, and does not make up for a skipped hour.
// Any other schedule runs once for each wall-clock time that it matches: a skipped time runs at the
// moment of the change, and a repeated time runs at its first occurrence.
func (s Schedule) Next(after time.Time, zone *time.Location) time.Time {
	from := after.Add(time.Nanosecond)
	// Each iteration searches one period in which the zone has a constant offset from UTC: the
	// period from start to end, which contains t. The variable "from" is the earliest time that may
	// still be returned. Unless s matches every hour, two rules apply at the bounds of a period:
	//   - If the clocks were set back at start, the wall-clock times until repeatedUntil have
	//     already occurred in the previous period, so the search skips them.
	//   - If the clocks are set forward at end, and the match is one of the wall-clock times that
	//     they skip, the result is end.
	for t := after.In(zone); ; {
		start, end := t.ZoneBounds()
		// On the last day of some leap years, ZoneBounds returns an end that has already passed.
		// Advance by an hour instead, so that the loop makes progress.
		if !end.IsZero() && !end.After(t) {
			end = t.Add(time.Hour)
		}
		offset := zoneOffset(t)
		if s.hours != allHours && !start.IsZero() {
			if repeatedUntil := start.Add(zoneOffset(start.Add(-time.Second)) - offset); repeatedUntil.After(from) {
				from = repeatedUntil
			}
		}
		wall, ok := s.nextWallTime(from.Add(offset).UTC())
		switch next := wall.Add(-offset); {
		case !ok:
			return time.Time{}
		case end.IsZero() || next.Before(end):
			return next
		case s.hours != allHours && wall.Add(-zoneOffset(end)).Before(end):
			return end.UTC()
		}
		if t = end; end.After(from) {
			from = end
		}
	}
}

func zoneOffset(t time.Time) time.Duration {
	_, seconds := t.Zone()
	return time.Duration(seconds) * time.Second
}

// nextWallTime returns the first minute at or after t that matches s, or false if there is none
// within searchYears. t and the result are wall-clock times, represented in UTC so that no zone
// change affects them.
func (s Schedule) nextWallTime(t time.Time) (time.Time, bool) {
	t = t.Add(time.Minute - time.Nanosecond).Truncate(time.Minute)
	for lastYear := t.Year() + searchYears; t.Year() <= lastYear; {
		switch year, month, day := t.Date(); {
		case !s.months.has(int(month)):
			t = time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
		case !s.matchesDay(t):
			t = time.Date(year, month, day+1, 0, 0, 0, 0, time.UTC)
		case !s.hours.has(t.Hour()):
			t = t.Truncate(time.Hour).Add(time.Hour)
		case !s.minutes.has(t.Minute()):
			t = t.Add(time.Minute)
		default:
			return t, true
		}
	}
	return time.Time{}, false
}

func (s Schedule) matchesDay(t time.Time) bool {
	matchesMonthDay, matchesWeekday := s.days.has(t.Day()), s.weekdays.has(int(t.Weekday()))
	return matchesMonthDay && matchesWeekday || s.eitherDay && (matchesMonthDay || matchesWeekday)
}

// LoadZone returns the time zone with the given IANA name, or UTC if name is empty. It rejects
// "Local" and "localtime", which both name the machine's own zone, because nodes may have different
// local zones. The error is of kind fault.Invalid.
func LoadZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local || name == "localtime" {
		return nil, fault.Errorf(fault.Invalid,
			"unknown time zone %q: use an IANA name such as Europe/Berlin or America/New_York, or UTC",
			name[:min(len(name), textBytesMax)])
	}
	return zone, nil
}
