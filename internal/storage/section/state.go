package section

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// StateBytes is the length of an encoded State.
const StateBytes = 10 * 8

// State is everything that describes a set of sections, apart from its pages. The zero State is an
// empty set.
type State struct {
	First  page.No // header page of the newest section; zero if there is none
	Active page.No // data page that receives new rows; zero if there is none
	// header page of the first section in the free lists of level1KiB, level2KiB and levelAnyCell;
	// zero for an empty list
	FreeLists     [listCount]page.No
	Sections      uint64
	Rows          uint64
	Bytes         uint64 // total length of all rows
	Pages         uint64 // pages of all sections, including headers and pages not yet created
	OverflowPages uint64 // total pages in the overflow runs of large rows
}

// AppendState appends the StateBytes-byte encoding of s: ten little-endian 64-bit numbers, in field
// order.
func AppendState(dst []byte, s State) []byte {
	for _, n := range [...]uint64{
		uint64(s.First), uint64(s.Active), uint64(s.FreeLists[0]), uint64(s.FreeLists[1]), uint64(s.FreeLists[2]),
		s.Sections, s.Rows, s.Bytes, s.Pages, s.OverflowPages,
	} {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return dst
}

// DecodeState decodes a State written by AppendState, and returns the remaining bytes. It returns a
// *CorruptError if src is too short or the fields are inconsistent.
func DecodeState(src []byte) (State, []byte, error) {
	if len(src) < StateBytes {
		return State{}, nil, newCorruptError(0, "the state is truncated")
	}
	number := func(i int) uint64 { return binary.LittleEndian.Uint64(src[8*i:]) }
	s := State{
		First: page.No(number(0)), Active: page.No(number(1)),
		FreeLists: [listCount]page.No{page.No(number(2)), page.No(number(3)), page.No(number(4))},
		Sections:  number(5), Rows: number(6), Bytes: number(7), Pages: number(8), OverflowPages: number(9),
	}
	if (s.First == 0) != (s.Sections == 0) || (s.First == 0) != (s.Active == 0) || s.First == 0 && s.Rows != 0 {
		return State{}, nil, newCorruptError(s.First, "the state is inconsistent")
	}
	return s, src[StateBytes:], nil
}
