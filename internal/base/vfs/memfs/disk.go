package memfs

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// disk is the state that operations modify: a tree of nodes, together with the part of it that is
// durable.
//
// It is a deterministic state machine, so a recorded run can be replayed. It validates nothing;
// callers of apply must check an operation first.
type disk struct {
	root      *node
	nodes     map[int]*node // by ID
	lastID    int
	usedBytes int64       // total size of all files
	pending   []dirChange // directory changes that are not durable yet, oldest first

	readable bool // whether node.current is maintained; false for a disk that only replays a recording
	// whether the durable state is maintained; false with WithoutCrashTracking, and for the live disk of
	// an FS with Record
	crashable bool
}

// A dirChange is one change to directory entries: it removes oldName from the source directory, and
// links node as newName in the destination directory. A creation has a nil source, a removal has a
// nil destination, and a rename has both.
type dirChange struct {
	from, to         *node
	oldName, newName string
	node             *node
}

func newDisk(readable, crashable bool) *disk {
	d := &disk{nodes: map[int]*node{}, readable: readable, crashable: crashable}
	d.root = newDirectory(d.nextID())
	d.nodes[d.root.id] = d.root
	return d
}

func (d *disk) nextID() int {
	d.lastID++
	return d.lastID
}

// apply executes op.
func (d *disk) apply(op *Op) {
	switch op.Kind {
	case Create, Mkdir:
		d.link(op)
	case Remove:
		d.unlink(op)
	case Rename:
		d.move(op)
	case SyncDir:
		d.syncDir(d.nodes[op.dir])
	case Write, Truncate, Allocate:
		d.applyFileChange(d.nodes[op.node], op)
	case Sync:
		if d.crashable {
			d.nodes[op.node].sync()
		}
	case Lock: // does not change the disk
	default:
		invariant.Assert(false, "unexpected operation kind %s", op.Kind)
	}
}

func (d *disk) applyFileChange(n *node, op *Op) {
	w := n.newPendingWrite(op)
	if d.readable {
		n.applyToCurrent(w)
	}
	if d.crashable {
		n.addPending(w, op.Through)
	}
	if n.parent != nil {
		d.usedBytes += w.size - n.size
	}
	n.size = w.size
}

// newDirChange returns the directory change that op makes. If op creates a node, each call
// allocates a new one.
func (d *disk) newDirChange(op *Op) dirChange {
	switch op.Kind {
	case Create:
		return dirChange{to: d.nodes[op.dir], newName: op.entry, node: &node{id: op.node}}
	case Mkdir:
		return dirChange{to: d.nodes[op.dir], newName: op.entry, node: newDirectory(op.node)}
	case Remove:
		return dirChange{from: d.nodes[op.dir], oldName: op.entry, node: d.nodes[op.node]}
	case Rename:
		return dirChange{
			from: d.nodes[op.dir], oldName: op.entry,
			to: d.nodes[op.newDir], newName: op.newEntry, node: d.nodes[op.node],
		}
	default: // op changes no directory
		return dirChange{}
	}
}

// link executes a Create or a Mkdir. A Mkdir also syncs the parent directory, because MkdirAll is
// durable when it returns.
func (d *disk) link(op *Op) {
	change := d.newDirChange(op)
	n := change.node
	d.nodes[n.id] = n
	d.lastID = max(d.lastID, n.id)
	n.parent, n.name = change.to, change.newName
	d.applyDirChange(change)
	if op.Kind == Mkdir {
		d.syncDir(change.to)
	}
}

func (d *disk) unlink(op *Op) {
	change := d.newDirChange(op)
	d.markUnlinked(change.node)
	d.applyDirChange(change)
}

func (d *disk) move(op *Op) {
	change := d.newDirChange(op)
	if replaced := change.to.entries[change.newName]; replaced != nil {
		d.markUnlinked(replaced)
	}
	change.node.parent, change.node.name = change.to, change.newName
	d.applyDirChange(change)
}

// markUnlinked records that n is no longer in the tree, and no longer counts as used space. The
// caller removes or replaces its directory entry. Open files can continue to use n.
func (d *disk) markUnlinked(n *node) {
	d.usedBytes -= n.size
	n.parent = nil
}

func (d *disk) applyDirChange(change dirChange) {
	change.apply(func(dir *node) map[string]*node { return dir.entries })
	if d.crashable {
		d.pending = append(d.pending, change)
	}
}

// apply applies the change to the entry maps that entriesOf returns for the directories. This lets
// the caller choose between the current and the durable entries.
func (c dirChange) apply(entriesOf func(dir *node) map[string]*node) {
	if c.from != nil {
		delete(entriesOf(c.from), c.oldName)
	}
	if c.to != nil {
		entriesOf(c.to)[c.newName] = c.node
	}
}

// dirs returns the one or two directories that c changes.
func (c dirChange) dirs() []*node {
	dirs := make([]*node, 0, 2)
	if c.from != nil {
		dirs = append(dirs, c.from)
	}
	if c.to != nil && c.to != c.from {
		dirs = append(dirs, c.to)
	}
	return dirs
}

// syncDir makes the entries of dir durable. A rename between dir and another directory becomes
// durable as a whole, and with it all earlier changes to that other directory, because file systems
// journal such changes in order.
//
// To find these changes, syncDir goes through the pending ones from newest to oldest, and adds the
// other directory of each such rename to the set of affected directories.
func (d *disk) syncDir(dir *node) {
	if len(d.pending) == 0 {
		return
	}
	affected := map[*node]bool{dir: true}
	durable := make([]bool, len(d.pending))
	for i := len(d.pending) - 1; i >= 0; i-- {
		dirs := d.pending[i].dirs()
		durable[i] = slices.ContainsFunc(dirs, func(dir *node) bool { return affected[dir] })
		if durable[i] {
			for _, dir := range dirs {
				affected[dir] = true
			}
		}
	}
	rest := d.pending[:0]
	for i, change := range d.pending {
		if !durable[i] {
			rest = append(rest, change)
			continue
		}
		change.apply(func(dir *node) map[string]*node { return dir.durableEntries })
	}
	clear(d.pending[len(rest):])
	d.pending = rest
}
