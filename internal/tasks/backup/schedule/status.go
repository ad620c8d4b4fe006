package schedule

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup"
)

// Kind is the kind of a run.
type Kind string

// The kinds of runs.
const (
	Full        Kind = "Full"
	Incremental Kind = "Incremental"
	Drill       Kind = "Drill"
	Verify      Kind = "Verify"
)

func (k Kind) isBackup() bool { return k == Full || k == Incremental }

// Status is the status of a task, from which its next owner continues. It contains no secrets. Its
// slices are replaced rather than modified, so a copy is safe to retain.
type Status struct {
	ID, Etag uint64 // ID and etag of the definition under which the task last ran
	Node     string `json:",omitempty"` // the node that last ran the task

	// All backups scheduled up to FullCoveredUntil and IncrementalCoveredUntil are done.
	FullCoveredUntil        time.Time `json:"FullUntil"`
	IncrementalCoveredUntil time.Time `json:"IncrementalUntil"`
	// RetryKind is the kind of the backup that awaits a retry because it failed or was delayed;
	// empty if there is none. The backup is retried at RetryAt, or at the next scheduled time if
	// that is earlier.
	RetryKind  Kind      `json:"Owed,omitempty"`
	RetryAt    time.Time `json:",omitzero"`
	Failures   int       `json:",omitempty"` // consecutive failures
	DelayUntil time.Time `json:",omitzero"`  // no scheduled backup starts before this time
	// DelayedFrom is the start time of the backup that a user delayed until DelayUntil.
	DelayedFrom time.Time `json:",omitzero"`

	// LastBackup is the time of the newest backup in any target. Package job displays it in place
	// of the task's position.
	LastBackup   time.Time     `json:",omitzero"`
	Last         *Run          `json:",omitempty"` // the last backup that finished, successfully or not
	Running      *Run          `json:",omitempty"`
	Error        *Failure      `json:",omitempty"` // cleared when a backup succeeds
	Unopened     bool          `json:",omitempty"` // the task cannot start at all, and Error says why
	Targets      []Target      `json:",omitempty"`
	Drills       []DrillResult `json:",omitempty"` // newest first
	Verification *Verification `json:",omitempty"`
}

// Run is one operation of a task.
type Run struct {
	Kind        Kind
	OperationID int64 `json:"OperationId"`
	Node        string
	Started     time.Time
	Duration    time.Duration `json:",omitempty"`
	Progress    Progress
}

// Progress describes the progress of a run. DoneBytes and TotalBytes refer to the current phase.
type Progress struct {
	Phase                            string
	DoneBytes, TotalBytes, SentBytes int64
}

// Failure describes why a task is failing: a backup has failed, the task cannot be opened, or its
// log cannot be shipped.
type Failure struct {
	At      time.Time
	Node    string
	Message string
}

// Target is the saved status of one target.
type Target struct {
	// Target is the kind of the target, such as Local or S3.
	Target, Location          string
	LastFull, LastIncremental *backup.Summary `json:",omitempty"`
	// LastProven is when a restore drill last passed.
	LastProven time.Time   `json:",omitzero"`
	LastDrill  DrillResult `json:",omitzero"`
	// RestorableUntil is the latest time for which the target was reported to have a restore point.
	// It never moves back.
	RestorableUntil time.Time `json:",omitzero"`
	Continuous      bool      `json:",omitempty"`
	// UnprotectedFor is how far the continuous log lags; see UnprotectedSince.
	UnprotectedFor time.Duration `json:",omitempty"`
	Gaps           []backup.Gap  `json:",omitempty"`
	Damaged        []string      `json:",omitempty"`
	// LogFailsSince is when log shipping began to fail, or zero if it is not failing.
	LogFailsSince time.Time `json:",omitzero"`
	VerifyError   string    `json:",omitempty"`
	LockError     string    `json:",omitempty"` // why object locks are not confirmed
	SentBytes     int64     `json:",omitempty"`
	Error         string    `json:",omitempty"` // error of the last backup, or else of the log

	// UnprotectedSince is the time after which commits may be missing from the target;
	// UnprotectedFor is the time that has passed since then. It is saved so that it outlives the
	// Runner, which knows only what its own node has shipped. It is zero unless the task is
	// continuous.
	UnprotectedSince time.Time `json:",omitzero"`
	// runnerCaughtUp is set once the current Runner has shipped the log at least up to the
	// UnprotectedSince that it inherited. From then on, the Runner's own figures are used.
	runnerCaughtUp bool
}

// DrillResult is the outcome of a restore drill in one target.
type DrillResult struct {
	At           time.Time
	Target       string
	Ok           bool
	Summary      string
	DurationInMs int64
	Error        *string
}

// Verification is the outcome of verifying a task's files.
type Verification struct {
	At           time.Time
	Ok           bool
	Files, Bytes int64
	Damaged      []string
	Error        *string
}

