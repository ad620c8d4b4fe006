package storage

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A handle is a structure that a write transaction has opened. Commit stores its state in the
// catalog, the tree that maps names to structures. The next transaction reuses the handle.
type handle struct {
	name         string
	kind         structureKind // zero if the name was looked up and does not exist
	catalogValue []byte        // the value currently in the catalog; nil for a new structure
	tree         *btree.Tree
	fixed        *btree.FixedTree
	sections     *section.Sections
}

func (h *handle) isMissing() bool { return h.kind == 0 }

// WriteTree opens the named tree for writing, creating it if necessary. The tree is valid until the
// transaction ends.
//
// It returns an error of kind fault.Invalid if the name is invalid, an error of kind fault.Conflict
// if the name belongs to another kind of structure, or a *CorruptError.
func (tx *WriteTx) WriteTree(name string) (*btree.Tree, error) {
	h, err := tx.w.open(name, structureState{kind: kindTree})
	if err != nil {
		return nil, err
	}
	return h.tree, nil
}

// WriteFixedTree opens the named fixed-size tree for writing, creating it if necessary. valueBytes
// is the size of each value, from 0 to btree.FixedValueBytesMax.
//
// It returns the same errors as WriteTree, and a *btree.ValueSizeError if the tree exists with
// another value size.
func (tx *WriteTx) WriteFixedTree(name string, valueBytes int) (*btree.FixedTree, error) {
	if valueBytes < 0 || valueBytes > btree.FixedValueBytesMax {
		return nil, &btree.ValueSizeError{Bytes: valueBytes, Want: btree.FixedValueBytesMax}
	}
	initial := structureState{kind: kindFixed, fixed: btree.FixedState{ValueBytes: uint8(valueBytes)}}
	h, err := tx.w.open(name, initial)
	if err != nil {
		return nil, err
	}
	if found := int(h.fixed.State().ValueBytes); found != valueBytes {
		return nil, &btree.ValueSizeError{Bytes: valueBytes, Want: found}
	}
	return h.fixed, nil
}

// WriteSections opens the named section set for writing, creating it if necessary. It returns the
// same errors as WriteTree.
func (tx *WriteTx) WriteSections(name string) (*section.Sections, error) {
	h, err := tx.w.open(name, structureState{kind: kindSections})
	if err != nil {
		return nil, err
	}
	return h.sections, nil
}

// Drop deletes the named structure and frees all its pages. It succeeds even if the structure does
// not exist.
func (tx *WriteTx) Drop(name string) error {
	if err := tx.updateCatalog(); err != nil {
		return err
	}
	s, err := tx.structure(name)
	if err != nil || s == nil {
		return tx.w.setErr(err)
	}
	return tx.w.setErr(tx.w.dropStructure(name, *s))
}

func (w *writer) dropStructure(name string, s structureState) (err error) {
	switch s.kind {
	case kindTree:
		err = btree.Drop(w, s.tree)
	case kindFixed:
		err = btree.DropFixed(w, s.fixed)
	case kindSections:
		err = section.Drop(w, s.sections)
	}
	if err != nil {
		return err
	}
	w.dropHandle(name)
	_, err = w.catalog.Delete([]byte(name))
	return err
}

// open returns the handle for name, creating it on first use. initial is the state to use if the
// catalog has no such structure.
func (w *writer) open(name string, initial structureState) (*handle, error) {
	if len(name) == 0 || len(name) > NameBytesMax {
		return nil, invalidName(len(name))
	}
	h := w.findHandle(name)
	if h != nil && h.isMissing() {
		w.dropHandle(name)
		h = nil
	}
	if h == nil {
		var err error
		if h, err = w.newHandle(name, initial); err != nil {
			return nil, err
		}
	}
	if h.kind != initial.kind {
		return nil, fault.Errorf(fault.Conflict, "%q is a %s, not a %s", name, h.kind.String(), initial.kind.String())
	}
	return h, nil
}

// lookup returns the handle for name on behalf of a read, creating it if fewer than handlesKeptMax
// exist. The handle saves the catalog lookup of each later read, which costs as much as the read
// itself. Missing structures get a handle too. lookup returns nil if there are too many handles or
// the catalog is corrupt.
func (w *writer) lookup(name string) *handle {
	h := w.findHandle(name)
	if h != nil || len(w.handles) >= handlesKeptMax || len(name) == 0 || len(name) > NameBytesMax {
		return h
	}
	s, found, err := lookupStructure(w.catalog.View(), name)
	if err != nil {
		return nil
	}
	return w.addHandle(name, s, found)
}

func (w *writer) newHandle(name string, initial structureState) (*handle, error) {
	s, found, err := lookupStructure(w.catalog.View(), name)
	if err != nil {
		return nil, w.setErr(err)
	}
	if !found {
		s = initial
	}
	return w.addHandle(name, s, found), nil
}

// addHandle creates the handle for a structure with state s. inCatalog is false for a structure
// that is new or missing.
func (w *writer) addHandle(name string, s structureState, inCatalog bool) *handle {
	h := &handle{name: name, kind: s.kind}
	if inCatalog {
		h.catalogValue = appendStructure(nil, s)
	}
	switch s.kind {
	case kindTree:
		h.tree = btree.New(w, s.tree)
	case kindFixed:
		h.fixed = btree.NewFixed(w, s.fixed)
	case kindSections:
		h.sections = section.New(w, s.sections)
	}
	w.handles = append(w.handles, h)
	return h
}

// findHandle returns the handle for name, or nil. Transactions open only a few structures, so a
// linear search is cheaper than a map.
func (w *writer) findHandle(name string) *handle {
	for _, h := range w.handles {
		if h.name == name {
			return h
		}
	}
	return nil
}

func (w *writer) dropHandle(name string) {
	for i, h := range w.handles {
		if h.name == name {
			w.handles = append(w.handles[:i], w.handles[i+1:]...)
			return
		}
	}
}

// storeHandles updates the catalog entry of each handle whose state has changed.
func (w *writer) storeHandles() error {
	for _, h := range w.handles {
		if h.isMissing() {
			continue
		}
		w.entryBuf = appendStructure(append(w.entryBuf[:0], h.name...), h.state())
		key, value := w.entryBuf[:len(h.name)], w.entryBuf[len(h.name):]
		if bytes.Equal(value, h.catalogValue) {
			continue
		}
		if err := w.catalog.Put(key, value); err != nil {
			return w.setErr(err)
		}
		h.catalogValue = append(h.catalogValue[:0], value...)
	}
	return nil
}

func (h *handle) state() structureState {
	s := structureState{kind: h.kind}
	switch h.kind {
	case kindTree:
		s.tree = h.tree.State()
	case kindFixed:
		s.fixed = h.fixed.State()
	case kindSections:
		s.sections = h.sections.State()
	}
	return s
}

func (h *handle) treeView() (btree.View, bool) {
	if h.kind != kindTree {
		return btree.View{}, false
	}
	return h.tree.View(), true
}

func (h *handle) fixedView() (btree.FixedView, bool) {
	if h.kind != kindFixed {
		return btree.FixedView{}, false
	}
	return h.fixed.View(), true
}

func (h *handle) sectionsView() (section.View, bool) {
	if h.kind != kindSections {
		return section.View{}, false
	}
	return h.sections.View, true
}
