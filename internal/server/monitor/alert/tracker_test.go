package alert_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func (n *node) want(t *testing.T, raised, cleared int) {
	t.Helper()
	if len(n.raised) != raised || len(n.cleared) != cleared {
		t.Fatalf("raised %d and cleared %d, want %d and %d", len(n.raised), len(n.cleared), raised, cleared)
	}
}

func TestTracker_FlappingRaisesOnce(t *testing.T) {
	n := newNode()
	n.Holds = map[alert.Name]time.Duration{alert.FilesLow: 0}
	for range 5 {
		n.run(1, series(metrics.OpenFilesRatio, 0.9, ""))
		n.run(10, healthy)
	}
	n.want(t, 1, 0)
	n.run(1, healthy)
	n.want(t, 1, 1)
}

func TestTracker_DiskLowHasHysteresis(t *testing.T) {
	n := newNode()
	for _, step := range []struct{ percent, raised, cleared int }{{12, 0, 0}, {9, 1, 0}, {12, 1, 0}, {15, 1, 1}} {
		n.run(20, series(metrics.DiskFreeBytes, float64(step.percent)*gib, ""))
		n.want(t, step.raised, step.cleared)
	}
}

func TestTracker_SlowProgressClearsABacklog(t *testing.T) {
	n := newNode()
	behind := series(metrics.IndexLagSeconds, 9, "", "Shop", "Orders")
	n.run(30, behind)
	n.want(t, 1, 0)
	n.run(11, all(behind, func(s *sample) { s.set(metrics.IndexPosition, float64(int(s.second)/4), "Shop", "Orders") }))
	n.want(t, 1, 1)
}

func TestTracker_SurvivesAClockThatIsSetBack(t *testing.T) {
	n := newNode()
	n.run(4, series(metrics.OpenFilesRatio, 0.9, ""))
	n.now = n.now.Add(-time.Hour)
	n.run(4, series(metrics.OpenFilesRatio, 0.9, ""))
	n.run(6, healthy)
	n.now = n.now.Add(-time.Hour)
	n.run(6, healthy)
	n.want(t, 1, 1)
}

func TestReplayStep_TrustsRecordedAlerts(t *testing.T) {
	n := newNode()
	n.run(1, series(metrics.AlertActive, 1, "text", "FromANewerVersion", "warning"))
	n.want(t, 0, 0) // otherwise an alert would keep itself raised
	if raised, _ := new(alert.Tracker).ReplayStep(n.history); len(raised) != 1 || raised[0].Text != "text" {
		t.Errorf("raised %v, want the recorded alert", raised)
	}
}

// Consecutive snapshots share the series that have not changed.
func TestTracker_RepeatsFindingsUntilTheirInputsChange(t *testing.T) {
	var shared metrics.Snapshot
	shared.AddValue(metrics.BackupRequired, metrics.Labels{}, 1)
	for i := range 100 {
		shared.AddValue(metrics.BackupTasks, metrics.Labels{fmt.Sprint("db", i)}, 0)
		shared.AddValue(metrics.DatabaseDocuments, metrics.Labels{fmt.Sprint("db", i)}, 1)
	}
	addShared := func(s *sample) {
		for name, list := range shared.Series {
			s.SetSeries(name, list)
		}
	}
	n := newNode()
	n.run(600, addShared)
	n.want(t, 0, 0)
	n.run(1, addShared)
	n.want(t, 100, 0)
	if got := testing.AllocsPerRun(10, func() { n.Step(n.history); n.Active() }); got > 30 {
		t.Errorf("got %v allocations for unchanged alerts, want at most 30", got)
	}

	for i, name := range []metrics.Name{metrics.BackupTasks, metrics.DatabaseDocuments} {
		list := slices.Clone(shared.Series[name])
		list[i].Value = 1 - list[i].Value
		shared.SetSeries(name, list)
		n.run(int(alert.ClearAfter.Seconds())+1, addShared)
		n.want(t, 100, i+1)
		if got, want := len(n.Active()), 99-i; got != want {
			t.Errorf("%d alerts are active after a change of %s, want %d", got, name, want)
		}
	}
}

func TestTracker_ActiveHasTheLatestText(t *testing.T) {
	n := newNode()
	for _, note := range []string{"it loses data", "it is slow"} {
		n.run(2, series(metrics.UnsafeSetting, 1, note, "X"))
		if got := n.Active(); len(got) != 1 || !strings.Contains(got[0].Text, note) {
			t.Errorf("Active() = %v, want one alert with %q", got, note)
		}
	}
}
