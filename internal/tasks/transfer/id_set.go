package transfer

import (
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// idSet is a set of document IDs. The zero value is empty.
type idSet struct {
	// buckets groups the hashes of the IDs by their low bits, which takes less memory than a map entry
	// for each.
	buckets    map[uint16][]uint64
	count      int
	overflowed bool
}

func (s *idSet) add(id string) {
	if s.buckets == nil {
		s.buckets = map[uint16][]uint64{}
	}
	key := idKey(id)
	switch bucket := bucketOf(key); {
	case slices.Contains(s.buckets[bucket], key):
	case s.count == idSetMax:
		s.overflowed = true
	default:
		s.buckets[bucket] = append(growSlowly(s.buckets[bucket]), key)
		s.count++
	}
}

// growSlowly makes room for another key. Doubling the capacity, as append does, would leave a third
// of a large set unused.
func growSlowly(keys []uint64) []uint64 {
	if len(keys) < cap(keys) {
		return keys
	}
	return append(make([]uint64, 0, len(keys)+len(keys)/8+2), keys...)
}

func bucketOf(key uint64) uint16 { return uint16(key & math.MaxUint16) }

func (s *idSet) isEmpty() bool { return s.count == 0 }

// contains reports whether id was added. It fails if an overflow has made the answer unknown.
func (s *idSet) contains(id string) (bool, error) {
	key := idKey(id)
	if ok := slices.Contains(s.buckets[bucketOf(key)], key); ok || !s.overflowed {
		return ok, nil
	}
	return false, &dump.TooLargeError{What: "documents in one dump (transfer some collections at a time)", Max: idSetMax}
}
