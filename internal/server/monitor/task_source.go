package monitor

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// taskSource measures the tasks of one open database that this node owns, and the tasks without an
// owner.
type taskSource struct {
	*replica.Replica
	service  *Service
	reads    uint64 // calls of read
	next     int    // the position in the list of tasks at which the next read starts to count
	backlogs map[state.TaskName]*taskBacklog
}

// taskBacklog caches the measurements of a task that come from the pages of the database.
type taskBacklog struct {
	lastRead uint64 // the value of taskSource.reads when the task was last listed

	countedAt   time.Time
	tx          storage.TxID // the last commit at countedAt
	progress    job.Progress // at countedAt
	lag         *job.Lag     // nil if it is unknown
	deadLetters *int64       // nil if the number is unknown, or the kind of task has none
}

func (s *Service) openTaskSource(r *replica.Replica) sampler.ReadFunc {
	return (&taskSource{Replica: r, service: s, backlogs: map[state.TaskName]*taskBacklog{}}).read
}

// hasNoUserTasks reports whether a database has only built-in tasks. Other tasks can fail or
// recover at any time without a write.
func hasNoUserTasks(r *replica.Replica) bool {
	d := r.LatestRecord()
	return len(d.Subscriptions)+len(d.Ongoing)+len(d.Backups) == 0
}

func (s *taskSource) read(out *metrics.Snapshot) {
	st := s.service.cluster.State()
	d, ok := st.Database(s.Record.Name)
	if !ok || d.ID != s.Record.ID {
		return
	}
	tasks := slices.DeleteFunc(s.Jobs.Tasks(st, d), func(t job.TaskStatus) bool {
		return t.Owner.Tag != "" && t.Owner.Tag != s.service.cluster.Tag()
	})
	s.reads++
	for i := range tasks {
		name := tasks[i].Task.TaskName
		if s.backlogs[name] == nil {
			s.backlogs[name] = new(taskBacklog)
		}
		s.backlogs[name].lastRead = s.reads
	}
	maps.DeleteFunc(s.backlogs, func(_ state.TaskName, b *taskBacklog) bool { return b.lastRead != s.reads })
	s.countBacklogs(d, tasks)
	for i := range tasks {
		s.addTask(out, d, &tasks[i])
	}
}

// countBacklogs updates the backlogs that may have changed. It stops after backlogTimeMax, and the
// next call continues with the remaining tasks.
func (s *taskSource) countBacklogs(d *state.Database, tasks []job.TaskStatus) {
	start := s.service.now()
	tx := s.DB.StorageStats().Tx
	for range tasks {
		s.next = (s.next + 1) % len(tasks)
		t := &tasks[s.next]
		b := s.backlogs[t.Task.TaskName]
		if b.isCurrent(t, tx, start) {
			continue
		}
		b.countedAt = start
		b.tx, b.progress = tx, t.Progress
		b.lag = s.Jobs.WithLag(*t).Lag
		b.deadLetters = s.countDeadLetters(d, t)
		if s.service.now().Sub(start) > backlogTimeMax {
			return
		}
	}
}

// isCurrent reports whether b need not be counted again. New writes cannot change a lag that has
// reached the limit at which counting stops.
func (b *taskBacklog) isCurrent(t *job.TaskStatus, tx storage.TxID, now time.Time) bool {
	if b.progress != t.Progress || now.Sub(b.countedAt).Abs() >= backlogAgeMax {
		return false
	}
	return b.tx == tx || b.lag != nil && b.lag.More
}

func (s *taskSource) countDeadLetters(d *state.Database, t *job.TaskStatus) *int64 {
	if t.Task.IsOngoing() {
		return s.service.node.DeadLetters(d, *t)
	}
	def, ok := d.Subscription(t.Task.Name)
	if !ok || t.Task.Kind != state.SubscriptionKind {
		return nil
	}
	counts, err := s.Failures.Counter(d, def.ID).Count(deadletter.List{DB: s.DB, Task: def.ID})
	if err != nil {
		return nil
	}
	return new(int64(counts.Dead))
}

// countProcessed returns the number of items that a task has processed. A replication task saves no
// count in its progress, so the number comes from its link, which is named after the task's key.
func (s *taskSource) countProcessed(d *state.Database, t *job.TaskStatus) int64 {
	switch t.Task.Kind {
	case state.ReplicationKind, state.HubKind, state.SinkKind:
		if def, ok := d.OngoingTaskByName(t.Task.Name); ok {
			return s.Links.Transferred(strconv.FormatUint(def.Key, 10))
		}
	}
	return t.Progress.Processed
}

func (s *taskSource) addTask(out *metrics.Snapshot, d *state.Database, t *job.TaskStatus) {
	labels := metrics.Labels{s.Record.Name, t.Task.Kind, t.Task.Name}
	current := metrics.Series{Labels: metrics.Labels{s.Record.Name, t.Task.Kind, t.Task.Name, string(t.State)}, Value: 1}
	if t.State == job.Stopped {
		current.Note = t.Owner.Why
	} else if t.Progress.Failing {
		current.Note = withhold.For(d).Text(t.Progress.LastError.Message)
	}
	out.Add(metrics.TaskState, current)

	processed := metrics.Series{Labels: labels, Value: float64(s.countProcessed(d, t))}
	if def, ok := d.Subscription(t.Task.Name); ok && t.Task.Kind == state.SubscriptionKind {
		processed.Note = strconv.FormatUint(def.ID, 10)
	}
	out.Add(metrics.TaskProcessedTotal, processed)
	out.AddValue(metrics.TaskFailuresTotal, labels, float64(s.Jobs.Failures(t.Task.TaskName)))

	b := s.backlogs[t.Task.TaskName]
	if b.deadLetters != nil {
		out.AddValue(metrics.TaskDeadLetters, labels, float64(*b.deadLetters))
	}
	if b.lag == nil {
		return
	}
	items := metrics.Series{Labels: labels, Value: float64(b.lag.Items)}
	if b.lag.More {
		items.Note = "at least"
	}
	out.Add(metrics.TaskLagItems, items)
	if b.lag.Items == 0 {
		out.AddValue(metrics.TaskLagSeconds, labels, 0)
	} else if !b.lag.Since.IsZero() {
		out.AddValue(metrics.TaskLagSeconds, labels, max(0, out.At.Sub(b.lag.Since).Seconds()))
	}
}