// ParseStatus parses the position of the task with the given ID. It returns an initial status if
// the position is unreadable or belongs to an earlier task of the same name.
func ParseStatus(position string, id uint64) (s Status) {
	if json.Unmarshal([]byte(position), &s) != nil || s.ID != id {
		return Status{ID: id}
	}
	return s
}

func (s *Status) encode() string {
	text, _ := json.Marshal(s) // cannot fail: a Status has only plain values
	return string(text)
}

// fingerprint is like encode, but omits the metrics that change constantly. It reduces
// UnprotectedFor to 0 or 1, so that only crossing unprotectedTimeMax counts as a change. A status
// is saved immediately when its fingerprint changes.
func (s Status) fingerprint() string {
	if s.Running != nil {
		s.Running = &Run{OperationID: s.Running.OperationID}
	}
	s.Targets = slices.Clone(s.Targets)
	for i := range s.Targets {
		t := &s.Targets[i]
		t.RestorableUntil, t.SentBytes, t.UnprotectedFor = time.Time{}, 0, min(t.UnprotectedFor/unprotectedTimeMax, 1)
		t.UnprotectedSince = time.Time{}
	}
	return s.encode()
}

// Extrapolate returns a saved status as of now, for use where no Runner keeps it current. If the
// owner has stopped saving the status, the log is assumed not to be shipped any more, so
// UnprotectedFor grows even if it was 0 when it was saved. isStopped is set if the task is known
// not to be running.
//
// A status has no timestamp of its own, but UnprotectedSince plus UnprotectedFor is the time at
// which it was saved. The owner is assumed to have stopped if that time is more than staleAfter
// ago.
func (s Status) Extrapolate(now time.Time, isStopped bool) Status {
	s.Targets = slices.Clone(s.Targets)
	for i := range s.Targets {
		t := &s.Targets[i]
		since := t.unprotectedSince()
		if !t.Continuous || since.IsZero() {
			continue
		}
		age := now.Sub(since)
		savedAgo := age - t.UnprotectedFor
		if t.UnprotectedSince.IsZero() { // saved by an older build, which did not record UnprotectedSince
			savedAgo = age
		}
		if isStopped || s.Unopened || savedAgo > staleAfter {
			t.UnprotectedFor = max(t.UnprotectedFor, age)
			t.Error = cmp.Or(t.Error, "The task is not running, or its node cannot reach the cluster")
		} else if t.UnprotectedFor >= unprotectedTimeMax {
			// The log was lagging when the status was saved. It must still be lagging, because the
			// owner saves the status as soon as the log catches up.
			t.UnprotectedFor = max(t.UnprotectedFor, age)
		}
	}
	return s
}

// unprotectedSince returns the time after which commits may be missing from the target, or zero if
// that is unknown. It falls back to RestorableUntil for a task that was not continuous or ran on an
// older build.
func (t *Target) unprotectedSince() time.Time {
	if t.UnprotectedSince.IsZero() {
		return t.RestorableUntil
	}
	return t.UnprotectedSince
}

// removedTargetsUnprotectedSince returns the earliest unprotectedSince of the targets that have
// been removed, or zero. A new target inherits that time, because replacing a broken target does
// not yet protect any commit.
func (s *Status) removedTargetsUnprotectedSince(current []backup.TargetStatus) (earliest time.Time) {
	for _, t := range s.Targets {
		since := t.unprotectedSince()
		if since.IsZero() || slices.ContainsFunc(current, t.matches) {
			continue
		}
		if earliest.IsZero() || since.Before(earliest) {
			earliest = since
		}
	}
	return earliest
}

func (t *Target) matches(reported backup.TargetStatus) bool {
	return t.Target == reported.Target && t.Location == truncate(reported.Location)
}

// LastProven returns when a drill last passed in one of the task's targets.
func (s *Status) LastProven() time.Time {
	return s.latestTargetTime(func(t *Target) time.Time { return t.LastProven })
}

// LastFull returns the time of the newest full backup.
func (s *Status) LastFull() time.Time {
	return s.latestTargetTime(func(t *Target) time.Time { return BackupTime(t.LastFull) })
}

// LastIncremental returns the time of the newest incremental backup.
func (s *Status) LastIncremental() time.Time {
	return s.latestTargetTime(func(t *Target) time.Time { return BackupTime(t.LastIncremental) })
}

func (s *Status) latestTargetTime(timeOf func(*Target) time.Time) (newest time.Time) {
	for i := range s.Targets {
		newest = maxTime(newest, timeOf(&s.Targets[i]))
	}
	return newest
}

// BackupTime returns the time of a backup, or zero if s is nil.
func BackupTime(s *backup.Summary) time.Time {
	if s == nil {
		return time.Time{}
	}
	return s.Time
}

// NewestBackup returns the last backup in t, or nil.
func (t *Target) NewestBackup() *backup.Summary {
	if t.LastIncremental != nil && !t.LastIncremental.Time.Before(BackupTime(t.LastFull)) {
		return t.LastIncremental
	}
	return t.LastFull
}

