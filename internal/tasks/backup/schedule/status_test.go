package schedule

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup"
)

func atMinute(n int) time.Time { return time.Date(2030, 1, 1, 0, n, 0, 0, time.UTC) }

// reportLog merges into s the status that a Runner with one target reports at nowMinute. The Runner
// reports the commits after sinceMinute as unprotected. If shipped is set, it has shipped the
// commits up to sinceMinute; otherwise it has shipped nothing.
func reportLog(s *Status, location string, nowMinute, sinceMinute int, shipped bool) {
	log := &backup.LogStatus{UnprotectedFor: atMinute(nowMinute).Sub(atMinute(sinceMinute))}
	if shipped {
		log.Time = atMinute(sinceMinute)
	}
	s.mergeRunnerStatus(backup.Status{Targets: []backup.TargetStatus{{Target: "Local", Location: location, Log: log}}}, atMinute(nowMinute))
}

// wantUnprotected checks Target.UnprotectedFor, the period whose commits may be missing from the
// only target of s. minutes is a plain count of minutes, despite its type. stage labels a failure.
func wantUnprotected(t *testing.T, stage string, s Status, minutes time.Duration) {
	t.Helper()
	if got, want := s.Targets[0].UnprotectedFor, minutes*time.Minute; got != want {
		t.Errorf("%s: unprotected for %v, want %v", stage, got, want)
	}
}

func TestStatus_UnprotectedTimeOutlivesTheRunner(t *testing.T) {
	var s Status
	saveAndReload := func() { s = ParseStatus(s.encode(), 0) } // as when a new Runner starts
	reportLog(&s, "/a", 1, 0, false)
	saveAndReload()
	reportLog(&s, "/a", 3, 2, false)
	wantUnprotected(t, "after a restart during the first backup", s, 3)
	reportLog(&s, "/a", 10, 10, true)
	wantUnprotected(t, "after the first backup", s, 0)

	saveAndReload()
	reportLog(&s, "/a", 13, 12, false)
	wantUnprotected(t, "a new owner has shipped nothing, so minute 10 still applies", s, 3)
	saveAndReload()
	reportLog(&s, "/a", 15, 15, false)
	wantUnprotected(t, "another Runner starts at minute 15, and minute 10 still applies", s, 5)
	saveAndReload()
	reportLog(&s, "/a", 16, 4, true)
	wantUnprotected(t, "a former owner reports minute 4, older than the known minute 10", s, 6)
	saveAndReload()
	reportLog(&s, "/b", 18, 18, false)
	wantUnprotected(t, "a replacement target inherits minute 10", s, 8)

	reportLog(&s, "/b", 20, 20, true)
	wantUnprotected(t, "after the full backup", s, 0)
	reportLog(&s, "/b", 25, 19, true)
	wantUnprotected(t, "the same Runner goes back from minute 20 to 19, as after damage", s, 6)
	saveAndReload()
	reportLog(&s, "/b", 26, 26, false)
	wantUnprotected(t, "a new owner has shipped nothing, so minute 19 still applies", s, 7)
}

// An older build did not save Target.UnprotectedSince, so the unprotected time counts from
// RestorableUntil.
func TestStatus_UnprotectedTimeContinuesFromAnOlderBuild(t *testing.T) {
	s := Status{Targets: []Target{{Target: "Local", Location: "/a", Continuous: true, RestorableUntil: atMinute(1)}}}
	reportLog(&s, "/a", 5, 5, false)
	wantUnprotected(t, "on a new owner", s, 4)
}

// Extrapolate lets the unprotected time grow if the log was lagging when the status was saved, or
// if its second argument says that the task has stopped. If the log was up to date in a recently
// saved status, the time stays 0.
func TestStatus_SavedUnprotectedTimeGrows(t *testing.T) {
	var s Status
	reportLog(&s, "/a", 10, 0, false)
	wantUnprotected(t, "between two saves", s.Extrapolate(atMinute(11), false), 11)
	if got := s.Extrapolate(atMinute(11), false).Targets[0].Error; got != "" {
		t.Errorf("the target of a status that was just saved has the error %q, want none", got)
	}
	wantUnprotected(t, "after the owner was lost", s.Extrapolate(atMinute(30), true), 30)
	reportLog(&s, "/a", 40, 40, true)
	wantUnprotected(t, "while the log is shipped", s.Extrapolate(atMinute(41), false), 0)
}
