package backups

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
)

// MetricsSource returns the source of the metrics about the backups of each database.
func (s *Service) MetricsSource() sampler.DatabaseSource {
	return sampler.DatabaseSource{
		Name:     "backups",
		SkipIdle: func(r *replica.Replica) bool { return len(r.LatestRecord().Backups) == 0 },
		Open: func(r *replica.Replica) sampler.ReadFunc {
			return func(out *metrics.Snapshot) { s.readMetrics(r, out) }
		},
	}
}

func (s *Service) readMetrics(r *replica.Replica, out *metrics.Snapshot) {
	st := s.cluster.State()
	d, ok := st.Database(r.Record.Name)
	if !ok || d.ID != r.Record.ID {
		return
	}
	status := s.SavedStatus(st, d)
	var enabled int
	var lastSuccess time.Time
	ownedElsewhere := map[uint64]bool{}
	for i := range status.Tasks {
		t := &status.Tasks[i]
		if !t.JobStatus.Task.Paused {
			enabled++
		}
		if t.Status.LastBackup.After(lastSuccess) {
			lastSuccess = t.Status.LastBackup
		}
		ownedElsewhere[t.ID] = t.JobStatus.Owner.Tag != "" && t.JobStatus.Owner.Tag != s.cluster.Tag()
	}
	labels := metrics.Labels{r.Record.Name}
	out.AddValue(metrics.BackupTasks, labels, float64(enabled))
	if !lastSuccess.IsZero() {
		out.AddValue(metrics.BackupLastSuccess, labels, metrics.Timestamp(lastSuccess))
	}
	if !status.LastProven.IsZero() {
		out.AddValue(metrics.BackupLastProven, labels, metrics.Timestamp(status.LastProven))
	}
	if unprotected, ok := status.unprotectedDuration(false); ok && !status.Unknown {
		out.AddValue(metrics.BackupUnprotectedSeconds, labels, unprotected.Seconds())
	} else if unprotected, ok = status.unprotectedDuration(true); ok && !status.Unknown {
		out.Add(metrics.BackupUnprotectedSeconds, metrics.Series{Labels: labels, Value: unprotected.Seconds(), Note: "paused"})
	}
	// Only the owner of a task reports its warnings, because a saved status may be out of date.
	for _, w := range status.Warnings {
		if ownedElsewhere[w.TaskID] || w.Kind == schedule.NotProven && !s.isUnproven(status, out.At) {
			continue
		}
		series := metrics.Series{Labels: metrics.Labels{r.Record.Name, string(w.Kind)}, Value: 1, Note: w.Text}
		if _, exists := out.Find(metrics.BackupWarning, series.Labels); !exists {
			out.Add(metrics.BackupWarning, series)
		}
	}
}
