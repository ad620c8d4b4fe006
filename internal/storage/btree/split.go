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
func (t *Tree) split(n node, level, i int, e entry) (up entry, err error) {
	t.sameLeaf = false
	no := t.path[level].no
	s := splitter{n: n, i: i, e: e}
	at, ok := s.splitPoint()
	if !ok {
		return entry{}, corrupt(no, entryReason)
	}
	right, err := t.splitOff(s, at)
	if err != nil {
		return entry{}, err
	}
	up = t.parentEntry(s, at, page.Number(right))
	if err := t.keepLeft(s, at, no); err != nil || !s.halved {
		return up, err
	}
	return up, t.addGapsToBoth(no, right)
}

// addGapsToBoth adds gaps to both halves of a leaf that was split in the middle, because it is
// likely to receive more inserts in the middle.
func (t *Tree) addGapsToBoth(no page.No, right node) error {
	left, err := t.copyAny(no)
	if err != nil {
		return err
	}
	if !left.addGaps(t.scratchPage()) || !right.addGaps(t.scratchPage()) {
		return corrupt(no, entryReason)
	}
	return nil
}

// splitter presents a page without gaps and a new entry as one sequence of node.slotCount()+1
// entries.
type splitter struct {
	n      node
	i      int // index of newEntry in the sequence
	e      entry
	halved bool // the page is a leaf and is split in the middle
}

// entry returns entry j of the sequence.
func (s *splitter) entry(j int) (entry, bool) {
	switch {
	case j < s.i:
		return s.n.entry(j)
	case j == s.i:
		return s.e, true
	default:
		return s.n.entry(j - 1)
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
func (s *splitter) splitPoint() (at int, ok bool) {
	count, first := s.n.count(), 0
	if s.n.isBranch() {
		first = 1 // a new child always follows an existing one
	}
	switch {
	case s.i == count:
		return count, true
	case s.i == first:
		return s.i + 1, true
	case !s.n.isBranch() && s.isSequential():
		return s.afterNewEntry()
	default:
		s.halved = !s.n.isBranch()
		return s.half()
	}
}

// isSequential reports whether the entry before the new one was the page's most recent insert, in
// which case it has the lowest offset. Each page thus detects ascending inserts by itself, however
// many such sequences are interleaved in the tree.
func (s *splitter) isSequential() bool { return s.i > 0 && s.n.off(s.i-1) == page.Upper(s.n) }

// pointAfterNewEntry returns the split point after the new entry, or before it if the entry does
// not fit on the left.
func (s *splitter) afterNewEntry() (at int, ok bool) {
	left := s.e.sizeWithSlot()
	for j := range s.i {
		e, ok := s.n.entry(j)
		if !ok {
			return 0, false
		}
		left += e.sizeWithSlot()
	}
	if left <= page.PayloadBytes {
		return s.i + 1, true
	}
	return s.i, true
}

// halfwayPoint returns the split point at which the sizes of the two sides differ least.
func (s *splitter) half() (at int, ok bool) { return midpoint(s.n.count()+1, s.entry) }

// midpoint returns how many of count entries to put on the left so that both sides have nearly the
// same size: at least one, and not all. count must be at least 2. It returns false if an entry is
// malformed.
//
// Both sides always fit into a page. The entries come from one page plus one entry, or from a page
// and a third, so they total at most 12,190 bytes. No entry exceeds 4062 bytes (see
// inlineBytesMax), so the larger side has at most half the total plus half an entry, which is 8126
// bytes.
func midpoint(count int, entry func(j int) (entry, bool)) (at int, ok bool) {
	total := 0
	for j := range count {
		e, ok := entry(j)
		if !ok {
			return 0, false
		}
		total += e.sizeWithSlot()
	}
	left := 0
	for j := range count - 1 {
		e, _ := entry(j)
		before := left
		left += e.sizeWithSlot()
		switch {
		case left*2 < total:
			continue
		case total-2*before < 2*left-total: // splitting before j is closer to the middle
			return j, true
		default:
			return j + 1, true
		}
	}
	return count - 1, true
}

// splitOff copies the entries at index leftCount and above to a new page.
func (t *Tree) splitOff(s splitter, at int) (node, error) {
	_, right, err := t.newPage(page.KindOf(s.n))
	if err != nil {
		return nil, err
	}
	for j := at; j <= s.n.count(); j++ {
		if mutation.Is(mutation.SplitLosesEntry) && j == s.n.count() && j > at && page.Number(right)%16 == 3 {
			break
		}
		e, ok := s.entry(j)
		if j == at && s.n.isBranch() {
			e.key = nil // the key moves up to the parent; a branch's first key is empty
		}
		if !ok || right.contiguousFree() < e.sizeWithSlot() {
			return nil, corrupt(page.Number(s.n), entryReason)
		}
		right.insert(j-at, e)
	}
	return right, nil
}

// parentEntry returns the parent's entry for the new page right: the separator key at index
// leftCount, and the page number.
func (t *Tree) parentEntry(s splitter, at int, right page.No) entry {
	t.sepIndex = 1 - t.sepIndex
	last, _ := s.entry(at - 1) // both were validated by splitOff and splitPoint
	first, _ := s.entry(at)
	key := first.key
	if !s.n.isBranch() {
		key = separator(last.key, first.key)
	}
	key = append(t.separators[t.sepIndex][:0], key...)
	child := t.children[t.sepIndex][:]
	binary.LittleEndian.PutUint64(child, uint64(right))
	return entry{key: key, value: child}
}

// keepLeft removes the entries that moved right from page no, and inserts the new entry if it
// belongs on the left. It does not touch a page whose entries are unchanged.
func (t *Tree) keepLeft(s splitter, at int, no page.No) error {
	old := at // number of existing entries that stay
	if s.i < at {
		old--
	}
	if old == s.n.count() {
		return nil
	}
	n, err := t.copyAny(no)
	if err != nil {
		return err
	}
	if old == 0 { // only the new entry stays
		page.SetLower(n, page.HeaderBytes)
		page.SetUpper(n, page.SizeBytes)
		page.SetDead(n, 0)
	} else if !n.truncate(old) {
		return corrupt(no, entryReason)
	}
	if s.i < at {
		return t.insertDefragmenting(n, s.i, s.e)
	}
	return nil
}
