package job

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// TaskStatus is the cluster-wide status of a task. Everything but Lag comes from the cluster state,
// so all nodes report the same, except that the holder of a subscription or ongoing task may report
// newer progress.
type TaskStatus struct {
	Task     state.Task
	Owner    state.Ownership
	State    TaskState
	Progress Progress
	Seekable bool // the task can restart from a position, not only from the beginning
	Lag      *Lag // measured on this node's replica by Set.WithLag; nil if it was not measured
}

// TaskState summarizes the status of a task.
type TaskState string

// The states of a task.
const (
	Active   TaskState = "Active"
	Failing  TaskState = "Failing"  // the last pass failed
	Starting TaskState = "Starting" // the owner has not claimed the task yet
	Moving   TaskState = "Moving"   // a node other than the owner still holds the task
	Paused   TaskState = "Paused"
	Stopped  TaskState = "Stopped" // no node can run the task
)

// Lag describes the work that a task has yet to do.
type Lag struct {
	Items int64     // the built-in jobs count at most lagItemsMax
	More  bool      // counting stopped early, so Items is a lower bound
	Since time.Time // when the oldest item became due; zero if unknown
}

func newLag(items int64, since time.Time) Lag {
	return Lag{Items: items, More: items >= lagItemsMax, Since: since}
}

// Beginning is the starting point from which every task can restart.
const Beginning = "beginning"

// taskNotFound returns the error for a task that does not exist, listing the other tasks.
func taskNotFound(name string, others []string) error {
	if len(others) == 0 {
		return fault.Errorf(fault.NotFound, "task %q does not exist: the database has no tasks", name)
	}
	list := strings.Join(others[:min(len(others), listedTasksMax)], ", ")
	if more := len(others) - listedTasksMax; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fault.Errorf(fault.NotFound, "task %q does not exist: the database has %s", name, list)
}

// StartingPointError reports a starting point from which a task cannot restart.
type StartingPointError struct{ From, Want string }

func (e *StartingPointError) Kind() fault.Kind { return fault.Invalid }

func (e *StartingPointError) Error() string {
	return fmt.Sprintf("the task cannot restart from %q: use %s", e.From, e.Want)
}

// Tasks returns the tasks of a database on a node that has no open replica of it. They have no lag,
// and no progress if the database is encrypted. extra is as in New.
func Tasks(s *state.State, d *state.Database, extra ...Job) []TaskStatus {
	var list []TaskStatus
	for _, j := range slices.Concat(builtinJobs, extra) {
		if j.Placement != OneNode {
			continue
		}
		for def := range j.namedDefinitions(d) {
			if plan, err := def.Plan(Options{}); err == nil && plan.Pass != nil {
				progress, _ := (&Options{}).decodeProgress(d.Task(def.name)) // encrypted progress stays empty
				list = append(list, j.status(s, d, def.name, progress))
			}
		}
	}
	return list
}

// Tasks returns the tasks of the Set's database in table order, without their lag.
func (s *Set) Tasks(clusterState *state.State, d *state.Database) []TaskStatus {
	var list []TaskStatus
	for _, r := range s.runners.Load().list {
		if current, _ := r.stateAndPlan(); r.options.Task != nil && current.Enabled {
			list = append(list, s.status(r.job, clusterState, d, r.name))
		}
	}
	return list
}

// Status returns the status of one task without its lag, even if the Set has not started it yet. A
// node without an open replica calls Status on a nil *Set; the progress of an encrypted database is
// then empty.
func (s *Set) Status(clusterState *state.State, d *state.Database, name state.TaskName) TaskStatus {
	j := &Job{Name: name.Kind}
	if s == nil {
		progress, _ := (&Options{}).decodeProgress(d.Task(name))
		return j.status(clusterState, d, name, progress)
	}
	if i := slices.IndexFunc(s.jobKinds, func(j Job) bool { return j.Name == name.Kind }); i >= 0 {
		j = &s.jobKinds[i]
	}
	return s.status(j, clusterState, d, name)
}

// status returns the status of a task, even if the Set has not reconciled it yet.
func (s *Set) status(j *Job, clusterState *state.State, d *state.Database, name state.TaskName) TaskStatus {
	status := j.status(clusterState, d, name, s.latestProgress(clusterState, d.Task(name)))
	if currentOwnershipMode(clusterState) == modeFirstLive {
		status.Owner.Tag = s.options.FirstLiveNode()
	}
	return status
}

// WithLag returns t with the lag measured on this node's replica, if it is available. It reads the
// database for at most a few milliseconds.
func (s *Set) WithLag(t TaskStatus) TaskStatus {
	r := s.find(t.Task.TaskName)
	if r == nil {
		return t
	}
	if _, plan := r.stateAndPlan(); plan.Lag != nil {
		// an error means that the database has failed or is closing, which is reported elsewhere
		if lag, err := plan.Lag(t.Progress.Position); err == nil {
			t.Lag = &lag
		}
	}
	return t
}

