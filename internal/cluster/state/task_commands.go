package state

import (
	"fmt"
	"slices"
)

// ClaimTasks makes the node with the given Tag the holder of tasks that it owns, in the database
// with the given Name and DatabaseID. The index of the log entry becomes their new term, which
// fences the previous holders. The result has an outcome for each claim, in the same order. Errors:
// *DatabaseMissingError, *InvalidCommandError.
type ClaimTasks struct {
	Name, DatabaseID, Tag string
	Claims                []TaskClaim
}

// TaskClaim claims one task.
type TaskClaim struct {
	Task TaskName
	// After is the task's term as the node knows it. The claim is rejected in any other term, so a
	// late or duplicated claim cannot fence the current holder.
	After uint64
}

// SaveTasks stores the progress of tasks that the node with the given Tag holds, in the database
// with the given Name and DatabaseID. The result has an outcome for each save, in the same order.
// An outcome that is not Done means that the node has been fenced: it no longer holds the task in
// that term. Errors: *DatabaseMissingError, *InvalidCommandError.
type SaveTasks struct {
	Name, DatabaseID, Tag string
	Saves                 []TaskSave
}

// TaskSave is the progress of one task.
type TaskSave struct {
	Task TaskName
	Term uint64
	// Sequence increases with the progress, so that a save that arrives out of order cannot move
	// the progress back.
	Sequence uint64 `json:",omitempty"`
	Progress []byte `json:",omitempty"` // if empty, the progress stays the same
	// Release clears Task.Holder: the node has stopped the task, so the next owner need not wait
	// for it to stop.
	Release bool `json:",omitempty"`
}

// ChangeTask is an operator's change to a task of the database with the given Name and DatabaseID.
// Nil fields keep their current value. Errors: *DatabaseMissingError, *SubscriptionMissingError,
// *NodeMissingError, *InvalidCommandError. A backup or ongoing task that is missing or server-wide
// is rejected with an error of its own kind, such as *BackupConflictError or *OngoingMissingError.
type ChangeTask struct {
	Name, DatabaseID string
	Task             TaskName
	Paused           *bool       `json:",omitempty"`
	Assign           *Assignment `json:",omitempty"`
	// Restart, if it is not empty, is the progress from which the task starts again. It begins a
	// new term without a holder, so that a late save from the previous term cannot overwrite it.
	Restart []byte `json:",omitempty"`
}

// Assignment specifies where a task should run.
type Assignment struct {
	Mentor string // the preferred node; empty means any member
	Pinned bool
}

// Type returns the command's name in the log.
func (ClaimTasks) Type() string { return "ClaimTasks" }

// Type returns the command's name in the log.
func (SaveTasks) Type() string { return "SaveTasks" }

// Type returns the command's name in the log.
func (ChangeTask) Type() string { return "ChangeTask" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (ClaimTasks) ClusterVersion() int { return ObserverVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SaveTasks) ClusterVersion() int { return ObserverVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (ChangeTask) ClusterVersion() int { return ObserverVersion }

func (cmd SaveTasks) releasesAny() bool {
	return slices.ContainsFunc(cmd.Saves, func(save TaskSave) bool { return save.Release })
}

// cloneForTaskChange returns a copy of the database with the given name and ID. The caller may
// modify the Tasks slice of the copy. The error is a *DatabaseMissingError, also if the database
// was recreated under the same name and so has another ID.
func (s *State) cloneForTaskChange(name, id string) (*Database, error) {
	d, ok := s.Database(name)
	if !ok || d.ID != id {
		return nil, &DatabaseMissingError{Name: name}
	}
	return d.withClonedTasks(), nil
}

func (s *State) claimTasks(e Entry, cmd ClaimTasks) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	outcomes := make([]Outcome, len(cmd.Claims))
	for i, claim := range cmd.Claims {
		t, outcome := d.Task(claim.Task), &outcomes[i]
		outcome.Name = t.Name
		switch owner := s.TaskOwner(d, t); {
		case d.isOrphanTask(claim.Task):
			outcome.Reason = "the task does not exist"
		case t.Paused:
			outcome.Reason = "the task is paused"
		case owner.Tag == "" || owner.Tag != cmd.Tag:
			outcome.Reason = fmt.Sprintf("node %s is not the owner", cmd.Tag)
		case t.Term != claim.After:
			outcome.Reason = fmt.Sprintf("the task is in term %d, not in %d", t.Term, claim.After)
		default:
			t.Term, t.Holder, t.Sequence, outcome.Done = e.Index, cmd.Tag, 0, true
			if err := d.putTask(t); err != nil {
				return nil, nil, err
			}
		}
	}
	return s.withDatabase(d), outcomes, nil
}

func (s *State) saveTasks(cmd SaveTasks) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	outcomes := make([]Outcome, len(cmd.Saves))
	for i, save := range cmd.Saves {
		t := d.Task(save.Task)
		if t.Holder == "" || t.Holder != cmd.Tag || t.Term != save.Term {
			outcomes[i] = Outcome{Name: t.Name, Reason: fmt.Sprintf("term %d is over", save.Term)}
			continue
		}
		if len(save.Progress) > 0 && save.Sequence > t.Sequence {
			t.Progress, t.Sequence = save.Progress, save.Sequence
		}
		if save.Release {
			t.Holder = ""
		}
		if err := d.putTask(t); err != nil {
			return nil, nil, err
		}
		outcomes[i] = Outcome{Name: t.Name, Done: true}
	}
	return s.withDatabase(d), outcomes, nil
}

// changeTask applies a ChangeTask command. It checks the definitions of backup tasks and ongoing
// tasks first, so a task that is found to be an orphan after that belongs to a subscription.
func (s *State) changeTask(e Entry, cmd ChangeTask) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	if cmd.Task.Kind == BackupKind {
		if err := d.checkOwnBackup(cmd.Task); err != nil {
			return nil, nil, err
		}
	}
	if cmd.Task.IsOngoing() {
		if d, err = d.prepareOngoingChange(e, cmd); err != nil {
			return nil, nil, err
		}
	}
	if d.isOrphanTask(cmd.Task) {
		return nil, nil, &SubscriptionMissingError{Name: cmd.Task.Name}
	}
	if err := d.changeTask(e, d.Task(cmd.Task), cmd); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(d.Name), nil
}

// changeTask applies cmd to t and stores the result in d, which must be a copy from
// withClonedTasks.
func (d *Database) changeTask(e Entry, t Task, cmd ChangeTask) error {
	if cmd.Paused != nil {
		t.Paused = *cmd.Paused
	}
	if assignment := cmd.Assign; assignment != nil {
		if assignment.Mentor != "" && !d.Topology.Has(assignment.Mentor) {
			return &NodeMissingError{Tag: assignment.Mentor, Database: d.Name}
		}
		t.Mentor, t.Pinned = assignment.Mentor, assignment.Pinned
	}
	if len(cmd.Restart) > 0 {
		t.Term, t.Holder, t.Progress, t.Sequence = e.Index, "", cmd.Restart, 0
	}
	return d.putTask(t)
}
