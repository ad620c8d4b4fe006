package backups

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
)

var backupProblemNames = map[gossip.ProblemKind]string{
	toProblemKind(schedule.Failed): "a failed backup", toProblemKind(schedule.DrillFailed): "a failed restore drill",
	toProblemKind(schedule.VerifyFailed): "a failed backup verification",
	toProblemKind(schedule.Unprotected):  "unprotected writes", toProblemKind(schedule.Gap): "a gap in the backup log",
	toProblemKind(schedule.NotLocked): "backups without a confirmed object lock",
}

// toProblemKind returns the kind of node problem that corresponds to a backup warning. The monitor
// of each node turns these problems into events.
func toProblemKind(kind schedule.WarningKind) gossip.ProblemKind {
	return gossip.BackupKindPrefix + gossip.ProblemKind(kind)
}

// backupWatcher detects and reports problems with the backups of this node's databases.
type backupWatcher struct {
	service   *Service
	problems  map[problemKey]seenProblem
	checkedAt time.Time // last check for databases without a proven backup
	warnedAt  time.Time
	unproven  []string // sorted names of the databases in the warning at warnedAt
}

type problemKey struct {
	database string
	kind     schedule.WarningKind
}

type seenProblem struct {
	text     string
	lastSeen time.Time
}

// RunWatcher checks the backup tasks of this node for problems once a second, until ctx ends. It
// also releases the journals and tombstones retained for tasks that no longer run here (see
// checkDatabase), and warns about databases without a recent proven backup (see warnUnproven).
func (s *Service) RunWatcher(ctx context.Context) {
	w := backupWatcher{service: s, problems: map[problemKey]seenProblem{}, checkedAt: s.now()}
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			w.check()
		case <-ctx.Done():
			return
		}
	}
}

// Problems returns the problems of the backup tasks that this node owns, as RunWatcher last saw
// them. The caller must not modify the result.
func (s *Service) Problems() []gossip.Problem {
	if list := s.problems.Load(); list != nil {
		return *list
	}
	return nil
}

// ProblemName returns a phrase such as "a failed backup" for a kind that Problems uses, and the
// empty string for any other kind.
func (s *Service) ProblemName(kind gossip.ProblemKind) string { return backupProblemNames[kind] }

func (w *backupWatcher) check() {
	s := w.service
	st, now := s.cluster.State(), s.now()
	if st.ClusterVersion() >= state.BackupsVersion { // an older cluster cannot have backup tasks
		for rep := range s.replicas.All() {
			if d, ok := st.Database(rep.Record.Name); ok && d.ID == rep.Record.ID {
				w.checkDatabase(st, d, rep, now)
			}
		}
		w.publish(now)
	}
	if now.Sub(w.checkedAt).Abs() >= unprovenCheckInterval {
		w.checkedAt = now
		w.warnUnproven(st, now)
	}
}

// checkDatabase releases the journals and tombstones that are retained for tasks that no longer run
// on this node, and records the warnings of the tasks that still run here.
func (w *backupWatcher) checkDatabase(st *state.State, d *state.Database, rep *Replica, now time.Time) {
	s := w.service
	var keep []uint64
	for _, b := range d.Backups {
		// Also retain journals and tombstones for a task without an owner, because the task may
		// return to this node.
		if t := d.Task(b.Task()); !t.Paused && cmp.Or(st.TaskOwner(d, t).Tag, s.cluster.Tag()) == s.cluster.Tag() {
			keep = append(keep, b.ID)
		}
		status, runsHere := rep.backups.Status(b.ID)
		if !runsHere {
			continue
		}
		for _, warning := range status.Warnings(b.Name, now) {
			key := problemKey{d.Name, warning.Kind}
			if _, known := w.problems[key]; !known {
				s.log.Warn("backup problem", "db", d.Name, "problem", warning.Kind, "detail", warning.Text)
			}
			w.problems[key] = seenProblem{text: warning.Text, lastSeen: now}
		}
	}
	rep.backups.ReleaseExcept(keep)
}

// publish drops the problems that have ended, and stores the others for Service.Problems. A problem
// has ended if the current check did not see it. The problem of unprotected writes is kept for
// another unprotectedProblemLinger.
func (w *backupWatcher) publish(now time.Time) {
	var list []gossip.Problem
	for key, p := range w.problems {
		if age := now.Sub(p.lastSeen).Abs(); age > 0 && (key.kind != schedule.Unprotected || age >= unprotectedProblemLinger) {
			w.service.log.Info("backup problem resolved", "db", key.database, "problem", key.kind)
			delete(w.problems, key)
			continue
		}
		list = append(list, gossip.Problem{Kind: toProblemKind(key.kind), Database: key.database, Text: p.text})
	}
	slices.SortFunc(list, func(a, b gossip.Problem) int {
		return cmp.Or(cmp.Compare(a.Database, b.Database), cmp.Compare(a.Kind, b.Kind))
	})
	w.service.problems.Store(&list)
}

// warnUnproven logs a single warning, and records an event, for all databases without a recent
// proven backup. It does so when a new database is among them, and otherwise once a day.
func (w *backupWatcher) warnUnproven(st *state.State, now time.Time) {
	s := w.service
	if s.config.Backup.WarnUnprovenAfter == 0 || s.config.RunInMemory {
		return
	}
	var names []string
	for d := range st.Databases() {
		if s.replicas.Find(d.Name, d.ID) != nil && s.isUnproven(s.SavedStatus(st, d), now) {
			names = append(names, d.Name)
		}
	}
	isNew := func(name string) bool {
		_, known := slices.BinarySearch(w.unproven, name)
		return !known
	}
	if len(names) == 0 || !slices.ContainsFunc(names, isNew) && now.Sub(w.warnedAt).Abs() < unprovenWarnInterval {
		return
	}
	text := strings.Join(names[:min(len(names), unprovenNamesMax)], ", ")
	if more := len(names) - unprovenNamesMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	s.log.Warn("databases without a recent proven backup", "databases", text,
		"hint", "create a backup task, or set Backup.WarnAfterInHrs=0")
	s.events.Add(eventlog.Event{
		Kind: eventlog.TaskEvent, Severity: eventlog.Warning, Node: s.cluster.Tag(),
		Text: "Databases without a recent proven backup: " + text,
	})
	w.warnedAt, w.unproven = now, slices.Sorted(slices.Values(names))
}

// isUnproven reports whether a database should be named in the warning about unproven backups. A
// new task is given time to make its first backup.
func (s *Service) isUnproven(status Status, now time.Time) bool {
	isNew := func(t Task) bool {
		return !t.JobStatus.Task.Paused && now.Sub(t.CreatedAt) < s.config.Backup.WarnUnprovenAfter
	}
	return slices.ContainsFunc(status.Warnings, func(w schedule.Warning) bool {
		return w.Kind == schedule.NoSchedule ||
			w.Kind == schedule.NotProven && !(status.LastProven.IsZero() && slices.ContainsFunc(status.Tasks, isNew))
	})
}
