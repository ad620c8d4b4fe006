package storage

import "sync/atomic"

// cachedStructuresMax is the number of structures that a snapshot caches, enough for a document
// store. Further structures are looked up on every use. Names that do not exist get
// cachedMissingMax separate slots, because callers may ask for many of them.
const (
	cachedStructuresMax = 16
	cachedMissingMax    = 8
)

// catalogCache caches the catalog lookups of one snapshot. Reading a row needs two, for the tree of
// its table's keys and for the section set, which would otherwise cost a fifth of a point read.
// Each slot is written once and is immutable afterwards, so readers need no lock.
type catalogCache struct {
	structures [cachedStructuresMax]cachedStructure
	missing    [cachedMissingMax]cachedName
}

type cachedName struct {
	claimed, ready atomic.Bool // ready is set after the rest of the slot has been written
	name           string
}

type cachedStructure struct {
	cachedName
	state structureState
}

func (n *cachedName) matches(name string) bool { return n.ready.Load() && n.name == name }

// find returns the state of the named structure in tx's catalog, or nil if it does not exist.
func (c *catalogCache) find(tx *ReadTx, name string) (*structureState, error) {
	for i := 0; i < cachedStructuresMax && c.structures[i].claimed.Load(); i++ {
		if slot := &c.structures[i]; slot.matches(name) {
			return &slot.state, nil
		}
	}
	for i := 0; i < cachedMissingMax && c.missing[i].claimed.Load(); i++ {
		if c.missing[i].matches(name) {
			return nil, nil
		}
	}
	s, found, err := lookupStructure(tx.catalogView(), name)
	if err != nil {
		return nil, err
	}
	if !found {
		c.addMissing(name)
		return nil, nil
	}
	return c.add(name, s), nil
}

// claim tries to reserve the slot for the caller, and reports whether it was free. Two racing
// readers may cache the same name twice, which only wastes a slot.
func (n *cachedName) claim() bool { return !n.claimed.Load() && !n.claimed.Swap(true) }

func (c *catalogCache) add(name string, s structureState) *structureState {
	for i := range c.structures {
		if slot := &c.structures[i]; slot.claim() {
			slot.name, slot.state = name, s
			slot.ready.Store(true)
			return &slot.state
		}
	}
	return new(s)
}

func (c *catalogCache) addMissing(name string) {
	for i := range c.missing {
		if slot := &c.missing[i]; slot.claim() {
			slot.name = name
			slot.ready.Store(true)
			return
		}
	}
}

// structure returns the state of the named structure, or nil if it does not exist.
func (tx *ReadTx) structure(name string) (*structureState, error) {
	cache := tx.snap.catalogCache.Load()
	if cache == nil {
		cache = new(catalogCache) // allocated lazily, because most snapshots are never read
		if !tx.snap.catalogCache.CompareAndSwap(nil, cache) {
			cache = tx.snap.catalogCache.Load()
		}
	}
	return cache.find(tx, name)
}
