package btree

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A Tree modifies a tree within a write transaction. It is not safe for concurrent use.
//
// After making changes, the caller must store State with the transaction. After an error, the
// transaction must be rolled back.
type Tree struct {
	pages Pages
	state State
	// path of the last descend: the page and the index in it for each level, from the root
	path     [depthMax]pathStep
	lastGet  cachedLookup
	sameLeaf bool // the last two keys were in the same leaf and path still leads there, so try that leaf first
	// recentLeaves are the last leaves searched, which are probably in the CPU cache. There are two
	// because updates often alternate between two leaves: in a table index that is ordered by time
	// of change, each update deletes a key at one end and inserts one at the other.
	recentLeaves [2]page.No

	// keyBuffers and childBuffers hold the separator and the page number of the entry that a split
	// passes up to the parent. The two buffers of each pair are used alternately, selected by
	// bufferIndex, because one level's separator is still needed while the next level's is built.
	// Outside of splits, borrow and replacementEntry use the selected buffers as scratch space.
	keyBuffers   [2][KeyBytesMax]byte
	childBuffers [2][childBytes]byte
	bufferIndex  int

	reserveBytes int // see SetLeafReserve

	scratch []byte // one page for defragment, allocated on first use
}

// New returns the tree with the given state, which it modifies through pages.
func New(pages Pages, state State) *Tree { return &Tree{pages: pages, state: state} }

// State returns the state after the changes so far.
func (t *Tree) State() State { return t.state }

// View returns a read-only view of the tree, which is valid until the next change.
func (t *Tree) View() View { return View{pages: t.pages, state: t.state} }

// SetLeafReserve makes inserts split a leaf rather than leave it with fewer than the given number
// of free bytes, like the fill factor of an index in PostgreSQL. Ascending inserts otherwise fill
// their leaves, so that nearly every random insert after such a load splits one.
//
// The setting is not stored, but a Tree can outlive its transaction. The caller should therefore
// restore the default of 0 after the load.
func (t *Tree) SetLeafReserve(bytes int) { t.reserveBytes = bytes }

// cachedLookup holds the result of the last Get. If the next operation is for the same key, it need
// not descend again: Tree.path is still valid, because only modifications move entries.
type cachedLookup struct {
	key   []byte // empty if there is no cached result, because the tree or the path has changed since
	found bool
}

// Get is like View.Get, on the current state of the tree.
func (t *Tree) Get(key []byte) (value []byte, ok bool, err error) {
	if t.state.Root == 0 || len(key) == 0 {
		return nil, false, nil
	}
	leaf, i, found, err := t.find(key)
	if err != nil {
		return nil, false, err
	}
	t.lastGet.key, t.lastGet.found = append(t.lastGet.key[:0], key...), found
	if !found {
		return nil, false, nil
	}
	e, ok := leaf.entry(i)
	if !ok {
		return nil, false, newCorruptError(page.Number(leaf), entryReason)
	}
	value, err = readValue(t.pages, e)
	return value, err == nil, err
}

// find is like descend, but reuses the result of the last Get if that was for the same key.
func (t *Tree) find(key []byte) (leaf node, i int, found bool, err error) {
	if len(t.lastGet.key) == 0 || !bytes.Equal(t.lastGet.key, key) {
		return t.descend(key)
	}
	leafStep := t.path[t.state.Depth-1]
	leaf, err = load(t.pages, leafStep.no, page.Leaf)
	return leaf, leafStep.childIndex, t.lastGet.found, err
}

// Put inserts or replaces the value of key. It copies both slices, which must not point into this
// tree's pages.
//
// It returns a *KeySizeError, *ValueSizeError or *DepthError before anything is changed. It may
// also return a *CorruptError or an error from Pages.
func (t *Tree) Put(key, value []byte) error {
	if len(key) == 0 || len(key) > KeyBytesMax {
		return &KeySizeError{Bytes: len(key)}
	}
	if len(value) > ValueBytesMax {
		return &ValueSizeError{Bytes: len(value), Want: ValueBytesMax}
	}
	if t.state.Depth >= depthMax {
		return &DepthError{Depth: int(t.state.Depth)}
	}
	if t.state.Root == 0 {
		return t.createRoot(key, value)
	}
	leaf, i, found, err := t.find(key)
	t.lastGet.key = t.lastGet.key[:0]
	if err != nil {
		return err
	}
	if found {
		return t.replace(leaf, i, value)
	}
	e, err := t.newEntry(key, value)
	if err != nil {
		return err
	}
	t.state.Entries++
	return t.insert(leaf, i, e)
}

// createRoot creates the first leaf of an empty tree.
func (t *Tree) createRoot(key, value []byte) error {
	e, err := t.newEntry(key, value)
	if err != nil {
		return err
	}
	no, n, err := t.newPage(page.Leaf)
	if err != nil {
		return err
	}
	n.insert(0, e)
	t.state.Root, t.state.Depth, t.state.Entries = no, 1, 1
	return nil
}

