package reduce

import (
	"encoding/binary"
	"slices"
)

// groupTable holds the groups that a batch touches. They are looked up by key while documents are
// put, and by ID when the previous rows of documents are removed. Both maps yield a position in
// entries, by which the rest of the package refers to a group during a batch.
type groupTable struct {
	entries  []group
	byKey    map[string]int
	byID     map[GroupID]int
	keys     arena
	keyBytes int
}

// group is an entry of a groupTable.
type group struct {
	key        []byte  // nil if only the ID is known
	id         GroupID // 0 until it has been looked up
	hasNewRows bool    // whether a row of the batch belongs to the group
}

// indexByKey returns the index in g.entries of the group with the given key, adding the group if
// necessary.
func (g *groupTable) indexByKey(key []byte) int {
	if i, ok := g.byKey[string(key)]; ok {
		return i
	}
	key = g.keys.copy(key)
	g.keyBytes += len(key)
	g.entries = append(g.entries, group{key: key})
	g.byKey[string(key)] = len(g.entries) - 1
	return len(g.entries) - 1
}

// indexByID returns the index in g.entries of the group with the given ID, adding the group if
// necessary.
func (g *groupTable) indexByID(id GroupID) int {
	if i, ok := g.byID[id]; ok {
		return i
	}
	g.entries = append(g.entries, group{id: id})
	g.byID[id] = len(g.entries) - 1
	return len(g.entries) - 1
}

func (g *groupTable) reset() {
	g.entries = resetSlice(g.entries)
	g.byKey, g.byID = map[string]int{}, map[GroupID]int{}
	g.keys.reset()
	g.keyBytes = 0
}

func decodeGroupID(src []byte) (GroupID, bool) {
	if len(src) != groupIDBytes {
		return 0, false
	}
	return GroupID(binary.BigEndian.Uint64(src)), true
}

// resetSlice empties s for reuse, which benefits frequent small batches. It releases the memory of
// a large slice.
func resetSlice[T any](s []T) []T {
	const retainedMax = 4096
	if cap(s) > retainedMax {
		return nil
	}
	clear(s)
	return s[:0]
}

// arena holds copies of short byte slices until it is reset.
type arena struct {
	block      []byte
	firstBlock []byte // the first block, which reset reuses
}

// arenaBytes is the size of an arena block.
const arenaBytes = 64 << 10

func (a *arena) copy(b []byte) []byte {
	dst := a.reserve(len(b))
	return a.commit(append(dst, b...))
}

// reserve returns an empty slice with a capacity of at least n. The caller appends to it and must
// pass the result to commit before calling reserve again.
func (a *arena) reserve(n int) []byte {
	if cap(a.block)-len(a.block) < n {
		a.block = make([]byte, 0, max(n, arenaBytes))
		if a.firstBlock == nil {
			a.firstBlock = a.block
		}
	}
	return a.block[len(a.block):]
}

// commit keeps b valid until the arena is reset, and returns it. b is the slice from reserve after
// appending, whether or not appending has reallocated it.
func (a *arena) commit(b []byte) []byte {
	free := a.block[len(a.block):cap(a.block)]
	if len(b) > 0 && len(free) > 0 && &free[0] == &b[0] {
		a.block = a.block[:len(a.block)+len(b)]
	}
	return slices.Clip(b)
}

func (a *arena) reset() {
	if cap(a.firstBlock) > arenaBytes {
		a.firstBlock = nil
	}
	a.block = a.firstBlock[:0]
}
