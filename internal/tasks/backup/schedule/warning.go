package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// WarningKind is the subject of a warning.
type WarningKind string

// The kinds of warnings. Status.Warnings returns the following kinds:
//   - Failed: the task cannot start, its last backup failed, or it cannot ship the log.
//   - DrillFailed: the last restore drill from a target failed.
//   - VerifyFailed: a target has damaged or missing files, or could not be verified.
//   - Unprotected: a target of a continuous task lags by at least unprotectedTimeMax.
//   - Gap: the log in a target omits a range of time, which is still growing or ended recently.
//   - NotLocked: the task has ObjectLockFor, and a target does not confirm that it locks files.
//
// Package backups adds the other kinds:
//   - NotRunning: an enabled task has no owner, or an enabled backup definition in the database
//     record has no task.
//   - NoSchedule: the database has no enabled backup task.
//   - NotProven: no backup of the database has passed a restore drill recently.
const (
	Failed       WarningKind = "Failed"
	DrillFailed  WarningKind = "DrillFailed"
	VerifyFailed WarningKind = "VerifyFailed"
	Unprotected  WarningKind = "Unprotected"
	NotRunning   WarningKind = "NotRunning"
	Gap          WarningKind = "Gap"
	NotLocked    WarningKind = "NotLocked"
	NoSchedule   WarningKind = "NoSchedule"
	NotProven    WarningKind = "NotProven"
)

// kindsBySeverity lists the kinds of warnings, worst first.
var kindsBySeverity = []WarningKind{Failed, DrillFailed, VerifyFailed, Unprotected, NotRunning, Gap, NotLocked, NoSchedule, NotProven}

// Warning is a problem with backups that an operator should investigate.
type Warning struct {
	Kind   WarningKind
	TaskID uint64 `json:"TaskId"` // 0 if the warning is about the database
	Text   string // complete sentences
}

// SortWarnings sorts warnings by severity, worst first.
func SortWarnings(list []Warning) {
	slices.SortStableFunc(list, func(a, b Warning) int {
		return slices.Index(kindsBySeverity, a.Kind) - slices.Index(kindsBySeverity, b.Kind)
	})
}

// Warnings returns the warnings for an enabled task, at most one of each kind.
func (s *Status) Warnings(name string, now time.Time) (list []Warning) {
	add := func(kind WarningKind, format string, args ...any) {
		if !slices.ContainsFunc(list, func(w Warning) bool { return w.Kind == kind }) {
			text := fmt.Sprintf("Backup task %q: ", name) + fmt.Sprintf(format, args...)
			list = append(list, Warning{Kind: kind, TaskID: s.ID, Text: strings.TrimSuffix(text, ".") + "."})
		}
	}
	switch f := s.Failure(now); {
	case f == nil:
	case s.Unopened:
		add(Failed, "it cannot start: %s", f.Message)
	case f == s.Error:
		add(Failed, "the last backup failed: %s", f.Message)
	default:
		add(Failed, "the log cannot be shipped: %s", f.Message)
	}
	for _, t := range s.Targets {
		if t.LastDrill.Error != nil {
			add(DrillFailed, "the restore drill from %s failed: %s", t.Location, *t.LastDrill.Error)
		}
		if len(t.Damaged) > 0 {
			add(VerifyFailed, "files in %s are damaged or missing, so the restore points that need them are lost. The first is %s",
				t.Location, t.Damaged[0])
		} else if t.VerifyError != "" {
			add(VerifyFailed, "the verification of %s failed: %s", t.Location, t.VerifyError)
		}
		if t.UnprotectedFor >= unprotectedTimeMax {
			add(Unprotected, "the writes of the last %v are not in %s yet. %s", t.UnprotectedFor.Round(time.Second),
				t.Location, cmp.Or(t.Error, s.lagHint()))
		}
		if t.LockError != "" {
			add(NotLocked, "object lock is not confirmed in %s: %s", t.Location, t.LockError)
		}
		switch n := len(t.Gaps); {
		case n == 0:
		case t.Gaps[n-1].To.IsZero():
			add(Gap, "the log in %s has a gap since %s: %s", t.Location, formatTime(t.Gaps[n-1].From), t.Gaps[n-1].Reason)
		case now.Sub(t.Gaps[n-1].To) < gapWarningPeriod:
			add(Gap, "the log in %s has a gap from %s to %s: %s", t.Location, formatTime(t.Gaps[n-1].From),
				formatTime(t.Gaps[n-1].To), t.Gaps[n-1].Reason)
		}
	}
	SortWarnings(list)
	return list
}

// Failure returns why the task is failing, or nil. The result is s.Error if that is set, and
// otherwise a failure to ship the log to a target. A shipping failure is ignored until it has
// lasted unprotectedTimeMax, unless the target has never had a full backup.
func (s *Status) Failure(now time.Time) *Failure {
	if s.Error != nil {
		return s.Error
	}
	for _, t := range s.Targets {
		if !t.LogFailsSince.IsZero() && (t.LastFull == nil || now.Sub(t.LogFailsSince) >= unprotectedTimeMax) {
			return &Failure{At: t.LogFailsSince, Node: s.Node, Message: t.Error}
		}
	}
	return nil
}

// lagHint returns the last sentence of an Unprotected warning if the target reports no error: the
// likely reason why log shipping lags.
func (s *Status) lagHint() string {
	if s.Running != nil && s.Running.Kind.isBackup() {
		return "A backup is running"
	}
	return "Check the speed of the target, and whether the replica has lost its files"
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
