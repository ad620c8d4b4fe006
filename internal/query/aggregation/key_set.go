package aggregation

import (
	"bytes"
	"hash/maphash"
	"math"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// ReserveFunc accounts for n more bytes, or releases memory if n is negative.
type ReserveFunc func(n int64) error

// Grow is like slices.Grow, but reserves the memory first. It returns s unchanged with an error.
func Grow[T any](s []T, n int, reserve ReserveFunc) ([]T, error) {
	if cap(s)-len(s) >= n {
		return s, nil
	}
	itemBytes := int64(unsafe.Sizeof(*new(T)))
	size := max(len(s)+n, 2*cap(s), 4)
	if err := reserve(int64(size) * itemBytes); err != nil {
		return s, err
	}
	memory.CollectBefore(int64(size) * itemBytes)
	return append(make([]T, 0, size), s...), reserve(-int64(cap(s)) * itemBytes)
}

// Push is like append for one item, but reserves any memory first.
func Push[T any](s *[]T, item T, reserve ReserveFunc) (err error) {
	if len(*s) == cap(*s) {
		if *s, err = Grow(*s, 1, reserve); err != nil {
			return err
		}
	}
	*s = append(*s, item)
	return nil
}

// KeySet numbers byte strings in the order of their arrival. It is a hash table with linear probing.
// Unlike a map, it has a known size, and no pointers that the garbage collector must follow.
type KeySet struct {
	Reserve ReserveFunc

	slots []slot   // a power of two, at most three quarters full
	ends  []uint32 // of each key in data
	data  []byte
	sink  byte // keeps the compiler from removing the loads of prefetch
}

type slot struct {
	hash       uint32
	number     int32  // plus one; 0 in an empty slot
	start, end uint32 // of the key in data, which spares a lookup the cache miss in ends
}

// keyBytesMax limits the total size of the keys of a KeySet, so that their offsets and numbers fit.
const keyBytesMax = math.MaxUint32

var hashSeed = maphash.MakeSeed()

// Len returns the number of keys.
func (s *KeySet) Len() int { return len(s.ends) }

// Key returns the key with a number. The caller must not modify it.
func (s *KeySet) Key(number int) []byte {
	if number == 0 {
		return s.data[:s.ends[0]]
	}
	return s.data[s.ends[number-1]:s.ends[number]]
}

// Find returns the number of key, or -1. Any number of goroutines may call it while none adds keys.
func (s *KeySet) Find(key []byte) int {
	if len(s.slots) == 0 {
		return -1
	}
	return int(s.probe(key, uint32(maphash.Bytes(hashSeed, key))).number) - 1
}

// batchKeys is the number of keys for one call of prefetch.
const batchKeys = 64

// prefetch loads what Add will need for up to batchKeys keys into the CPU cache. The cache misses of one
// key depend on each other, but those of different keys overlap.
func (s *KeySet) prefetch(n int, key func(int) []byte) {
	const cachedSlotsMax = 4096
	if len(s.slots) <= cachedSlotsMax {
		return
	}
	var at [batchKeys]uint32
	for i := range n {
		at[i] = uint32(maphash.Bytes(hashSeed, key(i))) & uint32(len(s.slots)-1)
	}
	for i := range n {
		at[i] = s.slots[at[i]].end
	}
	for _, end := range at[:n] {
		s.sink += s.data[max(end, 1)-1]
	}
}

// probe returns the slot that has key, or the empty one that would take it.
func (s *KeySet) probe(key []byte, hash uint32) *slot {
	for i := hash; ; i++ {
		at := &s.slots[i&uint32(len(s.slots)-1)]
		if at.number == 0 || at.hash == hash && bytes.Equal(s.data[at.start:at.end], key) {
			return at
		}
	}
}

// Add returns the number of key, and adds a copy if it is new. The error is that of Reserve, or a
// fault.TooLarge error.
func (s *KeySet) Add(key []byte) (number int, isNew bool, err error) {
	if s.Len() >= len(s.slots)/4*3 {
		if err := s.growSlots(); err != nil {
			return 0, false, err
		}
	}
	hash := uint32(maphash.Bytes(hashSeed, key))
	at := s.probe(key, hash)
	if at.number != 0 {
		return int(at.number) - 1, false, nil
	}
	if int64(len(s.data))+int64(len(key)) > keyBytesMax {
		return 0, false, fault.Errorf(fault.TooLarge, "the distinct keys of the query exceed 4 GiB")
	}
	if s.data, err = Grow(s.data, len(key), s.Reserve); err != nil {
		return 0, false, err
	}
	if err := Push(&s.ends, uint32(len(s.data)+len(key)), s.Reserve); err != nil {
		return 0, false, err
	}
	s.data = append(s.data, key...)
	*at = slot{hash, int32(s.Len()), uint32(len(s.data) - len(key)), uint32(len(s.data))}
	return s.Len() - 1, true, nil
}

func (s *KeySet) growSlots() error {
	slots, err := Grow(s.slots[:0], max(2*len(s.slots), 16), s.Reserve)
	if err != nil {
		return err
	}
	slots = slots[:cap(slots)]
	mask := uint32(len(slots) - 1)
	for _, old := range s.slots {
		if old.number == 0 {
			continue
		}
		i := old.hash & mask
		for slots[i].number != 0 {
			i = (i + 1) & mask
		}
		slots[i] = old
	}
	s.slots = slots
	return nil
}
