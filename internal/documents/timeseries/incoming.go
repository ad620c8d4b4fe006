package timeseries

import (
	"bytes"
	"math"
	"slices"
)

// IncomingSegment is a segment from another replica, in which the entries that this replica has
// deleted are marked as dead. Only IncomingSegment.entries holds the marks: the embedded Segment is
// unchanged.
type IncomingSegment struct {
	Segment
	key     Key     // key of the first entry
	entries []Entry // the entries to merge, with the deleted ones marked as dead; nil means the unchanged segment
}

// OpenIncoming opens a segment that another replica has stored under key. isDeleted, if not nil,
// reports whether a live entry was deleted on this replica. The error is a *CorruptError.
func OpenIncoming(kind Kind, key Key, data []byte, isDeleted func(Entry) bool) (IncomingSegment, error) {
	segment, err := Open(data)
	in := IncomingSegment{Segment: segment, key: key}
	if err != nil || isDeleted == nil {
		return in, err
	}
	entries, err := in.decode()
	for i, e := range entries {
		if !e.Dead && isDeleted(e) {
			entries[i] = Entry{At: e.At, Tag: kind.key(e).Tag, Dead: true, Round: e.Round}
			in.entries = entries
		}
	}
	return in, err
}

// RemoveFunc removes the entries for which remove returns true, so that they are not merged, not
// even as dead entries. KeyRange is unaffected. The error is a *CorruptError.
func (in *IncomingSegment) RemoveFunc(remove func(Entry) bool) (err error) {
	if in.entries == nil {
		in.entries, err = in.decode()
	}
	in.entries = slices.DeleteFunc(in.entries, remove)
	return err
}

// HasLive reports whether any entry is still live.
func (in *IncomingSegment) HasLive() bool {
	if in.entries == nil {
		return in.LiveEntries() > 0
	}
	return countLive(in.entries) > 0
}

// KeyRange returns the keys of the first and the last entry.
func (in *IncomingSegment) KeyRange(kind Kind) (first, last Key) {
	return in.key, foundSegment{segment: in.Segment}.lastKey(kind)
}

// MergeIncoming is like Merge, for the entries of an incoming segment. Two cases need no decoding,
// provided that OpenIncoming marked no entry as dead:
//   - If the local segment with the same key already starts with all incoming entries, nothing is
//     written.
//   - The incoming segment is stored unchanged if it ends before the next local segment starts, and
//     either extends the local segment with the same key or overlaps no local segment.
func (s *Series) MergeIncoming(incoming *IncomingSegment) (Change, error) {
	first, last := incoming.KeyRange(s.kind)
	target, err := seekSegment(s.store, first)
	if err != nil {
		return Change{}, err
	}
	if target.ok && target.key == first && incoming.entries == nil && target.segment.extends(incoming.Segment) {
		return Change{}, nil
	}
	storeAsIs := incoming.entries == nil &&
		(!target.ok || target.key.Compare(last) > 0 || target.lastKey(s.kind).Compare(first) < 0 ||
			target.key == first && incoming.extends(target.segment))
	if storeAsIs && target.ok && target.key.Compare(first) <= 0 {
		next, _, err := keyOrNil(s.store.After(target.key))
		if err != nil {
			return Change{}, err
		}
		storeAsIs = next == nil || next.Compare(last) > 0
	}
	if !storeAsIs {
		entries := incoming.entries
		if entries == nil {
			if entries, err = incoming.decode(); err != nil {
				return Change{}, err
			}
		}
		return s.Merge(entries)
	}
	change := Change{LiveDelta: incoming.LiveEntries(), SegmentsChanged: 1}
	if target.ok && target.key == first {
		change.LiveDelta -= target.segment.LiveEntries()
	}
	return change, s.store.Put(first, incoming.data)
}

// Extends reports whether s starts with all entries of the encoded segment old. It decodes no
// entries: because segments are built by appending, it is enough to compare their prefixes.
func (s Segment) Extends(old []byte) bool {
	o, err := Open(old)
	return err == nil && s.extends(o)
}

func (s Segment) extends(old Segment) bool {
	if old.header.start != s.header.start || old.header.columnCount > s.header.columnCount || old.header.tagCount > s.header.tagCount ||
		old.header.streamBits > s.header.streamBits || old.header.hasRounds && !s.header.hasRounds {
		return false
	}
	for i := range old.header.columnCount {
		before, _ := old.column(i)
		after, _ := s.column(i)
		if math.Float64bits(before.First) != math.Float64bits(after.First) {
			return false
		}
	}
	tags := func(s Segment) []byte {
		return s.data[s.header.sizeBytes()+s.header.columnCount*columnBytes : len(s.data)-len(s.stream)]
	}
	fullBytes, restBits := old.header.streamBits/8, old.header.streamBits%8
	if !bytes.HasPrefix(tags(s), tags(old)) || !bytes.Equal(old.stream[:fullBytes], s.stream[:fullBytes]) {
		return false
	}
	return restBits == 0 || (old.stream[fullBytes]^s.stream[fullBytes])>>(8-restBits) == 0
}

// DeleteUpToRound is like Delete, for a range that another replica has deleted. round is the
// highest round that the deletion covers. Entries with a higher round win against the deletion, and
// are kept.
func (s *Series) DeleteUpToRound(from, to Instant, round uint32) (Change, error) {
	return s.edit(from, to, func(entries []Entry) []Entry {
		for i, e := range entries {
			if !e.Dead && e.At >= from && e.At <= to && e.Round <= round {
				entries[i] = Entry{At: e.At, Tag: s.kind.key(e).Tag, Dead: true, Round: e.Round}
			}
		}
		return entries
	})
}

// CheckIncoming is like Check, for a segment from another replica. It also checks the segment
// against the kind of its series and the key that it is stored under.
func (s Segment) CheckIncoming(kind Kind, key Key) error {
	entriesRead := 0
	var last Key
	return s.check(func(e Entry) error {
		entryKey := kind.key(e)
		first := entriesRead == 0
		entriesRead++
		switch {
		case first && entryKey != key:
			return &CorruptError{Off: startOff, Reason: "the segment does not match its key"}
		case !first && entryKey.Compare(last) <= 0:
			return &CorruptError{Off: startOff, Reason: "duplicate or out-of-order entries"}
		case kind == Plain && e.Dead && e.Tag != "":
			return &CorruptError{Off: tagsOff, Reason: "a dead entry has a tag"}
		case kind == Incremental && e.Tag == "":
			return &CorruptError{Off: tagsOff, Reason: "an increment has no replica tag"}
		case kind == Incremental && slices.ContainsFunc(e.Values, math.IsNaN):
			return &CorruptError{Off: startOff, Reason: "an increment is NaN"}
		}
		last = entryKey
		if err := e.check(); err != nil {
			return &CorruptError{Off: startOff, Reason: err.Error()}
		}
		return nil
	})
}
