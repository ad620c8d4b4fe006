package timeseries

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// Series modifies a series in a Store. It keeps only scratch buffers between calls. The caller must
// run each call in a transaction, because after an error the store may hold part of the change.
type Series struct {
	View
	// MinRound is the lowest round for newly written entries. The caller sets it above the round of
	// every range that was deleted from the series, so that a new entry wins against those
	// deletions. The series cannot derive this round itself, because it may no longer have dead
	// entries for the deleted ranges.
	MinRound     uint32
	store        Store
	builder      Builder
	encodeBuffer []byte
}

// NewSeries returns a Series for the segments in store.
func NewSeries(store Store, kind Kind) *Series {
	return &Series{View: NewView(store, kind), store: store}
}

// Change describes the effect of a call.
type Change struct {
	LiveDelta       int // net change in the number of live entries
	SegmentsChanged int // number of segments written or removed; 0 if nothing has changed
	// MaxRound is set only by Delete. It is the highest round among the entries in the deleted
	// range, including entries that were already dead.
	MaxRound uint32
}

func (c *Change) add(o Change) {
	c.LiveDelta += o.LiveDelta
	c.SegmentsChanged += o.SegmentsChanged
	c.MaxRound = max(c.MaxRound, o.MaxRound)
}

// combineFunc resolves two entries with the same key, an existing entry and a new one, into a
// single entry.
type combineFunc func(old, next Entry) Entry

// lastWins combines the entries of a single write: the last one counts.
func lastWins(_, next Entry) Entry { return next }

// overwrite combines a local write with the stored entry: the write wins. If it would lose a merge
// against the entry that it replaces, it gets the next round, so that it wins on every replica.
// (mutation.SkipRoundIncrement is a deliberate bug for mutation testing, which omits that
// increment.)
func overwrite(old, next Entry) Entry {
	next.Round = max(next.Round, old.Round)
	if !next.Equal(old) && winner(old, next).Equal(old) && !mutation.Is(mutation.SkipRoundIncrement) {
		next.Round++
	}
	return next
}

// Append writes entries, in any order, to a plain series. They replace existing entries at the same
// times, and among several with one time the last wins. If any entry is invalid, Append returns an
// *InvalidError or a *LimitError before it writes anything.
func (s *Series) Append(entries []Entry) (Change, error) {
	if s.kind != Plain {
		return Change{}, invalidf("cannot append to an incremental time series: increment it instead")
	}
	for _, e := range entries {
		if e.Dead {
			return Change{}, invalidf("the entry at %s is marked as deleted: use a delete operation instead", e.At)
		}
		if err := e.check(); err != nil {
			return Change{}, err
		}
	}
	return s.write(s.setRounds(slices.Clone(entries)), lastWins, overwrite)
}

// setRounds sets the round of locally written entries to s.MinRound.
func (s *Series) setRounds(entries []Entry) []Entry {
	for i := range entries {
		entries[i].Round = s.MinRound
	}
	return entries
}

// Increment adds the values of entries to a replica's entries at the same times, in an incremental
// series. The entries must not have tags.
func (s *Series) Increment(replica string, entries []Entry) (Change, error) {
	if s.kind != Incremental {
		return Change{}, invalidf("cannot increment a non-incremental time series: append to it instead")
	}
	batch := make([]Entry, 0, len(entries))
	for _, e := range entries {
		if err := checkIncrement(replica, e); err != nil {
			return Change{}, err
		}
		batch = append(batch, splitIncrement(replica, e)...)
	}
	return s.write(s.setRounds(batch), addIncrement, addIncrement)
}

// Restore merges entries from a dump into an incremental series. Where the stored entries are
// newer, they are kept.
func (s *Series) Restore(entries []Entry) (Change, error) {
	for _, e := range entries {
		if err := s.checkMergeInput(e); err != nil {
			return Change{}, err
		}
	}
	return s.write(s.setRounds(slices.Clone(entries)), mergeIncrements, restoreIncrement)
}

// Merge merges entries from another replica, including dead ones. They may arrive in any order, and
// repeatedly: replicas that have merged the same entries are equal.
func (s *Series) Merge(entries []Entry) (Change, error) {
	for _, e := range entries {
		if err := s.checkMergeInput(e); err != nil {
			return Change{}, err
		}
	}
	if s.kind == Incremental {
		return s.write(slices.Clone(entries), mergeIncrements, mergeIncrements)
	}
	return s.write(slices.Clone(entries), winner, winner)
}

