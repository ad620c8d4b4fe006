package zdict

import (
	"encoding/binary"
	"io"
	"sort"

	"github.com/rookerydb/rookery/internal/base/bufpool"
)

// Segmented gives access to parts of a value that is stored in segments, and decompresses only the
// segments that contain them. It must be used by one goroutine at a time.
type Segmented struct {
	stored   []byte
	segments []segment
}

// segment is one segment of a Segmented value.
type segment struct {
	start, end int    // the range of the value that the segment holds
	stored     []byte // the segment's S2 elements
	raw        []byte // the decompressed segment in a pooled buffer, or nil if it is not cached
	modified   bool   // raw differs from stored
}

// OpenSegmented returns the value whose stored form is stored, or nil if stored does not consist of
// segments. The result refers to stored, but never modifies it.
func OpenSegmented(stored []byte) *Segmented {
	h, _, err := DecodeHeader(stored)
	if err != nil || !h.Fast || h.RawBytes < SegmentedBytesMin {
		return nil
	}
	s := &Segmented{stored: stored, segments: make([]segment, 0, h.RawBytes/segmentBytesMax+1)}
	start := 0
	for rest := stored[firstSegmentOffset(stored):]; len(rest) > 0; {
		rawBytes, storedBytes, ok := decodeSegmentHeader(rest)
		if !ok || rawBytes < segmentBytesMin || rawBytes > segmentBytesMax {
			return nil
		}
		s.segments = append(s.segments, segment{start: start, end: start + rawBytes, stored: rest[:storedBytes]})
		start += rawBytes
		rest = rest[storedBytes:]
	}
	if start != h.RawBytes {
		return nil
	}
	return s
}

// Len returns the length of the value in bytes.
func (s *Segmented) Len() int { return s.segments[len(s.segments)-1].end }

// ReadAt implements io.ReaderAt. The segments that it decompresses stay cached until Release. It
// returns a *CorruptError if one of them is malformed.
func (s *Segmented) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		seg, raw, err := s.load(off + int64(n))
		if seg == nil {
			return n, err
		}
		n += copy(p[n:], raw)
	}
	return n, nil
}

// WriteAt overwrites a part of the value in the cache, for later reads and for Encode. It cannot
// extend the value. Its errors are those of ReadAt.
func (s *Segmented) WriteAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		seg, raw, err := s.load(off + int64(n))
		if seg == nil {
			return n, err
		}
		seg.modified = true
		n += copy(raw, p[n:])
	}
	return n, nil
}

// load caches the segment that contains the offset off, and returns it with its bytes from off on.
// The segment is nil if there is an error, which is io.EOF if off is outside the value.
func (s *Segmented) load(off int64) (seg *segment, raw []byte, err error) {
	if off < 0 || off >= int64(s.Len()) {
		return nil, nil, io.EOF
	}
	seg = &s.segments[sort.Search(len(s.segments), func(i int) bool { return int64(s.segments[i].end) > off })]
	if seg.raw == nil {
		if raw, err = seg.decode(); err != nil {
			return nil, nil, err
		}
		seg.raw = raw
	}
	return seg, seg.raw[int(off)-seg.start:], nil
}

// decode returns the decompressed segment in a pooled buffer.
func (seg *segment) decode() ([]byte, error) {
	// The S2 decoder accepts only a whole block, which begins with its decompressed length.
	rawBytes := seg.end - seg.start
	block := bufpool.Get(max(segmentBytesMax, binary.MaxVarintLen32+len(seg.stored)))
	defer bufpool.Put(block)
	block = append(binary.AppendUvarint(block, uint64(rawBytes)), seg.stored...)
	return appendFastDecoded(bufpool.Get(segmentBytesMax), Header{RawBytes: rawBytes}, block)
}

// Encode returns the stored form of the value with the changes of WriteAt, in a buffer from
// bufpool. Like ReencodeFast, it keeps the unchanged segments at their offsets if it can. It
// returns nil if the value no longer compresses well enough for the fast format.
func (s *Segmented) Encode() []byte {
	storedOff := firstSegmentOffset(s.stored)
	dst := append(bufpool.Get(len(s.stored)+ReencodeSpareBytes), s.stored[:storedOff]...)
	for _, seg := range s.segments {
		storedOff += len(seg.stored)
		if seg.modified {
			dst = appendSegment(dst, seg.raw, storedOff)
		} else {
			dst = append(dst, seg.stored...)
		}
	}
	if !savesEnough(len(dst), s.Len()) {
		bufpool.Put(dst)
		return nil
	}
	return dst
}

// Release returns the cached segments to the pool, which discards the changes of WriteAt. Calling
// it is optional, and s stays usable.
func (s *Segmented) Release() {
	for i := range s.segments {
		seg := &s.segments[i]
		bufpool.Put(seg.raw)
		seg.raw, seg.modified = nil, false
	}
}