// descend finds the leaf whose range contains key, and the index of key in it. It records the path
// in t.path.
func (t *Tree) descend(key []byte) (leaf node, i int, found bool, err error) {
	t.lastGet.key = t.lastGet.key[:0] // the cached lookup depends on the path, which is about to change
	no := t.state.Root
	leafLevel := int(t.state.Depth) - 1
	if leafLevel < 0 || leafLevel >= depthMax {
		return nil, 0, false, newCorruptError(no, depthReason)
	}
	inLeaf, err := t.inCurrentLeaf(key)
	if err != nil {
		return nil, 0, false, err
	}
	if inLeaf {
		return t.searchLeaf(t.path[leafLevel].no, key)
	}
	prevLeaf := t.path[leafLevel].no
	for level := range leafLevel {
		n, err := load(t.pages, no, page.Branch)
		if err != nil {
			return nil, 0, false, err
		}
		i, ok := n.slotCount()-1, true
		if !t.sameLeaf || t.path[level].childIndex != i || !n.isInLastChild(key) { // Appends skip the search.
			i, ok = n.findChild(key)
		}
		if !ok {
			return nil, 0, false, newCorruptError(no, entryReason)
		}
		t.path[level] = pathStep{no, i}
		if no, ok = n.child(i); !ok {
			return nil, 0, false, newCorruptError(t.path[level].no, entryReason)
		}
	}
	t.sameLeaf = no == prevLeaf
	return t.searchLeaf(no, key)
}

// searchLeaf finds the index of key in leaf no, and records it as the last step of t.path. For one
// of recentLeaves it uses a plain binary search, because node.search only pays off on cache misses.
func (t *Tree) searchLeaf(no page.No, key []byte) (leaf node, i int, found bool, err error) {
	leaf, err = load(t.pages, no, page.Leaf)
	if err != nil {
		return nil, 0, false, err
	}
	var ok bool
	if no == t.recentLeaves[0] || no == t.recentLeaves[1] {
		i, found, ok = leaf.searchEndsFirst(key)
	} else {
		i, found, ok = leaf.search(0, key)
		t.recentLeaves = [2]page.No{no, t.recentLeaves[0]}
	}
	t.path[t.state.Depth-1] = pathStep{no, i}
	return leaf, i, found, checkEntry(ok, no)
}

// isInLastChild reports whether key belongs to the last child of the branch n.
func (n node) isInLastChild(key []byte) bool {
	order, ok := n.compareAt(n.slotCount()-1, key)
	return ok && order <= 0
}

// inCurrentLeaf reports whether key is known to be in the range of the leaf at the end of t.path,
// which lets sequential keys skip the descent. It checks only if t.sameLeaf is set. It consults
// only the leaf's parent, so it reports false for a first or last child, whose bounds are stored
// higher up.
func (t *Tree) inCurrentLeaf(key []byte) (bool, error) {
	if !t.sameLeaf || t.state.Depth < 2 {
		return false, nil
	}
	parentStep := t.path[t.state.Depth-2]
	parent, err := load(t.pages, parentStep.no, page.Branch)
	if err != nil || parentStep.childIndex < 1 || parentStep.childIndex+1 >= parent.slotCount() {
		return false, err
	}
	lowOrder, ok := parent.compareAt(parentStep.childIndex, key)
	highOrder, highOK := parent.compareAt(parentStep.childIndex+1, key)
	return ok && highOK && lowOrder <= 0 && highOrder > 0, nil
}

// newEntry returns the leaf entry for key and value. It writes a long value to a new overflow run.
func (t *Tree) newEntry(key, value []byte) (entry, error) {
	if len(value) <= inlineBytesMax {
		return entry{key: key, value: value}, nil
	}
	r, err := t.allocOverflowRun(value)
	if err != nil {
		return entry{}, err
	}
	return refEntry(key, r), nil
}

// refEntry returns the entry of a key whose value is in an overflow run.
func refEntry(key []byte, r overflowRef) entry {
	value := make([]byte, refBytes)
	r.encode(value)
	return entry{key: key, value: value, overflow: true}
}

// replace sets the value of entry i in leaf, the last page of t.path.
func (t *Tree) replace(leaf node, i int, value []byte) error {
	no := t.path[t.state.Depth-1].no
	old, ok := leaf.entry(i)
	if !ok {
		return newCorruptError(no, entryReason)
	}
	if !old.overflow && bytes.Equal(old.value, value) {
		return nil
	}
	e, err := t.replacementEntry(old, value)
	if err != nil {
		return err
	}
	if e.overflow && old.overflow && bytes.Equal(old.value, e.value) {
		return nil // the run was rewritten in place, so the entry is unchanged
	}
	leaf, err = t.copyNode(no, page.Leaf)
	if err != nil {
		return err
	}
	old, _ = leaf.entry(i) // reload it from the copy
	fits, ok := leaf.replace(i, old, e)
	if fits || !ok {
		return checkEntry(ok, no)
	}
	if leaf.hasOneEntry() { // the only entry always fits once its old bytes are dropped
		page.SetLower(leaf, page.HeaderBytes)
		page.SetUpper(leaf, page.SizeBytes)
		page.SetDeadBytes(leaf, 0)
		leaf.insert(0, e)
		return nil
	}
	if !leaf.remove(i) {
		return newCorruptError(no, entryReason)
	}
	return t.insert(leaf, i, e)
}

