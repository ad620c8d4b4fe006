package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// StateBytes is the length of an encoded State.
const StateBytes = 41

// State holds everything about a tree that is not stored in its pages. The zero State is an empty
// tree.
type State struct {
	Root          page.No // zero when the tree is empty
	Depth         uint8   // number of levels: 0 for an empty tree, 1 if the root is a leaf
	Entries       uint64
	LeafPages     uint64
	BranchPages   uint64
	OverflowPages uint64 // counts pages, not runs
}

// depthReason is the CorruptError.Reason for a State whose depth is inconsistent with its root.
const depthReason = "tree state has an impossible depth"

// AppendState appends the encoding of s, which is StateBytes long. The six fields are stored in
// order as little-endian u64, except for Depth, which is one byte.
func AppendState(dst []byte, s State) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.Root))
	dst = append(dst, s.Depth)
	for _, n := range [...]uint64{s.Entries, s.LeafPages, s.BranchPages, s.OverflowPages} {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return dst
}

// DecodeState is the inverse of AppendState, and also returns the rest of src. It returns a
// *CorruptError if src is too short or the fields are inconsistent.
func DecodeState(src []byte) (State, []byte, error) {
	if len(src) < StateBytes {
		return State{}, nil, newCorruptError(0, "tree state is truncated")
	}
	s := State{
		Root:          page.No(binary.LittleEndian.Uint64(src)),
		Depth:         src[8],
		Entries:       binary.LittleEndian.Uint64(src[9:]),
		LeafPages:     binary.LittleEndian.Uint64(src[17:]),
		BranchPages:   binary.LittleEndian.Uint64(src[25:]),
		OverflowPages: binary.LittleEndian.Uint64(src[33:]),
	}
	if (s.Root == 0) != (s.Depth == 0) || s.Depth > depthMax {
		return State{}, nil, newCorruptError(s.Root, depthReason)
	}
	return s, src[StateBytes:], nil
}
