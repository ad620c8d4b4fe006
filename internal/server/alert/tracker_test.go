package alert_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/alert"
	"github.com/rookerydb/rookery/internal/server/metrics"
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
