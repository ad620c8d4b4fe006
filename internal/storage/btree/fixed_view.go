package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// FixedStateBytes is the length of an encoded FixedState.
const FixedStateBytes = StateBytes + 1

// FixedState holds everything about a fixed-size tree that is not stored in its pages. A zero Root
// means an empty tree.
type FixedState struct {
	State            // OverflowPages is always zero
	ValueBytes uint8 // size of each value, from 0 to FixedValueBytesMax; never changes
}

// AppendFixedState appends the encoding of s, which is FixedStateBytes long: the output of
// AppendState, then the value size.
func AppendFixedState(dst []byte, s FixedState) []byte {
	return append(AppendState(dst, s.State), s.ValueBytes)
}

// DecodeFixedState is the inverse of AppendFixedState, and also returns the rest of src. It returns
// a *CorruptError if src is too short or the fields are inconsistent.
func DecodeFixedState(src []byte) (FixedState, []byte, error) {
	s, rest, err := DecodeState(src)
	if err != nil {
		return FixedState{}, nil, err
	}
	if len(rest) == 0 || rest[0] > FixedValueBytesMax {
		return FixedState{}, nil, newCorruptError(s.Root, "fixed-size tree state has no value length")
	}
	return FixedState{State: s, ValueBytes: rest[0]}, rest[1:], nil
}

// A FixedView reads a fixed-size tree as of one snapshot. It is small and may be copied.
type FixedView struct {
	pages Reader
	state FixedState
}

// NewFixedView returns a view of the tree with the given state, which reads from pages.
func NewFixedView(pages Reader, state FixedState) FixedView {
	return FixedView{pages: pages, state: state}
}

// State returns the state that the view was created with.
func (v FixedView) State() FixedState { return v.state }

// Entries returns the number of entries recorded in the state.
func (v FixedView) Entries() uint64 { return v.state.Entries }

// Get returns the value of key, or ok == false if key does not exist. It does not allocate. The
// lifetime of the value and the errors are the same as for View.Get.
func (v FixedView) Get(key uint64) (value []byte, ok bool, err error) {
	no := v.state.Root
	if no == 0 {
		return nil, false, nil
	}
	for height := int(v.state.Depth) - 1; height > 0; height-- {
		n, err := v.load(no, page.FixedBranch)
		if err != nil {
			return nil, false, err
		}
		no = n.child(n.findChild(key))
	}
	n, err := v.load(no, page.FixedLeaf)
	if err != nil {
		return nil, false, err
	}
	i, found := n.search(0, key)
	if !found {
		return nil, false, nil
	}
	return n.value(i), true, nil
}

func (v FixedView) load(no page.No, kind page.Kind) (fixedNode, error) {
	return loadFixed(v.pages, no, kind, int(v.state.ValueBytes))
}