// replacementEntry returns the entry that replaces old with the new value. It overwrites or frees
// old's overflow run. The returned key is a copy, so changes to the page do not affect it.
func (t *Tree) replacementEntry(old entry, value []byte) (entry, error) {
	key := append(t.keyBuffers[t.bufferIndex][:0], old.key...)
	if old.overflow && len(value) > inlineBytesMax {
		r := decodeRef(old.value)
		if page.RunLenForValue(r.bytes) == page.RunLenForValue(len(value)) {
			r, err := t.rewriteOverflowRun(r, value)
			return refEntry(key, r), err
		}
	}
	e, err := t.newEntry(key, value)
	if err != nil {
		return entry{}, err
	}
	return e, t.freeOverflowRun(old)
}

// insert inserts e at index i of n, the leaf at the end of t.path. It splits full pages, up to the
// root if necessary.
func (t *Tree) insert(n node, i int, e entry) error {
	for level := int(t.state.Depth) - 1; ; level-- {
		no := t.path[level].no
		neededBytes := e.sizeWithSlot()
		if !n.isBranch() {
			neededBytes += t.reserveBytes
		}
		if n.freeBytes() >= neededBytes {
			return t.copyAndInsert(no, i, e)
		}
		var err error
		if n, i, err = t.withoutGaps(n, i); err != nil {
			return err
		}
		if n.freeBytes() >= neededBytes { // removing the gaps has freed enough space
			return t.copyAndInsert(no, i, e)
		}
		parentEntry, err := t.split(n, level, i, e)
		if err != nil {
			return err
		}
		if level == 0 {
			return t.growRoot(parentEntry)
		}
		i, e = t.path[level-1].childIndex+1, parentEntry
		if n, err = load(t.pages, t.path[level-1].no, page.Branch); err != nil {
			return err
		}
	}
}

// withoutGaps returns n without gaps, and the new index of slot i. If n had gaps, the result is a
// writable copy.
func (t *Tree) withoutGaps(n node, i int) (node, int, error) {
	if n.isBranch() || n.entryCount() == n.slotCount() {
		return n, i, nil
	}
	n, err := t.copyNodeUnchecked(page.Number(n))
	if err != nil {
		return nil, 0, err
	}
	i = n.removeGaps(i)
	return n, i, nil
}

// copyAndInsert copies page no and inserts e at index i. The page must have enough free space,
// though it may be fragmented.
func (t *Tree) copyAndInsert(no page.No, i int, e entry) error {
	n, err := t.copyNodeUnchecked(no)
	if err != nil {
		return err
	}
	return t.insertDefragmenting(n, i, e)
}

// insertDefragmenting inserts e at index i of the writable node n, defragmenting it first if
// necessary.
func (t *Tree) insertDefragmenting(n node, i int, e entry) error {
	if n.contiguousFree() < e.sizeWithSlot() {
		if !n.defragment(t.scratchPage()) || n.contiguousFree() < e.sizeWithSlot() {
			return newCorruptError(page.Number(n), "entries take more bytes than the header says")
		}
	}
	n.insert(i, e)
	return nil
}

// growRoot creates a new root above the old root and parentEntry, the entry for the page that was
// split off from it.
func (t *Tree) growRoot(parentEntry entry) error {
	no, n, err := t.newPage(page.Branch)
	if err != nil {
		return err
	}
	var child [childBytes]byte
	binary.LittleEndian.PutUint64(child[:], uint64(t.state.Root))
	n.insert(0, entry{value: child[:]})
	n.insert(1, parentEntry)
	t.state.Root = no
	t.state.Depth++
	return nil
}

// newPage allocates an empty branch or leaf page.
func (t *Tree) newPage(kind page.Kind) (page.No, node, error) {
	no, p, err := t.pages.Alloc(1)
	if err != nil {
		return 0, nil, err
	}
	page.Init(p, no, kind)
	if kind == page.Leaf {
		t.state.LeafPages++
	} else {
		t.state.BranchPages++
	}
	return no, node(p[:page.SizeBytes]), nil
}

// freePage frees page no, which has the given kind.
func (t *Tree) freePage(no page.No, kind page.Kind) error {
	if kind == page.Leaf {
		t.state.LeafPages--
	} else {
		t.state.BranchPages--
	}
	return t.pages.Free(no)
}

// copyNode returns a writable version of page no, after validating its header.
func (t *Tree) copyNode(no page.No, kind page.Kind) (node, error) {
	p, err := t.pages.Copy(no)
	if err != nil {
		return nil, err
	}
	return asNode(p, no, kind)
}

// copyNodeUnchecked is like copyNode, but does not validate the header. The caller must already
// have loaded the page, which validates it.
func (t *Tree) copyNodeUnchecked(no page.No) (node, error) {
	p, err := t.pages.Copy(no)
	if err != nil {
		return nil, err
	}
	return node(p[:page.SizeBytes]), nil
}

func (t *Tree) scratchPage() []byte {
	if t.scratch == nil {
		t.scratch = make([]byte, page.SizeBytes)
	}
	return t.scratch
}
