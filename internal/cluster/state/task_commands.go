package state

import (
	"fmt"
	"slices"
)

// ClaimTasks makes the node called Tag the holder of tasks that it owns. The index of the entry is their new term, which fences whoever held them before. The result has an
// outcome for each claim, in their order. Errors: *DatabaseMissingError, *InvalidCommandError.
type ClaimTasks struct {
	Name, DatabaseID, Tag string
	Claims                []TaskClaim
}

// TaskClaim claims one task.
type TaskClaim struct {
	Task TaskName
	// After is the term that the node knows. It is refused in another one, so a claim that arrives late or twice fences nobody.
	After uint64
}

// SaveTasks stores the progress of tasks that the node called Tag holds. The result has an outcome for each save, in their order; one that is not done means that the
// node is fenced. Errors: *DatabaseMissingError, *InvalidCommandError.
type SaveTasks struct {
	Name, DatabaseID, Tag string
	Saves                 []TaskSave
}

// TaskSave is the progress of one task.
type TaskSave struct {
	Task TaskName
	Term uint64
	// Sequence grows with the progress, so that a save that was overtaken does not take it back.
	Sequence uint64 `json:",omitempty"`
	Progress []byte `json:",omitempty"` // empty: it stays
	Release  bool   `json:",omitempty"` // the node has stopped: the next owner need not wait
}

// ChangeTask is what an operator decides about a task. What is nil stays. Errors: *DatabaseMissingError, *SubscriptionMissingError, *NodeMissingError, *InvalidCommandError.
type ChangeTask struct {
	Name, DatabaseID string
	Task             TaskName
	Paused           *bool       `json:",omitempty"`
	Assign           *Assignment `json:",omitempty"`
	// Restart replaces the progress and begins a term without a holder, so that no save from before undoes it.
	Restart []byte `json:",omitempty"`
}

// Assignment says where a task is to run.
type Assignment struct {
	Mentor string // empty: on any member
	Pinned bool
}

// Type implements Command.
func (ClaimTasks) Type() string { return "ClaimTasks" }

// Type implements Command.
func (SaveTasks) Type() string { return "SaveTasks" }

// Type implements Command.
func (ChangeTask) Type() string { return "ChangeTask" }

// ClusterVersion is what VersionFor asks.
func (ClaimTasks) ClusterVersion() int { return ObserverVersion }

// ClusterVersion is what VersionFor asks.
func (SaveTasks) ClusterVersion() int { return ObserverVersion }

// ClusterVersion is what VersionFor asks.
func (ChangeTask) ClusterVersion() int { return ObserverVersion }

func (cmd SaveTasks) releases() bool {
	return slices.ContainsFunc(cmd.Saves, func(save TaskSave) bool { return save.Release })
}

// tasksOf returns a copy of a database whose tasks may be changed. One that was made anew under the same name is another one.
func (s *State) tasksOf(name, id string) (*Database, error) {
	d, ok := s.Database(name)
	if !ok || d.ID != id {
		return nil, &DatabaseMissingError{Name: name}
	}
	return d.withOwnTasks(), nil
}

func (s *State) claimTasks(e Entry, cmd ClaimTasks) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	outcomes := make([]Outcome, len(cmd.Claims))
	for i, claim := range cmd.Claims {
		t, out := d.Task(claim.Task), &outcomes[i]
		out.Name = t.Name
		switch owner := s.TaskOwner(d, t); {
		case d.isGone(claim.Task):
			out.Reason = "the task does not exist"
		case t.Paused:
			out.Reason = "the task is paused"
		case owner.Tag == "" || owner.Tag != cmd.Tag:
			out.Reason = fmt.Sprintf("node %s is not the owner", cmd.Tag)
		case t.Term != claim.After:
			out.Reason = fmt.Sprintf("the task is in term %d, not in %d", t.Term, claim.After)
		default:
			t.Term, t.Holder, t.Sequence, out.Done = e.Index, cmd.Tag, 0, true
			if err := d.putTask(t); err != nil {
				return nil, nil, err
			}
		}
	}
	return s.with(d), outcomes, nil
}

func (s *State) saveTasks(cmd SaveTasks) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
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
	return s.with(d), outcomes, nil
}

func (s *State) changeTask(e Entry, cmd ChangeTask) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	if cmd.Task.Kind == BackupKind {
		if err := d.checkOwnBackup(cmd.Task); err != nil {
			return nil, nil, err
		}
	}
	if cmd.Task.IsOngoing() {
		if d, err = d.beforeChangeOf(e, cmd); err != nil {
			return nil, nil, err
		}
	}
	if d.isGone(cmd.Task) {
		return nil, nil, &SubscriptionMissingError{Name: cmd.Task.Name}
	}
	if err := d.changeTask(e, d.Task(cmd.Task), cmd); err != nil {
		return nil, nil, err
	}
	return s.with(d), done(d.Name), nil
}

// changeTask stores t, changed as cmd says, in a Database that has its own tasks.
func (d *Database) changeTask(e Entry, t Task, cmd ChangeTask) error {
	if cmd.Paused != nil {
		t.Paused = *cmd.Paused
	}
	if to := cmd.Assign; to != nil {
		if to.Mentor != "" && !d.Topology.Has(to.Mentor) {
			return &NodeMissingError{Tag: to.Mentor, Database: d.Name}
		}
		t.Mentor, t.Pinned = to.Mentor, to.Pinned
	}
	if len(cmd.Restart) > 0 {
		t.Term, t.Holder, t.Progress, t.Sequence = e.Index, "", cmd.Restart, 0
	}
	return d.putTask(t)
}
