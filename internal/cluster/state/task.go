package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// TaskName identifies a task within its database.
type TaskName struct{ Kind, Name string }

// Task is the replicated state of a job that one member of a database group runs on behalf of the
// group. The job's definition is stored separately: in the database's record, or as a Subscription,
// Backup or OngoingTask.
//
// The owner of a task is the node that should run it, which State.TaskOwner computes. The owner
// becomes the holder by claiming the task, which starts a new term. The term is a fencing token,
// unrelated to Raft terms: only the holder of the current term can save progress, and earlier
// holders are said to be fenced.
type Task struct {
	TaskName

	Mentor string `json:",omitempty"` // tag of the preferred node; see Work.Mentor
	Pinned bool   `json:",omitempty"` // only the preferred node may run it
	Paused bool   `json:",omitempty"`
	// Home is the node on which a backup task stays while that node is available; see
	// assignBackupHomes.
	Home string `json:",omitempty"`

	// Term is the index of the log entry that last claimed or restarted the task, or that created
	// or renamed its definition. It is 0 if there was no such entry.
	Term uint64 `json:",omitempty"`
	// Holder is the tag of the node that claimed the task in Term. It is empty if no node has
	// claimed the task in that term, and after the holder has released it.
	Holder string `json:",omitempty"`
	// Progress is the position at which the next holder resumes. Only the nodes of the database
	// group interpret it. For an encrypted database it is encrypted.
	Progress []byte `json:",omitempty"`
	// Sequence is the TaskSave.Sequence with which Progress was last saved in this term, or 0.
	Sequence uint64 `json:",omitempty"`
}

// Key returns the Work.Key from which the task's owner is computed. It has 53 bits, so that
// JavaScript reads it without loss.
func (n TaskName) Key() uint64 {
	sum := sha256.Sum256([]byte(n.Kind + "/" + n.Name))
	return binary.BigEndian.Uint64(sum[:]) >> 11
}

// AssociatedData returns the associated data for the authenticated encryption of the task's
// progress, so that the ciphertext cannot be decrypted as the progress of another task. A
// subscription, backup task or ongoing task keeps its progress when it is renamed, so for these
// only the kind is included.
func (n TaskName) AssociatedData() []byte {
	if n.Kind == SubscriptionKind || n.Kind == BackupKind || n.IsOngoing() {
		n.Name = ""
	}
	return []byte("task " + n.Kind + "/" + n.Name)
}

// Task returns the task with the given name. A task without stored state has default values, so a
// configuration in the record is enough to define a task.
func (d *Database) Task(name TaskName) Task {
	if i, ok := d.findTask(name); ok {
		return *d.Tasks[i]
	}
	return Task{TaskName: name}
}

func (d *Database) findTask(name TaskName) (int, bool) {
	return slices.BinarySearchFunc(d.Tasks, name, func(t *Task, name TaskName) int { return t.Compare(name) })
}

// Compare defines the order of Database.Tasks.
func (n TaskName) Compare(other TaskName) int {
	return cmp.Or(cmp.Compare(n.Kind, other.Kind), cmp.Compare(n.Name, other.Name))
}

// TaskOwner returns the node that should run t. It ignores whether t is paused. A backup task stays
// on its home node while that node is available, unless the task is pinned to another replica. All
// other cases follow State.Owner.
func (s *State) TaskOwner(d *Database, t Task) Ownership {
	if len(s.Nodes) == 1 { // A single node owns every task, even one that prefers a node that has left the cluster.
		return Ownership{Tag: s.Nodes[0].Tag, Why: "only node"}
	}
	if t.Home != "" && t.Home != t.Mentor && !(t.Pinned && d.Topology.Has(t.Mentor)) && s.unavailableReason(d, t.Home) == "" {
		return Ownership{Tag: t.Home, Why: "least loaded member"}
	}
	return s.Owner(d, Work{Key: t.Key(), Mentor: t.Mentor, Pinned: t.Pinned})
}

// withClonedTasks returns a copy of d whose Tasks slice may be modified. The etag stays the same,
// because tasks are not part of the record that clients read and put.
func (d *Database) withClonedTasks() *Database {
	next := *d
	next.Tasks = slices.Clone(d.Tasks)
	return &next
}

// putTask stores t in d, which must be a copy from withClonedTasks.
func (d *Database) putTask(t Task) error {
	if err := t.check(); err != nil {
		return err
	}
	switch i, found := d.findTask(t.TaskName); {
	case found:
		d.Tasks[i] = &t
	case len(d.Tasks) >= tasksMax+len(d.Subscriptions)+len(d.Backups)+len(d.Ongoing):
		return &InvalidCommandError{Field: "Task", Reason: fmt.Sprintf("a database can have at most %d tasks", tasksMax)}
	default:
		d.Tasks = slices.Insert(d.Tasks, i, &t)
	}
	return nil
}

func (t *Task) check() error {
	switch {
	case t.Kind == "" || t.Name == "" || len(t.Kind)+len(t.Name) > taskNameBytesMax:
		return &InvalidCommandError{
			Field: "Task", Reason: fmt.Sprintf("needs a kind and a name of at most %d bytes together", taskNameBytesMax),
		}
	case len(t.Progress) > TaskProgressBytesMax:
		return &InvalidCommandError{
			Field: "Progress", Reason: fmt.Sprintf("has %d bytes, and the limit is %d", len(t.Progress), TaskProgressBytesMax),
		}
	case t.Pinned && t.Mentor == "":
		return &InvalidCommandError{Field: "Pinned", Reason: "needs a preferred node"}
	}
	return nil
}

const (
	// tasksMax limits the tasks of a database, not counting its subscriptions, backups and ongoing
	// tasks. Each save copies the list of tasks.
	tasksMax = 1024
	// taskNameBytesMax limits the combined length of a task's kind and name.
	taskNameBytesMax = 512
	// TaskProgressBytesMax limits the progress that a task saves. Every node keeps it in memory and
	// in each snapshot.
	TaskProgressBytesMax = 64 << 10
)
