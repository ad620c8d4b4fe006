package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// The catalog is a B+tree that maps names to structures. Each value is one byte for the kind,
// followed by the structure's encoded state: where its pages start, and its counters.

// structureKind identifies the type of a structure in the catalog. The values are part of the file
// format.
type structureKind uint8

const (
	kindTree     structureKind = 1
	kindFixed    structureKind = 2
	kindSections structureKind = 3
)

func (k structureKind) String() string {
	switch k {
	case kindTree:
		return "tree"
	case kindFixed:
		return "fixed-size tree"
	case kindSections:
		return "section set"
	default:
		return "unknown structure"
	}
}

// structureState is a decoded catalog value. Only the field that matches kind is set.
type structureState struct {
	kind     structureKind
	tree     btree.State
	fixed    btree.FixedState
	sections section.State
}

const errBadCatalogValue = corruption("the catalog has an invalid value")

func decodeStructure(value []byte) (s structureState, err error) {
	if len(value) == 0 {
		return s, errBadCatalogValue
	}
	s.kind = structureKind(value[0])
	var rest []byte
	switch s.kind {
	case kindTree:
		s.tree, rest, err = btree.DecodeState(value[1:])
	case kindFixed:
		s.fixed, rest, err = btree.DecodeFixedState(value[1:])
	case kindSections:
		s.sections, rest, err = section.DecodeState(value[1:])
	default:
		return s, errBadCatalogValue
	}
	if err == nil && len(rest) > 0 {
		err = errBadCatalogValue
	}
	return s, err
}

func appendStructure(dst []byte, s structureState) []byte {
	dst = append(dst, byte(s.kind))
	switch s.kind {
	case kindTree:
		return btree.AppendState(dst, s.tree)
	case kindFixed:
		return btree.AppendFixedState(dst, s.fixed)
	default:
		return section.AppendState(dst, s.sections)
	}
}

// lookupStructure looks up name in the catalog. found is false if there is no such structure.
func lookupStructure(catalog btree.View, name string) (s structureState, found bool, err error) {
	var key [NameBytesMax]byte
	if len(name) == 0 || len(name) > NameBytesMax {
		return s, false, nil
	}
	value, found, err := catalog.Get(key[:copy(key[:], name)])
	if err != nil || !found {
		return s, false, err
	}
	if s, err = decodeStructure(value); err != nil {
		return s, false, &CorruptError{File: dataName, Err: err}
	}
	return s, true, nil
}

// errReader returns the same error for every page. It backs the view of a structure whose catalog
// lookup failed, which defers the error to the first use of the view.
type errReader struct{ err error }

func (r errReader) Page(PageNo) ([]byte, error) { return nil, r.err }

// errViewState describes a non-empty tree, so that the first access to the view reaches its
// errReader.
var errViewState = btree.State{Root: 1, Depth: 1}

func lookupTree(tx Tx, name string) (btree.View, bool) {
	s, err := tx.structure(name)
	if err != nil {
		return btree.NewView(errReader{err}, errViewState), true
	}
	if s == nil || s.kind != kindTree {
		return btree.View{}, false
	}
	return btree.NewView(tx.pageReader(), s.tree), true
}

func lookupFixedTree(tx Tx, name string) (btree.FixedView, bool) {
	s, err := tx.structure(name)
	if err != nil {
		return btree.NewFixedView(errReader{err}, btree.FixedState{State: errViewState}), true
	}
	if s == nil || s.kind != kindFixed {
		return btree.FixedView{}, false
	}
	return btree.NewFixedView(tx.pageReader(), s.fixed), true
}

func lookupSections(tx Tx, name string) (section.View, bool) {
	s, err := tx.structure(name)
	if err != nil {
		return section.NewView(errReader{err}, section.State{First: 1, Active: 1, Sections: 1}), true
	}
	if s == nil || s.kind != kindSections {
		return section.View{}, false
	}
	return section.NewView(tx.pageReader(), s.sections), true
}

func structureNames(tx Tx) iter.Seq[string] {
	return func(yield func(string) bool) {
		c := tx.catalogView().Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			if !yield(string(c.Key())) {
				return
			}
		}
	}
}
