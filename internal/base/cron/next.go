package cron

import (
	"time"
	_ "time/tzdata" // small containers have no zone files, and any node may have to run a schedule

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// searchYears is enough for the rarest day: February 29 falls on each day of the week within 40
	// years.
	searchYears = 41
	allHours    = 1<<24 - 1
)

// Next returns the first time later than after that matches s in the given zone, or zero if there
// is none.
//
// Across a daylight saving change, a schedule that matches every hour follows elapsed time. Any
// other schedule runs once for each wall-clock time that it matches: a skipped time runs at the
// moment of the change, and a repeated time runs at its first occurrence.
func (s Schedule) Next(after time.Time, zone *time.Location) time.Time {
	from := after.Add(time.Nanosecond)
	// t iterates over the periods in which the zone has a constant offset, and each iteration
	// searches one period for a matching wall-clock time. Unless s matches every hour, the search
	// skips the wall-clock times that repeat at the start of the period, and a match in the gap
	// after the period yields the end of the period.
	for t := after.In(zone); ; {
		start, end := t.ZoneBounds()
		if !end.IsZero() && !end.After(t) { // package time ends a period a day early at the end of some leap years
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

// nextWallTime returns the first minute at or after t that matches s, treating t as a wall-clock
// time without zone changes.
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
// "Local", because nodes may have different local zones. The error is of kind fault.Invalid.
func LoadZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local || name == "localtime" {
		return nil, fault.Errorf(fault.Invalid,
			"unknown time zone %q: use an IANA name such as Europe/Berlin or America/New_York, or UTC",
			name[:min(len(name), textBytesMax)])
	}
	return zone, nil
}
