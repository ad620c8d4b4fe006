package trie

// Stats describes the memory of a trie.
type Stats struct {
	LiveBytes      int // reachable nodes
	GarbageBytes   int // replaced and deleted nodes; never more than LiveBytes
	AllocatedBytes int // capacity of the buffer and of the spare buffer
}

// Stats returns the current memory usage.
func (t *Trie) Stats() Stats {
	return Stats{
		LiveBytes:      len(t.buf) - t.garbageBytes,
		GarbageBytes:   t.garbageBytes,
		AllocatedBytes: cap(t.buf) + cap(t.spare),
	}
}

// Defragment moves the trie into a buffer of exactly its size, and releases all other buffers.
func (t *Trie) Defragment() {
	t.moveTo(make([]byte, 0, t.Stats().LiveBytes))
	t.spare = nil
}

// maybeDefragment drops the garbage once it exceeds half of the buffer. Each run copies fewer bytes
// than have become garbage since the last run, so the amortized cost of a write does not depend on
// the size of the trie. Two buffers take turns, as in a semi-space garbage collector, so a trie of
// constant size stops allocating.
func (t *Trie) maybeDefragment() {
	if t.garbageBytes > len(t.buf)/2 {
		old := t.buf
		t.moveTo(t.spare[:0])
		t.spare = old
	}
}

// moveTo copies the reachable nodes to the empty buffer dst, which becomes the trie's buffer.
func (t *Trie) moveTo(dst []byte) {
	dst = append(dst, t.buf[:linkBytes]...)
	t.buf = t.appendSubtree(dst, rootLink, rootLink)
	t.garbageBytes = 0
}

// appendSubtree appends the subtree at srcLink to dst, and makes dstLink refer to the copy.
func (t *Trie) appendSubtree(dst []byte, dstLink, srcLink link) []byte {
	n := t.node(srcLink)
	dstLink.setTarget(dst, len(dst))
	dst = appendNode(dst, n)
	for i := range n.labels {
		dst = t.appendSubtree(dst, dstLink.child(dst, i), srcLink.child(t.buf, i))
	}
	return dst
}
