package timeseries

// Source provides the segments of one series in one snapshot, in key order. A result with nil data
// means that there is no such segment. The bytes belong to the source, and are valid until its
// store is next modified.
type Source interface {
	// AtOrBefore returns the last segment whose key is at most key.
	AtOrBefore(key Key) (Key, []byte, error)
	// Before returns the last segment whose key is less than key.
	Before(key Key) (Key, []byte, error)
	// After returns the first segment whose key is greater than key.
	After(key Key) (Key, []byte, error)
}

// Store is a Source that can be modified.
type Store interface {
	Source
	// Put stores a copy of segment, replacing any segment with the same key.
	Put(key Key, segment []byte) error
	// Delete removes the segment with the given key. It succeeds even if there is none.
	Delete(key Key) error
}

// Kind determines what identifies an entry within a series.
type Kind uint8

// The kinds of series.
const (
	Plain       Kind = iota // one entry per time
	Incremental             // one entry per time, replica and sign; readers see their sum
)

// key returns the key of e in a series of kind k.
func (k Kind) key(e Entry) Key {
	if k == Incremental {
		return Key{At: e.At, Tag: e.Tag}
	}
	return Key{At: e.At}
}

// foundSegment is the result of a lookup in a Source.
type foundSegment struct {
	key     Key
	segment Segment
	ok      bool
}

// openFoundSegment opens the segment that a method of Source has returned, and checks it against
// its key.
func openFoundSegment(key Key, data []byte, err error) (foundSegment, error) {
	if err != nil || data == nil {
		return foundSegment{}, err
	}
	segment, err := Open(data)
	if err == nil && segment.Start() != key.At {
		err = &CorruptError{Off: startOff, Reason: "start does not match the key's time, " + key.At.String()}
	}
	return foundSegment{key: key, segment: segment, ok: err == nil}, err
}

// seekSegment returns the segment in which a search for key begins: the last segment whose key is
// at most key or, if there is none, the first segment of the series. That segment may end before
// key.
func seekSegment(s Source, key Key) (foundSegment, error) {
	f, err := openFoundSegment(s.AtOrBefore(key))
	if f.ok || err != nil {
		return f, err
	}
	return openFoundSegment(s.After(key))
}

// lastKey returns the key of the segment's last entry.
func (f foundSegment) lastKey(kind Kind) Key {
	key := Key{At: f.segment.End()}
	if kind == Incremental {
		key.Tag = f.segment.lastTag()
	}
	return key
}
