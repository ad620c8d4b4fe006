package timeseries

import "slices"

// MissingBitmap returns a bitmap of the live entries in another replica's segment that this series
// lacks, or nil if it lacks none. Entry i of the segment is bit i%8 of byte i/8.
//
// An entry counts as present if this series has a live entry with the same key, and merging the two
// would leave the local entry unchanged.
//
// MissingBitmap and RemoveMissing let a reconnected replica find the deletions it missed. That
// replica sends segments that this replica must once have had, so any entry that is missing here
// has been deleted. See bundle.Probe.
func (v View) MissingBitmap(other Segment) ([]byte, error) {
	entries, err := other.decode()
	if err != nil {
		return nil, err
	}
	var bitmap []byte
	var current foundSegment
	var local []Entry // the entries of current
	for i, e := range entries {
		if e.Dead {
			continue
		}
		key := v.kind.key(e)
		if !current.ok || current.lastKey(v.kind).Compare(key) < 0 {
			next, err := seekSegment(v.source, key)
			if err != nil {
				return nil, err
			}
			if next.ok && (!current.ok || next.key != current.key) {
				if local, err = next.segment.decode(); err != nil {
					return nil, err
				}
				current = next
			}
		}
		if at, ok := v.kind.search(local, key); ok && v.kind.supersedes(local[at], e) {
			continue
		}
		if bitmap == nil {
			bitmap = make([]byte, (len(entries)+7)/8)
		}
		bitmap[i/8] |= 1 << (i % 8)
	}
	return bitmap, nil
}

// search performs a binary search for key in sorted entries.
func (k Kind) search(entries []Entry, key Key) (int, bool) {
	return slices.BinarySearchFunc(entries, key, func(e Entry, key Key) int { return k.key(e).Compare(key) })
}

// supersedes reports whether entry b adds nothing to entry a: the latter is live, and merging the
// two leaves it unchanged.
func (k Kind) supersedes(a, b Entry) bool {
	merge := winner
	if k == Incremental {
		merge = mergeIncrements
	}
	return !a.Dead && merge(a, b).Equal(a)
}

// RemoveMissing removes the entries that another replica lacks, and leaves no dead entries in their
// place. It takes the copy of a local segment that was sent to the other replica, and the bitmap
// that MissingBitmap returned there. An entry that has changed since the copy was made is kept.
func (s *Series) RemoveMissing(sent Segment, bitmap []byte) (Change, error) {
	entries, err := sent.decode()
	if err != nil {
		return Change{}, err
	}
	return s.edit(sent.Start(), sent.End(), func(stored []Entry) []Entry {
		return slices.DeleteFunc(stored, func(e Entry) bool {
			i, ok := s.kind.search(entries, s.kind.key(e))
			return ok && i/8 < len(bitmap) && bitmap[i/8]&(1<<(i%8)) != 0 && entries[i].Equal(e)
		})
	})
}
