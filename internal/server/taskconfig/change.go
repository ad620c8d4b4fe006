package taskconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Ref selects a task by its ID, or by its name if ID is 0. Names are case-insensitive.
type Ref struct {
	Kind string // the kind of an ongoing task; empty matches all kinds
	ID   uint64
	Name string
}

// Matches reports whether ref selects the task with this ID and name. It ignores Kind.
func (ref Ref) Matches(id uint64, name string) bool {
	return id == ref.ID || ref.ID == 0 && strings.EqualFold(name, ref.Name)
}

// FindBackup returns the backup task of d that ref selects, or a *state.BackupMissingError.
func (ref Ref) FindBackup(d *state.Database) (state.Backup, error) {
	for _, b := range d.Backups {
		if ref.Matches(b.ID, b.Name) {
			return b, nil
		}
	}
	return state.Backup{}, &state.BackupMissingError{ID: ref.ID, Name: ref.Name}
}

// FindOngoing returns the ongoing task of d that ref selects, or a *state.OngoingMissingError.
func (ref Ref) FindOngoing(d *state.Database) (state.OngoingTask, error) {
	for _, t := range d.Ongoing {
		if (ref.Kind == "" || strings.EqualFold(ref.Kind, t.Kind)) && ref.Matches(t.ID, t.Name) {
			return t, nil
		}
	}
	name := state.TaskName{Kind: ref.Kind, Name: ref.Name}
	return state.OngoingTask{}, &state.OngoingMissingError{TaskName: name, ID: ref.ID}
}

// FindSubscription returns the subscription of d that ref selects, or a
// *state.SubscriptionMissingError.
func (ref Ref) FindSubscription(d *state.Database) (state.Subscription, error) {
	def, ok := d.Subscription(ref.Name)
	if ref.ID != 0 {
		def, ok = d.SubscriptionByPublicID(ref.ID)
	}
	if !ok {
		return def, &state.SubscriptionMissingError{Name: ref.Name, ID: ref.ID}
	}
	return def, nil
}

// ServerWideTasks is a list of tasks that apply to all databases.
type ServerWideTasks[T any] struct {
	Tasks    []T // belongs to the cluster's state, and must not be modified
	Identify func(T) (id uint64, name string)
}

// ServerWideBackups returns the server-wide backup tasks of s.
func ServerWideBackups(s *state.State) ServerWideTasks[state.ServerWideBackup] {
	return ServerWideTasks[state.ServerWideBackup]{
		Tasks:    s.ServerWideBackups,
		Identify: func(b state.ServerWideBackup) (uint64, string) { return b.ID, b.Name },
	}
}

// ServerWideReplications returns the server-wide external replications of s.
func ServerWideReplications(s *state.State) ServerWideTasks[state.ServerWideReplication] {
	return ServerWideTasks[state.ServerWideReplication]{
		Tasks:    s.ServerWideReplications,
		Identify: func(r state.ServerWideReplication) (uint64, string) { return r.Task.ID, r.Task.Name },
	}
}

// List returns a new slice with the tasks that ref selects. The zero Ref selects all of them.
func (w ServerWideTasks[T]) List(ref Ref) []T {
	return slices.DeleteFunc(slices.Clone(w.Tasks), func(t T) bool {
		return ref != Ref{} && !ref.Matches(w.Identify(t))
	})
}

// Find returns the task that ref selects, and reports whether there is one.
func (w ServerWideTasks[T]) Find(ref Ref) (task T, ok bool) {
	for _, t := range w.Tasks {
		if ref.Matches(w.Identify(t)) {
			return t, true
		}
	}
	return task, false
}

// HasName reports whether one of the tasks has this name.
func (w ServerWideTasks[T]) HasName(name string) bool {
	_, ok := w.Find(Ref{Name: name})
	return ok
}

// Result describes a committed change of a task.
type Result struct {
	ID    uint64 // the ID of the task
	Index uint64 // the index of the change in the Raft log
	Name  string
}

// NewResult returns the Result for the task with this ID, from the log index and the outcomes of
// its command. Name is empty if there are no outcomes, which happens when a client has used the
// request ID for another kind of request before.
func NewResult(id, index uint64, outcomes []state.Outcome) Result {
	result := Result{ID: id, Index: index}
	if len(outcomes) > 0 {
		result.Name = outcomes[0].Name
	}
	return result
}

// UnusedName returns the first of "name", "name #2", "name #3" and so on that is not taken.
func UnusedName(name string, isTaken func(string) bool) string {
	candidate := name
	for n := 2; isTaken(candidate); n++ {
		candidate = fmt.Sprintf("%s #%d", name, n)
	}
	return candidate
}

// NewAssignment returns the assignment that a client requests. A task without a mentor (its
// preferred node) is never pinned.
func NewAssignment(mentor string, pinned bool) state.Assignment {
	return state.Assignment{Mentor: unicode15.ToUpper(mentor), Pinned: pinned && mentor != ""}
}

// Reassign returns the Assign field of a command that changes the assignment of a task of d. It
// returns nil if the task already has this assignment. An unchanged assignment is thus accepted
// even if its mentor has left the database group.
//
// If the new mentor has no replica, the error is a *state.NodeMissingError. The cluster checks that
// too. But on a single-node cluster, merely proposing the command may raise the cluster version,
// which prevents a downgrade; an invalid request must not have that effect.
func Reassign(d *state.Database, task state.TaskName, assignment state.Assignment) (*state.Assignment, error) {
	if current := d.Task(task); assignment.Mentor == current.Mentor && assignment.Pinned == current.Pinned {
		return nil, nil
	}
	if assignment.Mentor != "" && !d.Topology.Has(assignment.Mentor) {
		return nil, &state.NodeMissingError{Tag: assignment.Mentor, Database: d.Name}
	}
	return &assignment, nil
}