// checkMergeInput validates an entry that was passed to Merge or Restore. Such an entry may be
// dead, but its tag must be valid for the kind of the series.
func (s *Series) checkMergeInput(e Entry) error {
	if s.kind == Plain && e.Dead && e.Tag != "" {
		return invalidf("the dead entry at %s has a tag", e.At)
	}
	if s.kind == Incremental && e.Tag == "" {
		return invalidf("the entry at %s has no tag identifying its replica", e.At)
	}
	return e.check()
}

// MergeSegment is like Merge, for the entries of another replica's segment. It can also return a
// *CorruptError.
func (s *Series) MergeSegment(segment []byte) (Change, error) {
	incoming, err := Open(segment)
	if err != nil {
		return Change{}, err
	}
	entries, err := incoming.decode()
	if err != nil {
		return Change{}, err
	}
	return s.Merge(entries)
}

// Delete turns the entries between from and to, inclusive, into dead entries. These still take
// space, and win against the copies on other replicas. An entry that exists only on another replica
// gets no dead entry here. The caller must therefore also replicate the deleted range, which the
// other replica applies with DeleteUpToRound.
func (s *Series) Delete(from, to Instant) (Change, error) {
	maxRound := uint32(0)
	change, err := s.edit(from, to, func(entries []Entry) []Entry {
		for i, e := range entries {
			if e.At >= from && e.At <= to {
				maxRound = max(maxRound, e.Round)
				entries[i] = Entry{At: e.At, Tag: s.kind.key(e).Tag, Dead: true, Round: e.Round}
			}
		}
		return entries
	})
	change.MaxRound = maxRound
	return change, err
}

// RemoveFunc physically removes the entries between from and to, inclusive, for which remove
// returns true. It calls remove once for each live or dead entry, in order. It leaves nothing that
// could win a merge, so the caller must tell the other replicas what was removed.
func (s *Series) RemoveFunc(from, to Instant, remove func(Entry) bool) (Change, error) {
	return s.edit(from, to, func(entries []Entry) []Entry {
		return slices.DeleteFunc(entries, func(e Entry) bool { return e.At >= from && e.At <= to && remove(e) })
	})
}

// write merges validated entries into the series, sorting batch in place. inBatch combines entries
// of the batch that have the same key, and withStored combines an entry with the stored one.
func (s *Series) write(batch []Entry, inBatch, withStored combineFunc) (Change, error) {
	var change Change
	batch = s.sortBatch(batch, inBatch)
	for len(batch) > 0 {
		target, err := seekSegment(s.store, s.kind.key(batch[0]))
		if err != nil {
			return change, err
		}
		n, err := s.countForSegment(target, batch)
		if err != nil {
			return change, err
		}
		c, err := s.writeToSegment(target, batch[:n], withStored)
		change.add(c)
		if err != nil {
			return change, err
		}
		batch = batch[n:]
	}
	return change, nil
}

// sortBatch sorts the entries, and combines entries with equal keys.
func (s *Series) sortBatch(batch []Entry, combine combineFunc) []Entry {
	byKey := func(a, b Entry) int { return s.kind.key(a).Compare(s.kind.key(b)) }
	if !slices.IsSortedFunc(batch, byKey) {
		slices.SortStableFunc(batch, byKey)
	}
	out := batch[:0]
	for _, e := range batch {
		if n := len(out); n > 0 && byKey(out[n-1], e) == 0 {
			out[n-1] = combine(out[n-1], e)
		} else {
			out = append(out, e)
		}
	}
	return out
}

// countForSegment returns how many entries of batch, at least one, precede the segment after
// target.
func (s *Series) countForSegment(target foundSegment, batch []Entry) (int, error) {
	if !target.ok || len(batch) == 1 {
		return len(batch), nil
	}
	next, _, err := keyOrNil(s.store.After(target.key))
	if err != nil || next == nil {
		return len(batch), err
	}
	n, _ := slices.BinarySearchFunc(batch, *next, func(e Entry, key Key) int { return s.kind.key(e).Compare(key) })
	return n, nil
}

// keyOrNil takes the results of a method of Source, and returns them with the key as a pointer,
// which is nil if there is no segment. It does not decode the segment.
func keyOrNil(key Key, data []byte, err error) (*Key, []byte, error) {
	if err != nil || data == nil {
		return nil, nil, err
	}
	return &key, data, nil
}

// writeToSegment writes entries that belong to one segment. It appends them if they all follow its
// last entry, and otherwise rewrites the segment.
func (s *Series) writeToSegment(target foundSegment, batch []Entry, combine combineFunc) (Change, error) {
	if !target.ok || target.lastKey(s.kind).Compare(s.kind.key(batch[0])) < 0 {
		return s.appendToSegment(target, batch)
	}
	old, err := target.segment.decode()
	if err != nil {
		return Change{}, err
	}
	merged, changed := s.merge(old, batch, combine)
	if !changed {
		return Change{}, nil
	}
	return s.replace(target.key, old, merged)
}

