package definition

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/cron"
)

// Timetable says when a task is due.
type Timetable struct{ Full, Incremental *Times }

// Times are those of one cron expression in a zone. Nil has none.
type Times struct {
	schedule cron.Schedule
	zone     *time.Location
}

// Timetable reads the frequencies of d.
func (d *Definition) Timetable() (Timetable, error) {
	zone, err := cron.Zone(d.TimeZone)
	if err != nil {
		return Timetable{}, fmt.Errorf("TimeZone: %w", err)
	}
	full, badFull := ParseTimes("FullBackupFrequency", d.FullBackupFrequency, zone)
	incremental, badIncremental := ParseTimes("IncrementalBackupFrequency", d.IncrementalBackupFrequency, zone)
	return Timetable{Full: full, Incremental: incremental}, cmp.Or(badFull, badIncremental)
}

// ParseTimes reads the cron expression in a property, which may be null or empty.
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

// Next returns the first time later than after; zero if there is none.
func (t *Times) Next(after time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.schedule.Next(after, t.zone)
}

const day = 24 * time.Hour

// LongestPause returns the longest time without a run in the year and a bit from a time on, or up to a day more; 0 if there are no runs.
func (t *Times) LongestPause(from time.Time) (longest time.Duration) {
	for at, end := from, from.AddDate(1, 2, 0); t != nil && at.Before(end); {
		next := t.Next(at)
		longest = max(longest, next.Sub(at)+day)
		at = next.Add(day) // in steps of a day, so that a run each minute costs no more
	}
	return longest
}