// mergeRunnerStatus merges a Runner's status into s. A Runner knows only what its own node did, so
// the results of earlier owners for the same target are kept.
func (s *Status) mergeRunnerStatus(runnerStatus backup.Status, at time.Time) {
	targets := make([]Target, len(runnerStatus.Targets))
	for i, reported := range runnerStatus.Targets {
		t := &targets[i]
		if j := slices.IndexFunc(s.Targets, func(t Target) bool { return t.matches(reported) }); j >= 0 {
			*t = s.Targets[j]
		} else {
			t.UnprotectedSince = s.removedTargetsUnprotectedSince(runnerStatus.Targets)
		}
		t.mergeTargetStatus(reported)
		t.updateUnprotectedTime(reported.Log, at)
		if v := reported.LastVerification; v != nil {
			if t.VerifyError = truncate(v.Error); s.Verification == nil || v.Time.After(s.Verification.At) {
				s.Verification = new(newVerification(v))
			}
		}
		if d := reported.LastDrill; d != nil && d.Time.After(t.LastDrill.At) {
			t.LastDrill = newDrillResult(reported.Target, d)
			s.Drills = append([]DrillResult{t.LastDrill}, s.Drills[:min(len(s.Drills), drillsMax-1)]...)
		}
	}
	s.Targets = targets
	s.LastBackup = maxTime(s.LastFull(), s.LastIncremental())
}

func (t *Target) mergeTargetStatus(reported backup.TargetStatus) {
	t.Target = reported.Target
	t.Location = truncate(reported.Location)
	t.SentBytes = reported.SentBytes
	if reported.LockError != nil {
		t.LockError = truncate(*reported.LockError)
	}
	t.LastProven = maxTime(t.LastProven, reported.LastProven)
	if !BackupTime(reported.LastFull).Before(BackupTime(t.LastFull)) {
		t.LastFull = reported.LastFull
	}
	if !BackupTime(reported.LastIncremental).Before(BackupTime(t.LastIncremental)) {
		t.LastIncremental = reported.LastIncremental
	}
	t.RestorableUntil, t.Damaged = maxTime(t.RestorableUntil, BackupTime(t.NewestBackup())), truncateNames(reported.Damaged)
	t.Continuous, t.Gaps, t.Error, t.LogFailsSince = reported.Log != nil, nil, "", time.Time{}
	failure := reported.Error
	if log := reported.Log; log != nil {
		t.RestorableUntil, failure = maxTime(t.RestorableUntil, log.Time), cmp.Or(failure, log.Error)
		if log.Error != nil {
			t.LogFailsSince = log.Error.Since
		}
		t.Gaps = slices.Clone(log.Gaps[max(0, len(log.Gaps)-gapsMax):])
		for i := range t.Gaps {
			t.Gaps[i].Reason = truncate(t.Gaps[i].Reason)
		}
	}
	if failure != nil {
		t.Error = truncate(failure.Message)
	}
}

// updateUnprotectedTime updates UnprotectedFor and UnprotectedSince. log is nil unless the task is
// continuous.
//
// A new Runner may have shipped nothing yet, or may remember only an earlier period in which its
// node owned the task. Until the Runner has caught up, the time that the previous Runner left in
// the status is used. After that the Runner's own time is used, which may move back when the Runner
// finds damage in the target.
func (t *Target) updateUnprotectedTime(log *backup.LogStatus, now time.Time) {
	if log == nil {
		t.UnprotectedFor, t.UnprotectedSince = 0, time.Time{}
		return
	}
	inherited := t.unprotectedSince()
	if !log.Time.IsZero() && (log.UnprotectedFor == 0 || !log.Time.Before(inherited)) {
		t.runnerCaughtUp = true
	}
	if t.runnerCaughtUp || inherited.IsZero() {
		t.UnprotectedFor, t.UnprotectedSince = log.UnprotectedFor, now.Add(-log.UnprotectedFor)
		return
	}
	if inherited.After(now) { // The clock of the previous owner was ahead.
		inherited = now
	}
	t.UnprotectedFor, t.UnprotectedSince = now.Sub(inherited), inherited
}

func newDrillResult(target string, d *backup.Drill) DrillResult {
	r := DrillResult{At: d.Time, Target: target, Ok: d.Error == "", Summary: truncate(d.Summary), DurationInMs: d.Duration.Milliseconds()}
	if !r.Ok {
		r.Error = new(truncate(d.Error))
	}
	return r
}

func newVerification(v *backup.Verification) Verification {
	return Verification{
		At: v.Time, Ok: v.Error == "", Files: int64(v.Files), Bytes: v.Bytes,
		Damaged: append([]string{}, truncateNames(v.Damaged)...), Error: nilIfZero(truncate(v.Error)),
	}
}

// truncateNames returns the first damagedFilesMax names, each truncated to textBytesMax.
func truncateNames(names []string) (first []string) {
	for _, name := range names[:min(len(names), damagedFilesMax)] {
		first = append(first, truncate(name))
	}
	return first
}

func truncate(text string) string {
	if len(text) <= textBytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:textBytesMax], "") + "…"
}

func maxTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
