package btree

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// search returns the index of the first entry whose key is at least key, and whether that entry's
// key equals key. It considers only the entries whose index is at least minIndex. In a leaf, the
// index is the entry's first slot. ok is false if an entry is malformed.
//
// Keys are first compared by their heads, which are eight bytes of the key read as a big-endian
// integer. Most of the time is spent on cache misses for slots and for entries, which are not
// stored in key order. narrowByHeads therefore loads several heads at once, so that the misses
// overlap. If the remaining keys share a prefix, the search repeats with the eight bytes after that
// prefix. A binary search on full keys decides between the entries that are left.
func (n node) search(minIndex int, key []byte) (i int, found, ok bool) {
	if n.slotCount()-minIndex <= smallSearchMax {
		return n.bisect(minIndex, n.slotCount(), key)
	}
	lo, hi := n.narrowByHeads(minIndex, n.slotCount(), 0, keyHead(key))
	for skip := 0; hi-lo > 1; {
		common, order, ok := n.commonPrefix(lo, hi, key)
		switch {
		case !ok:
			return 0, false, false
		case order < 0:
			return hi, false, true
		case order > 0:
			return lo, false, true
		case common == skip: // no progress: heads cannot distinguish these keys
			return n.bisect(lo, hi, key)
		}
		skip = common
		lo, hi = n.narrowByHeads(lo, hi, skip, keyHead(key[min(skip, len(key)):]))
	}
	return n.bisect(lo, hi, key)
}

// smallSearchMax is the number of entries up to which a search compares full keys right away.
const smallSearchMax = 8

// slotsPerCacheLine is the number of slots in one cache line.
const slotsPerCacheLine = 64 / slotBytes

// narrowByHeads returns a subrange of [lo, hi) that contains all entries whose heads equal
// wantHead. Earlier entries have smaller heads, and later entries have greater ones. Each head
// starts at key[skip].
//
// It compares several heads per round, in three phases. If the range starts at the beginning of the
// page and covers 2 to 16 cache lines of slots, it first probes one slot per cache line. It then
// probes evenly spaced entries until at most four remain, and finally probes all of those. It
// returns early if all heads of a round equal wantHead.
func (n node) narrowByHeads(lo, hi, skip int, wantHead uint64) (int, int) {
	p := (*[page.SizeBytes]byte)(n)
	var heads [16]uint64
	if lines := hi / slotsPerCacheLine; lo <= 1 && lines >= 2 && lines <= len(heads) {
		// Probe the last slot of each cache line. These positions are fixed, so the CPU can load
		// them before it knows the slot count.
		below, above := compareHeads(p, probes{-1, slotsPerCacheLine, 0, skip}, heads[:lines], wantHead)
		if below+above == 0 {
			return lo, hi // all probed heads equal wantHead, so the keys share a prefix
		}
		if above > 0 {
			hi = (lines-above+1)*slotsPerCacheLine - 1
		}
		lo = max(lo, below*slotsPerCacheLine)
	}
	for hi-lo > 4 {
		count, shift := hi-lo, 2 // divide the range into quarters or eighths
		if count >= 8 {
			shift = 3
		}
		parts := 1 << shift
		below, above := compareHeads(p, probes{lo, count, shift, skip}, heads[:parts-1], wantHead)
		if below+above == 0 {
			return lo, hi // all probed heads equal wantHead, so the keys share a prefix
		}
		if above > 0 {
			hi = lo + (parts-above)*count>>shift
		}
		if below > 0 {
			lo += below*count>>shift + 1
		}
	}
	below, above := compareHeads(p, probes{lo - 1, 1, 0, skip}, heads[:hi-lo], wantHead)
	return lo + below, hi - above
}

// A probes value selects the entries at index base + (k*step)>>shift, for k = 1, 2, and so on. Each
// head starts at key[skip].
type probes struct{ base, step, shift, skip int }

// compareHeads loads the heads of the first len(heads) entries that probe selects, and counts how
// many are below and above wantHead.
func compareHeads(p *[page.SizeBytes]byte, probe probes, heads []uint64, wantHead uint64) (below, above int) {
	if probe.skip == 0 {
		for k := range heads {
			heads[k] = headAt(p, probe.base+(k+1)*probe.step>>probe.shift)
		}
	} else {
		for k := range heads {
			heads[k] = headAfter(p, probe.base+(k+1)*probe.step>>probe.shift, probe.skip)
		}
	}
	for _, h := range heads {
		below += boolToInt(h < wantHead)
		above += boolToInt(h > wantHead)
	}
	return below, above
}

