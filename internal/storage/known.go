package storage

import "sync/atomic"

// cachedStructuresMax is the number of structures that a snapshot caches, enough for a document
// store. Further structures are looked up on every use. Names that do not exist get
// cachedMissingMax separate slots, because callers may ask for many of them.
const (
	knownMax   = 16
	missingMax = 8
)

// catalogCache caches the catalog lookups of one snapshot. Without it, the two lookups per row cost
// a fifth of a point read. Each slot is written once and is immutable afterwards, so readers need
// no lock.
type known struct {
	structures [knownMax]knownStructure
	missing    [missingMax]knownName
}

type knownName struct {
	filling, ready atomic.Bool // ready is set after the rest of the slot has been written
	name           string
}

type knownStructure struct {
	knownName
	state structureState
}

func (k *knownName) is(name string) bool { return k.ready.Load() && k.name == name }

// find returns the state of the named structure in tx's catalog, or nil if it does not exist.
func (k *known) find(tx *ReadTx, name string) (*structureState, error) {
	for i := 0; i < knownMax && k.structures[i].filling.Load(); i++ {
		if one := &k.structures[i]; one.is(name) {
			return &one.state, nil
		}
	}
	for i := 0; i < missingMax && k.missing[i].filling.Load(); i++ {
		if k.missing[i].is(name) {
			return nil, nil
		}
	}
	s, found, err := structureOf(tx.catalogView(), name)
	if err != nil {
		return nil, err
	}
	if !found {
		k.keepMissing(name)
		return nil, nil
	}
	return k.keep(name, s), nil
}

// claim tries to reserve the slot for the caller, and reports whether it was free. Two racing
// readers may cache the same name twice, which only wastes a slot.
func (k *knownName) take() bool { return !k.filling.Load() && !k.filling.Swap(true) }

func (k *known) keep(name string, s structureState) *structureState {
	for i := range k.structures {
		if one := &k.structures[i]; one.take() {
			one.name, one.state = name, s
			one.ready.Store(true)
			return &one.state
		}
	}
	return new(s)
}

func (k *known) keepMissing(name string) {
	for i := range k.missing {
		if one := &k.missing[i]; one.take() {
			one.name = name
			one.ready.Store(true)
			return
		}
	}
}

// structure returns the state of the named structure, or nil if it does not exist.
func (tx *ReadTx) structure(name string) (*structureState, error) {
	k := tx.snap.known.Load()
	if k == nil {
		k = new(known) // allocated lazily, because most snapshots are never read
		if !tx.snap.known.CompareAndSwap(nil, k) {
			k = tx.snap.known.Load()
		}
	}
	return k.find(tx, name)
}