// appendToSegment appends entries to a segment, and starts a new segment whenever one is full.
func (s *Series) appendToSegment(target foundSegment, batch []Entry) (Change, error) {
	var change Change
	b := &s.builder
	b.Reset()
	key, hasUnwritten := s.kind.key(batch[0]), false
	if target.ok {
		b.Resume(target.segment)
		key = target.key
	}
	for _, e := range batch {
		if !b.Append(e) {
			if hasUnwritten {
				if err := s.put(key); err != nil {
					return change, err
				}
				change.SegmentsChanged++
			}
			b.Reset()
			key = s.kind.key(e)
			b.Append(e)
		}
		hasUnwritten = true
		change.LiveDelta += oneIfLive(e)
	}
	change.SegmentsChanged++
	return change, s.put(key)
}

// put stores the builder's segment under key.
func (s *Series) put(key Key) error {
	s.encodeBuffer = s.builder.AppendTo(s.encodeBuffer[:0])
	return s.store.Put(key, s.encodeBuffer)
}

// merge merges two sorted lists, and reports whether the result differs from old.
func (s *Series) merge(old, batch []Entry, combine combineFunc) (merged []Entry, changed bool) {
	merged = make([]Entry, 0, len(old)+len(batch))
	for len(old) > 0 && len(batch) > 0 {
		switch s.kind.key(old[0]).Compare(s.kind.key(batch[0])) {
		case -1:
			merged, old = append(merged, old[0]), old[1:]
		case 1:
			merged, batch, changed = append(merged, batch[0]), batch[1:], true
		default:
			e := combine(old[0], batch[0])
			changed = changed || !e.Equal(old[0])
			merged, old, batch = append(merged, e), old[1:], batch[1:]
		}
	}
	changed = changed || len(batch) > 0
	return append(append(merged, old...), batch...), changed
}

// replace replaces the segment at key, which held old, with entries.
func (s *Series) replace(key Key, old, entries []Entry) (Change, error) {
	var change Change
	if len(entries) == 0 || s.kind.key(entries[0]) != key {
		if err := s.store.Delete(key); err != nil {
			return change, err
		}
		change.SegmentsChanged++
	}
	change.LiveDelta = countLive(entries) - countLive(old)
	n, err := s.writeSplit(entries)
	change.SegmentsChanged += n
	return change, err
}

// writeSplit writes entries into as many segments as they need. It splits an oversized list in
// half, so that both halves have space for later insertions.
func (s *Series) writeSplit(entries []Entry) (segments int, err error) {
	if len(entries) == 0 {
		return 0, nil
	}
	b := &s.builder
	b.Reset()
	for _, e := range entries {
		if !b.Append(e) {
			half := len(entries) / 2
			before, err := s.writeSplit(entries[:half])
			if err != nil {
				return before, err
			}
			after, err := s.writeSplit(entries[half:])
			return before + after, err
		}
	}
	return 1, s.put(s.kind.key(entries[0]))
}

// edit calls modify for each segment that overlaps the range between from and to, and rewrites the
// segment if the returned entries differ. modify receives all entries of the segment, including
// those outside the range, and may change them in place.
func (s *Series) edit(from, to Instant, modify func([]Entry) []Entry) (Change, error) {
	var total Change
	f, err := seekSegment(s.store, Key{At: from})
	for err == nil && f.ok && f.key.At <= to {
		next, _, errNext := keyOrNil(s.store.After(f.key))
		if errNext != nil {
			return total, errNext
		}
		if f.segment.End() >= from {
			c, err := s.editSegment(f, modify)
			total.add(c)
			if err != nil {
				return total, err
			}
		}
		if next == nil {
			return total, nil
		}
		f, err = openFoundSegment(s.store.AtOrBefore(*next))
	}
	return total, err
}

func (s *Series) editSegment(f foundSegment, modify func([]Entry) []Entry) (Change, error) {
	old, err := f.segment.decode()
	if err != nil {
		return Change{}, err
	}
	entries := modify(slices.Clone(old))
	if slices.EqualFunc(entries, old, Entry.Equal) {
		return Change{}, nil
	}
	return s.replace(f.key, old, entries)
}

func oneIfLive(e Entry) int {
	if e.Dead {
		return 0
	}
	return 1
}

func countLive(entries []Entry) int {
	n := 0
	for _, e := range entries {
		n += oneIfLive(e)
	}
	return n
}
