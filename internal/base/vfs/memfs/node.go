package memfs

// A node is a file or a directory, with both its current and its durable state.
type node struct {
	id    int
	isDir bool

	parent *node  // current parent; nil for the root and after removal
	name   string // most recent name in parent

	entries        map[string]*node // current entries of a directory
	durableEntries map[string]*node // entries that survive a power cut

	size    int64          // current length of a file
	current content        // current bytes; empty unless the disk is readable
	synced  content        // durable bytes, without the changes in the writes field
	writes  []pendingWrite // changes that are not in synced, oldest first
	handles int            // number of open handles; a removed node is freed at zero
	locked  bool
}

// A pendingWrite is a change to a file that is not yet part of node.synced.
type pendingWrite struct {
	off          int64
	data         []byte // nil if only the length changes
	size         int64  // length of the file after the change
	shrinks      bool   // the change made the file shorter
	writeThrough bool   // a write-through write: durable, although earlier writes may not be
}

func newDirectory(id int) *node {
	return &node{id: id, isDir: true, entries: map[string]*node{}, durableEntries: map[string]*node{}}
}

// path returns the path of n from the root, without a leading slash.
func (n *node) path() string {
	if n.parent == nil || n.parent.parent == nil {
		return n.name
	}
	return n.parent.path() + "/" + n.name
}

// newPendingWrite returns the effect of op on n.
func (n *node) newPendingWrite(op *Op) pendingWrite {
	switch op.Kind {
	case Write:
		return pendingWrite{off: op.Off, data: op.data, size: max(n.size, op.Off+op.Bytes)}
	case Truncate:
		return pendingWrite{size: op.Bytes, shrinks: op.Bytes < n.size}
	case Allocate:
		return pendingWrite{size: max(n.size, op.Off+op.Bytes)}
	default:
		panic("BUG: operation does not modify a file: " + op.Kind.String())
	}
}

// applyToCurrent makes w visible to readers.
func (n *node) applyToCurrent(w pendingWrite) {
	if w.data != nil {
		n.current.write(w.data, w.off)
	}
	if int64(len(n.current.bytes)) != w.size {
		n.current.resize(w.size)
	}
}

// addPending records w for the next sync or power cut. If no writes are pending, a write-through
// write is applied to the durable bytes immediately. Otherwise it is queued too, although it is
// already durable, so that it is applied after the earlier writes, which may overlap it.
func (n *node) addPending(w pendingWrite, through bool) {
	if through && len(n.writes) == 0 {
		n.synced.write(w.data, w.off)
		return
	}
	w.writeThrough = through
	n.writes = append(n.writes, w)
}

// sync makes all changes to the file durable.
func (n *node) sync() {
	for _, w := range n.writes {
		if w.data != nil {
			n.synced.write(w.data, w.off)
		}
		if w.shrinks {
			n.synced.resize(w.size)
		}
	}
	if int64(len(n.synced.bytes)) != n.size {
		n.synced.resize(n.size)
	}
	n.writes = nil
}
