package runs

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// The tree holds the segments of all runs, and the mergeState under stateKey, which sorts before
// them. docs/internals/format/runs.md describes the encoding.
const (
	treeName = "runs"
	stateKey = "\x00"

	runIDBytes      = 8
	segmentKeyBytes = runIDBytes + 4
	stateBytesMin   = 2*runIDBytes + 4
)

// A runID orders the runs by the age of their values. A Writer uses multiples of runIDStep. The
// output of a merge gets its last input's ID plus one, and so takes the place of the inputs.
type runID uint64

const (
	runIDStep runID = 1 << 32
	runIDMax  runID = math.MaxUint64
)

func corruptError(reason string) error {
	return fault.Errorf(fault.Corrupt, "sorted runs: %s", reason)
}

func appendSegmentKey(dst []byte, run runID, segment uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(dst, uint64(run)), segment)
}

func decodeSegmentKey(key []byte) (run runID, segment uint32, err error) {
	if len(key) != segmentKeyBytes {
		return 0, 0, corruptError("a segment has an invalid key")
	}
	return runID(binary.BigEndian.Uint64(key)), binary.BigEndian.Uint32(key[runIDBytes:]), nil
}

// mergeState describes the current merge. It is zero until the first one starts.
type mergeState struct {
	first, last runID  // the range of the inputs; last is runIDMax in the final merge
	nextSegment uint32 // number of the output run's next segment
	lastKey     []byte // all records up to this key have been merged
}

func (s *mergeState) hasStarted() bool { return s.last != 0 }
func (s *mergeState) isFinal() bool    { return s.last == runIDMax }

func appendState(dst []byte, s mergeState) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(s.first))
	dst = appendSegmentKey(dst, s.last, s.nextSegment)
	return append(dst, s.lastKey...)
}

func loadState(tree btree.View) (s mergeState, err error) {
	value, _, err := tree.Get([]byte(stateKey))
	if err != nil {
		return s, err
	}
	if len(value) < stateBytesMin {
		return s, corruptError("the state of the merge is truncated")
	}
	s.first = runID(binary.BigEndian.Uint64(value))
	s.lastKey = bytes.Clone(value[stateBytesMin:])
	s.last, s.nextSegment, err = decodeSegmentKey(value[runIDBytes:stateBytesMin])
	return s, err
}

// appendRecord appends a record to a segment. previousKey is empty for the first record.
func appendRecord(dst, previousKey, key, value []byte) []byte {
	shared := 0
	for shared < len(previousKey) && shared < len(key) && previousKey[shared] == key[shared] {
		shared++
	}
	dst = binary.AppendUvarint(dst, uint64(shared))
	dst = binary.AppendUvarint(dst, uint64(len(key)-shared))
	dst = binary.AppendUvarint(dst, uint64(len(value)))
	return append(append(dst, key[shared:]...), value...)
}

// A decoder reads the records of a run, one segment after another.
type decoder struct {
	key, value []byte // the current record; value points into the segment
	rest       []byte // the remainder of the segment
}

// next moves to the next record, which must exist and have a greater key.
func (d *decoder) next() error {
	var header [3]uint64
	rest := d.rest
	for i := range header {
		n, size := binary.Uvarint(rest)
		if size <= 0 {
			return corruptError("a record is truncated")
		}
		header[i], rest = n, rest[size:]
	}
	shared, suffixBytes, valueBytes := header[0], header[1], header[2]
	if shared > uint64(len(d.key)) || suffixBytes > uint64(len(rest)) || valueBytes > uint64(len(rest))-suffixBytes {
		return corruptError("a record has an invalid length")
	}
	suffix, rest := rest[:suffixBytes], rest[suffixBytes:]
	if bytes.Compare(suffix, d.key[shared:]) <= 0 {
		return corruptError("the keys of a run are out of order")
	}
	d.key = append(d.key[:shared], suffix...)
	d.value, d.rest = rest[:valueBytes], rest[valueBytes:]
	return nil
}
