package journal

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
)

// mergeGapBytes is the number of equal bytes that ends a range. Shorter gaps between two
// differences are included in the range, because a new range costs about 3 bytes and many small
// ranges are slow to apply.
const mergeGapBytes = 16

// A difference that has reached longDiffBytes is usually a table row, and is likely to continue.
// Beyond that length, only one 8-byte word every strideBytes is compared, until an equal word is
// found. The bytes in between are written whether or not they changed.
const (
	longDiffBytes = 128
	strideBytes   = 64
)

// compareBytes is the number of bytes compared at once while searching for a difference.
// bytes.Equal is several times faster than comparing word by word.
const compareBytes = 256

// zeros is the base that new pages are compared with. It is never modified.
var zeros [PageBytes]byte

// AppendDiff appends the ranges that turn oldData into newData. Both must have the same length,
// which must be a multiple of 8.
//
// Each range consists of its length (uvarint, never 0), its distance from the end of the previous
// range (uvarint), and its bytes. A length of 0 terminates the list. Ranges resolve to absolute
// offsets and contain the new bytes themselves, so applying them is idempotent.
//
// mutation.DiffMissesEnd is a deliberate bug for mutation testing, and is never active in a normal
// build.
func AppendDiff(dst, oldData, newData []byte) []byte {
	// The if statement guards Assert, because an unconditional call would allocate for its two
	// format arguments on every page.
	if len(oldData) != len(newData) || len(newData)%8 != 0 {
		invariant.Assert(false, "diff of %d bytes against %d", len(newData), len(oldData))
	}
	end := 0
	for {
		start := nextDifference(oldData, newData, end)
		if mutation.Is(mutation.DiffMissesEnd) && start >= len(newData)-8 {
			start = len(newData)
		}
		if start == len(newData) {
			return append(dst, 0)
		}
		stop := differenceEnd(oldData, newData, start)
		dst = appendRange(dst, start-end, newData[start:stop])
		end = stop
	}
}

// AppendDiffFromZeros appends the ranges that turn a page or run of zeros into newData.
func AppendDiffFromZeros(dst, newData []byte) []byte {
	if len(newData) == PageBytes {
		return AppendDiff(dst, zeros[:], newData)
	}
	// Only an overflow run is longer than a page. It holds one large value, so it is not worth
	// searching for gaps of zeros.
	if content := bytes.TrimRight(newData, "\x00"); len(content) > 0 {
		dst = appendRange(dst, 0, content)
	}
	return append(dst, 0)
}

// Apply applies the ranges at the start of src to dst, and returns the rest of src.
//
// It returns a *DecodeError if the ranges are malformed or extend past dst. In that case dst may be
// partially modified.
func Apply(dst, src []byte) (rest []byte, err error) {
	off := 0
	for {
		var content []byte
		if content, off, src, err = decodeRange(src, off, len(dst)); err != nil || content == nil {
			return src, err
		}
		copy(dst[off:], content)
		off += len(content)
	}
}

// skipRanges returns the part of src that follows its ranges, which must fit in size bytes.
func skipRanges(src []byte, size int) (rest []byte, err error) {
	off := 0
	for {
		var content []byte
		if content, off, src, err = decodeRange(src, off, size); err != nil || content == nil {
			return src, err
		}
		off += len(content)
	}
}

func appendRange(dst []byte, distance int, content []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(content)))
	dst = binary.AppendUvarint(dst, uint64(distance))
	return memory.Append(dst, content)
}

// decodeRange decodes one range of a page or run of size bytes. off is the end of the previous
// range. It returns the range's bytes and the offset, start, at which they belong. content is nil
// at the end of the list.
func decodeRange(src []byte, off, size int) (content []byte, start int, rest []byte, err error) {
	length, n := binary.Uvarint(src)
	if n <= 0 {
		return nil, 0, nil, &DecodeError{Reason: "a range has no length"}
	}
	src = src[n:]
	if length == 0 {
		return nil, off, src, nil
	}
	distance, n := binary.Uvarint(src)
	if n <= 0 {
		return nil, 0, nil, &DecodeError{Reason: "a range has no offset"}
	}
	src = src[n:]
	remaining := uint64(size - off)
	if distance > remaining || length > remaining-distance {
		return nil, 0, nil, &DecodeError{Reason: "a range extends beyond the end of its page"}
	}
	if length > uint64(len(src)) {
		return nil, 0, nil, &DecodeError{Reason: "a range is truncated"}
	}
	return src[:length:length], off + int(distance), src[length:], nil
}

// nextDifference returns the first offset at or after off where a and b differ, or len(b).
func nextDifference(a, b []byte, off int) int {
	for ; off < len(b) && off%8 != 0; off++ {
		if a[off] != b[off] {
			return off
		}
	}
	for off+compareBytes <= len(b) && bytes.Equal(a[off:off+compareBytes], b[off:off+compareBytes]) {
		off += compareBytes
	}
	for ; off+8 <= len(b); off += 8 {
		if x := binary.LittleEndian.Uint64(a[off:]) ^ binary.LittleEndian.Uint64(b[off:]); x != 0 {
			return off + bits.TrailingZeros64(x)/8
		}
		if off%compareBytes == 0 && off+compareBytes <= len(b) && bytes.Equal(a[off:off+compareBytes], b[off:off+compareBytes]) {
			off += compareBytes - 8
		}
	}
	return len(b)
}

// differenceEnd returns the end of the difference that begins at off. It is followed by at least
// mergeGapBytes equal bytes, or by the end of the page.
func differenceEnd(a, b []byte, off int) int {
	end := off + 1
	for i := off &^ 7; i+8 <= len(b); i += 8 {
		xor := binary.LittleEndian.Uint64(a[i:]) ^ binary.LittleEndian.Uint64(b[i:])
		if xor != 0 {
			for i-off >= longDiffBytes && i+strideBytes+8 <= len(b) {
				nextXOR := binary.LittleEndian.Uint64(a[i+strideBytes:]) ^ binary.LittleEndian.Uint64(b[i+strideBytes:])
				if nextXOR == 0 {
					break
				}
				i, xor = i+strideBytes, nextXOR
			}
			end = i + 8 - bits.LeadingZeros64(xor)/8
		} else if i+8-end >= mergeGapBytes {
			break
		}
	}
	return end
}
