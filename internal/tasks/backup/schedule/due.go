package schedule

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// Resume returns the status with which task b resumes at the given time. If the definition has
// changed, a failed backup is retried immediately. A new task owes no backup for the times before
// it was created.
func (s Status) Resume(b state.Backup, now time.Time) Status {
	if s.Etag != b.Etag {
		s.Etag, s.Failures = b.Etag, 0
		if s.RetryKind != "" {
			s.RetryAt = now
		}
	}
	for _, t := range []*time.Time{&s.FullCoveredUntil, &s.IncrementalCoveredUntil} {
		if t.IsZero() {
			*t = b.CreatedAt
		}
	}
	s.resetFutureTimes(now)
	return s
}

// resetFutureTimes replaces FullCoveredUntil, IncrementalCoveredUntil and RetryAt with the current
// time if they are more than clockSkewMax in the future. Otherwise a clock that was once years
// ahead would stop all backups until that date.
func (s *Status) resetFutureTimes(now time.Time) {
	for _, t := range []*time.Time{&s.FullCoveredUntil, &s.IncrementalCoveredUntil, &s.RetryAt} {
		if t.Sub(now) > clockSkewMax {
			*t = now
		}
	}
}

// Due returns when the next scheduled backup of a kind is due, or zero if there is none. The time
// is in the past if a backup was missed.
func (s *Status) Due(timetable backupdef.Timetable, kind Kind) time.Time {
	at := timetable.Full.Next(s.FullCoveredUntil)
	if kind == Incremental {
		at = timetable.Incremental.Next(s.IncrementalCoveredUntil)
	}
	if s.RetryKind == kind && (at.IsZero() || s.RetryAt.Before(at)) {
		at = s.RetryAt
	}
	if at.IsZero() {
		return at
	}
	return maxTime(at, s.DelayUntil)
}

// Next returns the next scheduled backup; at is zero if there is none. Any number of missed backups
// are replaced by a single backup, which is full if any of the missed ones was full.
func (s *Status) Next(timetable backupdef.Timetable, now time.Time) (kind Kind, at time.Time) {
	full, incremental := s.Due(timetable, Full), s.Due(timetable, Incremental)
	if incremental.IsZero() || !full.IsZero() && !full.After(maxTime(now, incremental)) {
		return Full, full
	}
	return Incremental, incremental
}

// markDone records a backup that started at startedAt, and so covers all backups of its kind that
// were due until then. A full backup also covers the incremental backups. If the backup covers the
// one that awaits a retry (RetryKind), that retry is dropped. Once no retry is pending, any delay
// ends.
func (s *Status) markDone(kind Kind, startedAt time.Time) {
	s.IncrementalCoveredUntil = maxTime(s.IncrementalCoveredUntil, startedAt)
	if kind == Full {
		s.FullCoveredUntil = maxTime(s.FullCoveredUntil, startedAt)
	}
	if kind == Full || s.RetryKind == Incremental {
		s.RetryKind, s.RetryAt = "", time.Time{}
	}
	if s.RetryKind == "" {
		s.DelayUntil, s.DelayedFrom = time.Time{}, time.Time{}
	}
}

// scheduleRetry records that a backup must be retried at the given time. A pending full backup is
// not downgraded.
func (s *Status) scheduleRetry(kind Kind, at time.Time) {
	if s.RetryKind != Full {
		s.RetryKind = kind
	}
	s.RetryAt = at
}

// retryDelay returns the exponential backoff for the consecutive failures so far.
func (s *Status) retryDelay() time.Duration {
	return retry.Backoff{Min: backoffMin, Max: backoffMax}.Delay(s.Failures)
}

// AssumeRunSucceeded returns the status as it will be once the running backup has succeeded. Use it
// to compute the backup that follows.
func (s Status) AssumeRunSucceeded() *Status {
	if s.Running != nil && s.Running.Kind.isBackup() {
		s.markDone(s.Running.Kind, s.Running.Started)
	}
	return &s
}
