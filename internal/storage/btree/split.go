package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// split distributes the entries of n, the page at the given level of t.path, and the new entry e
// for index i between n and a new right sibling. It returns the parent's entry for the new page.
// That entry is stored in one of two alternating buffers, so its bytes survive the next split, but
// not the one after it.
func (t *Tree) split(n node, level, i int, e entry) (parent entry, err error) {
	t.sameLeaf = false
	no := t.path[level].no
	s := splitter{node: n, newIndex: i, newEntry: e}
	leftCount, ok := s.splitPoint()
	if !ok {
		return entry{}, newCorruptError(no, entryReason)
	}
	right, err := t.splitOff(s, leftCount)
	if err != nil {
		return entry{}, err
	}
	parent = t.parentEntry(s, leftCount, page.Number(right))
	if err := t.keepLeft(s, leftCount, no); err != nil || !s.isMidLeafSplit {
		return parent, err
	}
	return parent, t.addGapsToBoth(no, right)
}

// addGapsToBoth adds gaps to page no and to right, the two halves of a leaf that was split in the
// middle. Such a leaf was not being filled in key order, so its halves are likely to receive more
// inserts between their entries.
func (t *Tree) addGapsToBoth(no page.No, right node) error {
	left, err := t.copyNodeUnchecked(no)
	if err != nil {
		return err
	}
	if !left.addGaps(t.scratchPage()) || !right.addGaps(t.scratchPage()) {
		return newCorruptError(no, entryReason)
	}
	return nil
}

// splitter presents a page without gaps and a new entry as one sequence of node.slotCount()+1
// entries.
type splitter struct {
	node           node
	newIndex       int // index of newEntry in the sequence
	newEntry       entry
	isMidLeafSplit bool // the page is a leaf and is split in the middle
}

// entry returns entry j of the sequence.
func (s *splitter) entry(j int) (entry, bool) {
	switch {
	case j < s.newIndex:
		return s.node.entry(j)
	case j == s.newIndex:
		return s.newEntry, true
	default:
		return s.node.entry(j - 1)
	}
}

// splitPoint returns how many entries of the sequence stay on the left: at least one, and not all.
// It returns false if the page is malformed.
//
//   - A new last entry goes to the right alone, and a new first entry stays on the left alone, so
//     that ascending and descending inserts produce full pages.
//   - If ascending keys are being inserted in the middle of the page, the split comes after the new
//     entry, which moves the later entries out of the way once.
//   - Otherwise each side gets half of the bytes.
func (s *splitter) splitPoint() (leftCount int, ok bool) {
	count, firstInsertIndex := s.node.slotCount(), 0
	if s.node.isBranch() {
		firstInsertIndex = 1 // a new child always follows an existing one
	}
	switch {
	case s.newIndex == count:
		return count, true
	case s.newIndex == firstInsertIndex:
		return s.newIndex + 1, true
	case !s.node.isBranch() && s.isSequential():
		return s.pointAfterNewEntry()
	default:
		s.isMidLeafSplit = !s.node.isBranch()
		return s.halfwayPoint()
	}
}

// isSequential reports whether the entry before the new one was the page's most recent insert, in
// which case it has the lowest offset. Each page thus detects ascending inserts by itself, however
// many such sequences are interleaved in the tree.
func (s *splitter) isSequential() bool {
	return s.newIndex > 0 && s.node.off(s.newIndex-1) == page.Upper(s.node)
}

// pointAfterNewEntry returns the split point after the new entry, or before it if the entry does
// not fit on the left.
func (s *splitter) pointAfterNewEntry() (leftCount int, ok bool) {
	leftBytes := s.newEntry.sizeWithSlot()
	for j := range s.newIndex {
		e, ok := s.node.entry(j)
		if !ok {
			return 0, false
		}
		leftBytes += e.sizeWithSlot()
	}
	if leftBytes <= page.PayloadBytes {
		return s.newIndex + 1, true
	}
	return s.newIndex, true
}

