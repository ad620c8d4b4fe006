package trie

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
)

// Put returns these errors, and leaves the trie unchanged.
var (
	ErrKeyTooLong = errors.New("trie: key is longer than 4096 bytes")
	ErrFull       = errors.New("trie: size limit of 256 MiB reached")
)

// A Trie is a mutable map from byte strings to integers. Use [New] to create one. Its embedded View
// is invalidated by each modification, and must not be copied.
//
// A node never changes its size in place. The trie appends a new version, and overwrites the one
// link to the old version, which becomes garbage.
type Trie struct {
	View

	limitBytes   int    // liveBytesMax, except in tests
	garbageBytes int    // size of the unreachable nodes in buf
	spare        []byte // destination of the next defragmentation

	// scratch holds the parts of a node while it is edited, so that edits do not allocate.
	scratch struct {
		links  [256 * linkBytes]byte
		labels [256]byte
		edge   [KeyBytesMax]byte
		value  [valueBytes]byte
	}
}

// New returns an empty trie.
func New() *Trie {
	buf := appendNode(make([]byte, linkBytes), node{})
	rootLink.setTarget(buf, linkBytes)
	return &Trie{buf: buf, limitBytes: liveBytesMax}
}

// Snapshot returns a copy of the trie that later modifications do not affect.
func (t *Trie) Snapshot() *View { return &View{buf: bytes.Clone(t.buf), keys: t.keys} }

// Put sets the value of key. It descends once, and allocates only if a buffer must grow.
func (t *Trie) Put(key []byte, value uint64) error {
	if len(key) > KeyBytesMax {
		return ErrKeyTooLong
	}
	m := t.Find(key)
	n := t.node(m.closest)
	if m.Status == Found {
		binary.LittleEndian.PutUint64(n.value, value)
		return nil
	}
	if t.Stats().LiveBytes >= t.limitBytes {
		return ErrFull
	}

	if m.Status == EndsInEdge || m.Status == DivergesInEdge {
		n = t.split(n, m.EdgeBytes)
	}
	encoded := binary.LittleEndian.AppendUint64(t.scratch.value[:0], value)
	if rest := key[m.KeyBytes:]; len(rest) > 0 {
		n = t.addChild(n, node{edge: rest, value: encoded})
	} else {
		n.value = encoded
	}
	t.replace(m.closest, n)
	t.keys++
	t.maybeDefragment()
	return nil
}

// Delete removes key, and reports whether it existed.
func (t *Trie) Delete(key []byte) bool {
	m := t.Find(key)
	if m.Status != Found {
		return false
	}
	l := m.closest
	n := t.node(l)
	if len(n.labels) == 0 && l != rootLink {
		l = m.parent
		n = t.removeChild(t.node(l), n)
	} else {
		n.value = nil
	}
	t.replace(l, n)
	if len(n.labels) == 1 && !n.hasValue() && l != rootLink {
		t.mergeWithChild(l)
	}
	t.keys--
	t.maybeDefragment()
	return true
}

// split returns a node with the first edgeBytes of n's edge, whose only child is the rest of n.
func (t *Trie) split(n node, edgeBytes int) node {
	parent := node{edge: n.edge[:edgeBytes]}
	n.edge = n.edge[edgeBytes:]
	return t.addChild(parent, n)
}

// addChild appends child to the buffer, and returns a version of parent that links to it.
func (t *Trie) addChild(parent, child node) node {
	var offset [linkBytes]byte
	binary.LittleEndian.PutUint32(offset[:], uint32(len(t.buf)))
	t.buf = appendNode(t.buf, child)

	parent = t.copyToScratch(parent)
	i, _ := slices.BinarySearch(parent.labels, child.edge[0])
	parent.labels = slices.Insert(parent.labels, i, child.edge[0])
	parent.links = slices.Insert(parent.links, i*linkBytes, offset[:]...)
	return parent
}

// removeChild counts child as garbage, and returns a version of parent without the link to it.
func (t *Trie) removeChild(parent, child node) node {
	t.garbageBytes += child.encodedBytes()

	parent = t.copyToScratch(parent)
	i := bytes.IndexByte(parent.labels, child.edge[0])
	parent.labels = slices.Delete(parent.labels, i, i+1)
	parent.links = slices.Delete(parent.links, i*linkBytes, (i+1)*linkBytes)
	return parent
}

// copyToScratch returns a version of n whose labels and links can grow and shrink.
func (t *Trie) copyToScratch(n node) node {
	n.labels = append(t.scratch.labels[:0], n.labels...)
	n.links = append(t.scratch.links[:0], n.links...)
	return n
}

// mergeWithChild undoes a split: it replaces the node at l and its only child with one node.
func (t *Trie) mergeWithChild(l link) {
	child := t.node(l.child(t.buf, 0))
	t.garbageBytes += child.encodedBytes()
	edge := append(t.scratch.edge[:0], t.node(l).edge...)
	child.edge = append(edge, child.edge...)
	t.replace(l, child)
}

// replace appends n to the buffer, and makes l refer to it.
func (t *Trie) replace(l link, n node) {
	old := t.node(l)
	t.garbageBytes += old.encodedBytes()
	l.setTarget(t.buf, len(t.buf))
	t.buf = appendNode(t.buf, n)
}
