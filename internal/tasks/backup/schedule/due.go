package schedule

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
)

// Follow returns the status with which a schedule goes on at a time. After a change of the schedule, what has failed is tried again at once.
func (s Status) Follow(b state.Backup, now time.Time) Status {
	if s.Etag != b.Etag {
		s.Etag, s.Failures = b.Etag, 0
		if s.Owed != "" {
			s.RetryAt = now
		}
	}
	for _, t := range []*time.Time{&s.FullUntil, &s.IncrementalUntil} {
		if t.IsZero() {
			*t = b.CreatedAt
		}
	}
	s.mindClock(now)
	return s
}

// mindClock keeps a clock that once was years ahead from stopping all backups until then.
func (s *Status) mindClock(now time.Time) {
	for _, t := range []*time.Time{&s.FullUntil, &s.IncrementalUntil, &s.RetryAt} {
		if t.Sub(now) > futureMax {
			*t = now
		}
	}
}

// Due returns when the next scheduled backup of a kind begins; zero if there is none. It lies in the past when one was missed.
func (s *Status) Due(times definition.Timetable, kind Kind) time.Time {
	at := times.Full.Next(s.FullUntil)
	if kind == Incremental {
		at = times.Incremental.Next(s.IncrementalUntil)
	}
	if s.Owed == kind && (at.IsZero() || s.RetryAt.Before(at)) {
		at = s.RetryAt
	}
	if at.IsZero() {
		return at
	}
	return later(at, s.DelayUntil)
}

// Next returns the next scheduled backup; at is zero if there is none. However many were missed, it is one, and a full one if any of them was.
func (s *Status) Next(times definition.Timetable, now time.Time) (kind Kind, at time.Time) {
	full, incremental := s.Due(times, Full), s.Due(times, Incremental)
	if incremental.IsZero() || !full.IsZero() && !full.After(later(now, incremental)) {
		return Full, full
	}
	return Incremental, incremental
}

// serve notes that a backup which began at a time stands for all that were due until then.
func (s *Status) serve(kind Kind, began time.Time) {
	s.IncrementalUntil = later(s.IncrementalUntil, began)
	if kind == Full {
		s.FullUntil = later(s.FullUntil, began)
	}
	if kind == Full || s.Owed == Incremental {
		s.Owed, s.RetryAt = "", time.Time{}
	}
	if s.Owed == "" {
		s.DelayUntil, s.DelayedFrom = time.Time{}, time.Time{}
	}
}

// owe notes a backup that is to be made at a time.
func (s *Status) owe(kind Kind, at time.Time) {
	if s.Owed != Full {
		s.Owed = kind
	}
	s.RetryAt = at
}

// pause returns how long to wait after the failures so far.
func (s *Status) pause() time.Duration {
	return retry.Backoff{Min: retryMin, Max: retryMax}.Delay(s.Failures)
}

// AfterRunning returns the status as it will be when the backup that runs has succeeded, to tell what comes after that.
func (s Status) AfterRunning() *Status {
	if s.Running != nil && s.Running.Kind.isBackup() {
		s.serve(s.Running.Kind, s.Running.Started)
	}
	return &s
}
