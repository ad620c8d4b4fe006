package storage

import "sync/atomic"

// knownMax is how many structures a snapshot remembers: those of a store of documents. Others are looked up each time. Names that stand for nothing have
// missingMax places of their own: somebody may ask for many of them.
const (
	knownMax   = 16
	missingMax = 8
)

// known holds structures of one snapshot that readers looked up in its catalog: two lookups in the catalog for each row cost a
// fifth of a point read. A place is filled once and never changes, so that readers need no lock.
type known struct {
	structures [knownMax]knownStructure
	missing    [missingMax]knownName
}

type knownName struct {
	filling, ready atomic.Bool // ready after the rest of the place is written
	name           string
}

type knownStructure struct {
	knownName
	state structureState
}

func (k *knownName) is(name string) bool { return k.ready.Load() && k.name == name }

// find returns the state of the structure called name as tx's catalog has it; nil when it stands for nothing.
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

// take says whether the place was free, and is the caller's now. Two readers may keep the same name twice: it costs a place.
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

// structure returns the state of the structure called name; nil when it stands for nothing.
func (tx *ReadTx) structure(name string) (*structureState, error) {
	k := tx.snap.known.Load()
	if k == nil {
		k = new(known) // on the first look at a snapshot: most are never read
		if !tx.snap.known.CompareAndSwap(nil, k) {
			k = tx.snap.known.Load()
		}
	}
	return k.find(tx, name)
}