// halfwayPoint returns the split point at which the sizes of the two sides differ least.
func (s *splitter) halfwayPoint() (leftCount int, ok bool) {
	return midpoint(s.node.slotCount()+1, s.entry)
}

// midpoint returns how many of count entries to put on the left so that both sides have nearly the
// same size: at least one, and not all. count must be at least 2. It returns false if an entry is
// malformed.
//
// Both sides always fit into a page's 8128 bytes. The entries come from one page plus one entry (in
// a split), or from a page and a third (in borrow), so they total at most 12,190 bytes. No entry
// exceeds 4062 bytes (see inlineBytesMax), so the larger side has at most half the total plus half
// an entry, which is 8126 bytes.
func midpoint(count int, entry func(j int) (entry, bool)) (leftCount int, ok bool) {
	total := 0
	for j := range count {
		e, ok := entry(j)
		if !ok {
			return 0, false
		}
		total += e.sizeWithSlot()
	}
	leftBytes := 0
	for j := range count - 1 {
		e, _ := entry(j)
		before := leftBytes
		leftBytes += e.sizeWithSlot()
		switch {
		case leftBytes*2 < total:
			continue
		case total-2*before < 2*leftBytes-total: // splitting before j is closer to the middle
			return j, true
		default:
			return j + 1, true
		}
	}
	return count - 1, true
}

// splitOff copies the entries at index leftCount and above to a new page. The condition on
// mutation.SplitLosesEntry is a deliberate bug for mutation testing, and is always false in normal
// builds.
func (t *Tree) splitOff(s splitter, leftCount int) (node, error) {
	_, right, err := t.newPage(page.KindOf(s.node))
	if err != nil {
		return nil, err
	}
	for j := leftCount; j <= s.node.slotCount(); j++ {
		if mutation.Is(mutation.SplitLosesEntry) && j == s.node.slotCount() && j > leftCount && page.Number(right)%16 == 3 {
			break
		}
		e, ok := s.entry(j)
		if j == leftCount && s.node.isBranch() {
			e.key = nil // the key moves up to the parent; a branch's first key is empty
		}
		if !ok || right.contiguousFree() < e.sizeWithSlot() {
			return nil, newCorruptError(page.Number(s.node), entryReason)
		}
		right.insert(j-leftCount, e)
	}
	return right, nil
}

// parentEntry returns the parent's entry for the new page rightNo: the separator key at index
// leftCount, and the page number.
func (t *Tree) parentEntry(s splitter, leftCount int, rightNo page.No) entry {
	t.bufferIndex = 1 - t.bufferIndex
	last, _ := s.entry(leftCount - 1) // splitPoint and splitOff have already validated these two entries
	first, _ := s.entry(leftCount)
	key := first.key
	if !s.node.isBranch() {
		key = separator(last.key, first.key)
	}
	key = append(t.keyBuffers[t.bufferIndex][:0], key...)
	child := t.childBuffers[t.bufferIndex][:]
	binary.LittleEndian.PutUint64(child, uint64(rightNo))
	return entry{key: key, value: child}
}

// keepLeft turns page no into the left half: it removes the entries that splitOff has copied to the
// right half, and inserts the new entry if it belongs on the left. It does not touch a page whose
// entries are unchanged.
func (t *Tree) keepLeft(s splitter, leftCount int, no page.No) error {
	keptCount := leftCount // number of existing entries that stay
	if s.newIndex < leftCount {
		keptCount--
	}
	if keptCount == s.node.slotCount() {
		return nil
	}
	n, err := t.copyNodeUnchecked(no)
	if err != nil {
		return err
	}
	if keptCount == 0 { // only the new entry stays
		page.SetLower(n, page.HeaderBytes)
		page.SetUpper(n, page.SizeBytes)
		page.SetDeadBytes(n, 0)
	} else if !n.truncate(keptCount) {
		return newCorruptError(no, entryReason)
	}
	if s.newIndex < leftCount {
		return t.insertDefragmenting(n, s.newIndex, s.newEntry)
	}
	return nil
}