// searchEndsFirst is like bisect on the whole leaf, but first tries its last and its first key. An
// index that is ordered by time of change gets most of its inserts and deletes there.
func (n node) searchEndsFirst(key []byte) (i int, found, ok bool) {
	count := n.slotCount()
	if last, ok := n.keyAt(n.off(count - 1)); !ok || bytes.Compare(last, key) < 0 {
		return count, false, ok
	}
	if first, ok := n.keyAt(n.off(0)); !ok || bytes.Equal(first, key) {
		return 0, ok, ok
	}
	return n.bisect(0, count, key)
}

// bisect is like search, but is a plain binary search that compares full keys in [lo, hi).
func (n node) bisect(lo, hi int, key []byte) (i int, found, ok bool) {
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		midKey, ok := n.keyAt(n.off(mid))
		switch order := bytes.Compare(midKey, key); {
		case !ok:
			return 0, false, false
		case order == 0:
			return n.firstSlot(mid), true, true
		case order < 0:
			lo = mid + 1
		default:
			hi = mid
		}
	}
	return lo, false, true
}

// commonPrefix returns the length of the prefix shared by the keys in [lo, hi), which must contain
// at least two entries. order is negative if that prefix shows that all of these keys are less than
// key, positive if all are greater, and zero if key has the same prefix.
func (n node) commonPrefix(lo, hi int, key []byte) (common, order int, ok bool) {
	first, firstOK := n.keyAt(n.off(lo))
	last, lastOK := n.keyAt(n.off(hi - 1))
	if !firstOK || !lastOK {
		return 0, 0, false
	}
	maxLen := min(len(first), len(last))
	for common+8 <= maxLen && binary.LittleEndian.Uint64(first[common:]) == binary.LittleEndian.Uint64(last[common:]) {
		common += 8
	}
	for common < maxLen && first[common] == last[common] {
		common++
	}
	return common, bytes.Compare(first[:common], key[:min(common, len(key))]), true
}

// boolToInt returns 1 for true and 0 for false. It compiles to branch-free code.
func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// headAt returns the head of the key of entry i. The result is arbitrary for a malformed entry.
// headAt is small enough to be inlined.
func headAt(p *[page.SizeBytes]byte, i int) uint64 {
	off := min(int(binary.LittleEndian.Uint16(p[slotOff(i):])), page.SizeBytes-entryHeaderBytes)
	loadOff := min(off+keyOff, page.SizeBytes-8) // near the end of the page, the 8-byte load starts before the key
	h := binary.BigEndian.Uint64(p[loadOff:]) << (8 * uint(off+keyOff-loadOff))
	unused := 64 - 8*min(uint(binary.LittleEndian.Uint16(p[off+keyBytesOff:])), 8) // bits beyond the end of the key
	return h >> unused << unused
}

// headAfter is like headAt, but the head starts at key[skip].
func headAfter(p *[page.SizeBytes]byte, i, skip int) uint64 {
	off := min(int(binary.LittleEndian.Uint16(p[page.HeaderBytes+slotBytes*i:])), page.SizeBytes-entryHeaderBytes)
	loadOff := min(off+keyOff+skip, page.SizeBytes-8)
	keyBytesLeft := max(int(binary.LittleEndian.Uint16(p[off+keyBytesOff:]))-skip, 0)
	return binary.BigEndian.Uint64(p[loadOff:]) << (8 * uint(off+keyOff+skip-loadOff)) &^ (math.MaxUint64 >> (8 * uint(keyBytesLeft)))
}

// compareAt compares the key of entry i with key.
func (n node) compareAt(i int, key []byte) (order int, ok bool) {
	entryKey, ok := n.keyAt(n.off(i))
	return bytes.Compare(entryKey, key), ok
}

// keyAt returns the key of the entry at offset off, or false if it extends beyond the page. keyAt
// is small enough to be inlined.
func (n node) keyAt(off int) ([]byte, bool) {
	if off < page.Upper(n) || off > page.SizeBytes-entryHeaderBytes {
		return nil, false
	}
	end := off + keyOff + int(binary.LittleEndian.Uint16(n[off+keyBytesOff:]))
	return n[off+keyOff : min(end, page.SizeBytes)], end <= page.SizeBytes
}

// keyHead returns the first eight bytes of key, padded with zeros, as a big-endian integer.
// Different heads are ordered like their keys; keys with equal heads may be in either order.
func keyHead(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var h uint64
	for _, b := range key {
		h = h<<8 | uint64(b)
	}
	return h << (64 - 8*uint(len(key)))
}