// Failures returns how often a task has begun to fail on this node, or has failed with a different
// error than before, since the database was opened.
func (s *Set) Failures(name state.TaskName) int64 {
	r := s.find(name)
	if r == nil {
		return 0
	}
	t := r.options.Task
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failures
}

// latestProgress returns the saved progress of a task, or this node's in-memory progress if that
// may be newer. It may be newer in two cases: in an ownership mode other than modeClaimed, where a
// task runs without saving, and on the holder of a subscription or ongoing task, which delays the
// saves that no caller waits for.
func (s *Set) latestProgress(clusterState *state.State, saved state.Task) Progress {
	if r := s.find(saved.TaskName); r != nil {
		t := r.options.Task
		t.mu.Lock()
		progress, progressTerm := t.progress, t.progressTerm
		t.mu.Unlock()
		if progressTerm == saved.Term &&
			(currentOwnershipMode(clusterState) != modeClaimed ||
				(saved.Kind == state.SubscriptionKind || saved.IsOngoing()) && saved.Holder == s.options.Cluster.Tag()) {
			return progress
		}
	}
	progress, err := s.options.decodeProgress(saved)
	if err != nil {
		progress.LastError = Failure{At: s.options.Now().UTC(), Node: s.options.Cluster.Tag(), Message: err.Error()}
	}
	return progress
}

// status returns the status of j's task with the given name, from the cluster state and the
// progress p.
func (j *Job) status(s *state.State, d *state.Database, name state.TaskName, p Progress) TaskStatus {
	t, mode := d.Task(name), currentOwnershipMode(s)
	status := TaskStatus{Task: t, Owner: s.TaskOwner(d, t), State: Active, Progress: p, Seekable: j.Seek != nil}
	switch {
	case d.Disabled:
		status.Owner = state.Ownership{Why: "the database is disabled"}
	case mode == modeFirstLive && len(d.Topology.Members) > 0:
		status.Owner = state.Ownership{Tag: d.Topology.Members[0], Why: "first reachable member, until the cluster is upgraded"}
	}
	switch {
	case t.Paused:
		status.State = Paused
	case status.Owner.Tag == "":
		status.State = Stopped
	case mode == modeClaimed && t.Holder == "":
		status.State = Starting
	case mode == modeClaimed && t.Holder != status.Owner.Tag:
		status.State = Moving
	case p.Failing:
		status.State = Failing
	}
	return status
}

// Find returns the task with the given case-insensitive name. If tasks of two kinds share a name,
// use "Kind/Name" to select one. Any error has kind fault.NotFound.
func Find(list []TaskStatus, name string) (TaskStatus, error) {
	var others []string
	for _, t := range list {
		if strings.EqualFold(t.Task.Name, name) {
			return t, nil
		}
		others = append(others, t.Task.Name)
	}
	for _, t := range list {
		if strings.EqualFold(t.Task.Kind+"/"+t.Task.Name, name) {
			return t, nil
		}
	}
	return TaskStatus{}, taskNotFound(name, others)
}

// ProgressForRestart returns the encoded progress that restarts a task from a starting point, for
// use in a state.ChangeTask. It returns a *StartingPointError or an error of kind fault.NotFound.
//
// If the task's plan has a Seek function, that function computes the new position. Otherwise a
// backup task cannot restart at all, and for other tasks Beginning means the empty position.
// Job.Seek handles all other starting points, and every starting point of a subscription.
func (s *Set) ProgressForRestart(t TaskStatus, from string) (progress []byte, err error) {
	r, p := s.find(t.Task.TaskName), t.Progress
	if r == nil {
		return nil, taskNotFound(t.Task.Name, nil)
	}
	_, plan := r.stateAndPlan()
	switch p.Position, p.Failing = "", false; {
	case plan.Seek != nil:
		if p.Position, err = plan.Seek(t.Progress.Position, from); err != nil {
			return nil, err
		}
	case t.Task.Kind == state.BackupKind: // the position is the task's only record of its backups
		return nil, &StartingPointError{From: from, Want: `"run now" to make a backup at once`}
	case from == Beginning && t.Task.Kind != state.SubscriptionKind:
	case r.job.Seek == nil:
		return nil, &StartingPointError{From: from, Want: Beginning + ", as it has no other position to go back to"}
	default:
		if p.Position, err = r.job.Seek(s.options, from); err != nil {
			return nil, err
		}
	}
	return r.options.encodeProgress(t.Task.TaskName, p)
}
