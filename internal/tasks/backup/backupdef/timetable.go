package backupdef

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/cron"
)

// Timetable holds the times at which a task's full and incremental backups are due.
type Timetable struct{ Full, Incremental *Times }

// Times is a cron expression in a time zone. A nil *Times matches no time.
type Times struct {
	schedule cron.Schedule
	zone     *time.Location
}

// Timetable parses the backup frequencies of d.
func (d *Definition) Timetable() (Timetable, error) {
	zone, err := cron.LoadZone(d.TimeZone)
	if err != nil {
		return Timetable{}, fmt.Errorf("TimeZone: %w", err)
	}
	full, fullErr := ParseTimes("FullBackupFrequency", d.FullBackupFrequency, zone)
	incremental, incrementalErr := ParseTimes("IncrementalBackupFrequency", d.IncrementalBackupFrequency, zone)
	return Timetable{Full: full, Incremental: incremental}, cmp.Or(fullErr, incrementalErr)
}

// ParseTimes parses the cron expression of a property. It returns nil if the property is null or
// empty.
func ParseTimes(property string, text *string, zone *time.Location) (*Times, error) {
	if text == nil || strings.TrimSpace(*text) == "" {
		return nil, nil
	}
	schedule, err := cron.Parse(*text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", property, err)
	}
	return &Times{schedule: schedule, zone: zone}, nil
}

// Next returns the first matching time after the given one, or zero if there is none.
func (t *Times) Next(after time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.schedule.Next(after, t.zone)
}

// LongestInterval returns the longest time between two runs in the 14 months after the given time,
// but at least an hour. It returns 0 if there are no runs.
func (t *Times) LongestInterval(from time.Time) (longest time.Duration) {
	for at, end := from, from.AddDate(1, 2, 0); at.Before(end); {
		next := t.Next(at)
		if next.IsZero() {
			break
		}
		longest = max(longest, next.Sub(at), time.Hour)
		// Skip the runs of a frequent schedule: a period no longer than the longest interval cannot
		// contain a longer one.
		if later := t.Next(at.Add(longest / 2)); later.After(next) && later.Sub(at) <= longest {
			next = later
		}
		at = next
	}
	return longest
}
