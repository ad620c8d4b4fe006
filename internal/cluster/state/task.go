package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// TaskName tells a task from the others of its database.
type TaskName struct{ Kind, Name string }

// Task is what the cluster has decided about work that one member of a database group does for all. What the work is, the record says.
type Task struct {
	TaskName

	Mentor string `json:",omitempty"` // tag of the preferred node
	Pinned bool   `json:",omitempty"` // no other node runs it
	Paused bool   `json:",omitempty"`
	// Home is the node that a backup task stays on while that is available; see settleBackups.
	Home string `json:",omitempty"`

	// Term is the index of the entry that claimed or restarted it last; 0 when none has.
	Term uint64 `json:",omitempty"`
	// Holder is the node that has claimed it in that term; empty when that has released it, and after a restart.
	Holder string `json:",omitempty"`
	// Progress is where the next holder goes on. Only the nodes of the database read it: that of an encrypted one is sealed.
	Progress []byte `json:",omitempty"`
	// Sequence is that of the last save in this term.
	Sequence uint64 `json:",omitempty"`
}

// Key returns the number from which the owner is computed. JavaScript reads it without loss.
func (n TaskName) Key() uint64 {
	sum := sha256.Sum256([]byte(n.Kind + "/" + n.Name))
	return binary.BigEndian.Uint64(sum[:]) >> 11
}

// SealedFor keeps the sealed progress of one task from being opened as that of another. A subscription, backup task or ongoing task takes its progress along when it is renamed, so only its kind counts.
func (n TaskName) SealedFor() []byte {
	if n.Kind == SubscriptionKind || n.Kind == BackupKind || n.IsOngoing() {
		n.Name = ""
	}
	return []byte("task " + n.Kind + "/" + n.Name)
}

// Task returns the task with a name. One that nothing was decided about has its defaults, so a configuration alone makes a task.
func (d *Database) Task(name TaskName) Task {
	if i, ok := d.findTask(name); ok {
		return *d.Tasks[i]
	}
	return Task{TaskName: name}
}

func (d *Database) findTask(name TaskName) (int, bool) {
	return slices.BinarySearchFunc(d.Tasks, name, func(t *Task, name TaskName) int { return t.Compare(name) })
}

// Compare gives the order of Database.Tasks.
func (n TaskName) Compare(other TaskName) int {
	return cmp.Or(cmp.Compare(n.Kind, other.Kind), cmp.Compare(n.Name, other.Name))
}

// TaskOwner returns the node that is to run t, unless it is paused.
func (s *State) TaskOwner(d *Database, t Task) Ownership {
	if len(s.Nodes) == 1 { // whatever was wished for nodes that have left
		return Ownership{Tag: s.Nodes[0].Tag, Why: "only node"}
	}
	if t.Home != "" && t.Home != t.Mentor && !(t.Pinned && d.Topology.Has(t.Mentor)) && s.unavailable(d, t.Home) == "" {
		return Ownership{Tag: t.Home, Why: "least loaded member"}
	}
	return s.Owner(d, Work{Key: t.Key(), Mentor: t.Mentor, Pinned: t.Pinned})
}

// withOwnTasks returns a copy of d whose tasks may be changed. The etag stays: tasks are no part of what clients read and put as the record.
func (d *Database) withOwnTasks() *Database {
	next := *d
	next.Tasks = slices.Clone(d.Tasks)
	return &next
}

// putTask stores t in a Database that nobody else has yet.
func (d *Database) putTask(t Task) error {
	if err := t.check(); err != nil {
		return err
	}
	switch i, found := d.findTask(t.TaskName); {
	case found:
		d.Tasks[i] = &t
	case len(d.Tasks) >= tasksMax+len(d.Subscriptions)+len(d.Backups)+len(d.Ongoing):
		return &InvalidCommandError{Field: "Task", Why: fmt.Sprintf("a database has at most %d tasks", tasksMax)}
	default:
		d.Tasks = slices.Insert(d.Tasks, i, &t)
	}
	return nil
}

func (t *Task) check() error {
	switch {
	case t.Kind == "" || t.Name == "" || len(t.Kind)+len(t.Name) > taskNameBytesMax:
		return &InvalidCommandError{Field: "Task", Why: fmt.Sprintf("needs a kind and a name of at most %d bytes together", taskNameBytesMax)}
	case len(t.Progress) > TaskProgressBytesMax:
		return &InvalidCommandError{Field: "Progress", Why: fmt.Sprintf("has %d bytes, and the limit is %d", len(t.Progress), TaskProgressBytesMax)}
	case t.Pinned && t.Mentor == "":
		return &InvalidCommandError{Field: "Pinned", Why: "needs a preferred node"}
	}
	return nil
}

const (
	// tasksMax bounds the tasks of a database beside its subscriptions: each save copies their list.
	tasksMax = 1024
	// taskNameBytesMax bounds the kind and the name of a task together.
	taskNameBytesMax = 512
	// TaskProgressBytesMax bounds what a task saves: every node keeps it in memory, and in each snapshot.
	TaskProgressBytesMax = 64 << 10
)
