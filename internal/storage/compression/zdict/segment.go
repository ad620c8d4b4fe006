package zdict

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
)

// A long value in the fast format is compressed in independent segments, so that a small change
// requires compressing only one of them again. Together the segments are one ordinary S2 block, as
// with s2.ConcatBlocks, and the decoder is unaware of them. format.go has the layout.

// Previous is an earlier version of a value, for ReencodeFast.
type Previous struct {
	Value  []byte
	Stored []byte // the stored form of Value, in any format
	// Shift is the distance by which the bytes after the change have probably moved. A wrong Shift
	// only costs time.
	Shift int
}

// ReencodeFast is like EncodeFast, but copies the unchanged segments from a previous version
// instead of compressing them. It keeps them at their offsets in the stored form if it can, so that
// the journal records only the changed segments.
func ReencodeFast(dst, value []byte, previous Previous) []byte {
	if len(value) >= presizedBytesMin {
		dst = slices.Grow(dst, len(value)+len(value)/16)
	}
	if len(value) < SegmentedBytesMin || len(value) > RawBytesMax {
		return EncodeFast(dst, value)
	}
	start := len(dst)
	dst = binary.AppendUvarint(append(dst, kindFast), uint64(len(value)))
	encoded := 0 // dst holds value[:encoded]
	rawOff := 0
	storedOff := firstSegmentOffset(previous.Stored)
	for {
		rawBytes, storedBytes, ok := decodeSegmentHeader(previous.Stored[storedOff:])
		if !ok || rawBytes > len(previous.Value)-rawOff {
			break
		}
		raw := previous.Value[rawOff : rawOff+rawBytes]
		for _, off := range [...]int{rawOff, rawOff + previous.Shift} {
			if canSplit(off-encoded) && canSplit(len(value)-off-rawBytes) && bytes.HasPrefix(value[off:], raw) {
				dst = appendSegments(dst, value[encoded:off], start+storedOff)
				dst = append(dst, previous.Stored[storedOff:storedOff+storedBytes]...)
				encoded = off + rawBytes
				break
			}
		}
		rawOff += rawBytes
		storedOff += storedBytes
	}
	dst = appendSegments(dst, value[encoded:], 0)
	if !savesEnough(len(dst)-start, len(value)) {
		return AppendPlain(dst[:start], value)
	}
	return dst
}

// canSplit reports whether n bytes can be divided into segments.
func canSplit(n int) bool { return n == 0 || n >= segmentBytesMin }

// firstSegmentOffset returns the offset of the first S2 element in stored, or len(stored) if stored
// is not in the fast format.
func firstSegmentOffset(stored []byte) int {
	if len(stored) > 0 && stored[0] == kindFast {
		if _, n := binary.Uvarint(stored[1:]); n > 0 {
			return 1 + n
		}
	}
	return len(stored)
}

// appendSegments compresses raw into segments of equal size. wantLen is the preferred length of the
// result, or 0 for no preference.
func appendSegments(dst, raw []byte, wantLen int) []byte {
	for count := (len(raw) + segmentBytesMax - 1) / segmentBytesMax; count > 1; count-- {
		n := len(raw) / count
		dst = appendSegment(dst, raw[:n], 0)
		raw = raw[n:]
	}
	if len(raw) == 0 {
		return dst
	}
	return appendSegment(dst, raw, wantLen)
}

// appendSegment compresses raw into one segment. Unless wantLen is 0, it pads the result to that
// length. If that is impossible, it adds paddingReserveBytes, so that the next change probably fits.
func appendSegment(dst, raw []byte, wantLen int) []byte {
	// The body is compressed beyond the space that the literals may need, and then moved back.
	const literalsBytesMax = segmentHeaderBytes + paddingLiterals*(1+tagBytesMax)
	dst = slices.Grow(dst, literalsBytesMax+s2.MaxEncodedLen(len(raw)))
	rest := raw[headerLiterals+paddingLiterals:]
	body := s2.Encode(dst[len(dst)+literalsBytesMax:cap(dst)], rest)
	_, n := binary.Uvarint(body)
	body = body[n:]
	if !savesEnough(len(body), len(rest)) { // One literal is several times as fast to decode.
		body = binary.LittleEndian.AppendUint16(append(body[:0], longLiteralTag), uint16(len(rest)-1))
		body = append(body, rest...)
	}

	unpadded := segmentHeaderBytes + 1 + paddingLiterals + len(body)
	padding := wantLen - len(dst) - unpadded
	if wantLen == 0 {
		padding = 0
	} else if padding < 0 || padding >= paddingLiterals*tagBytesMax {
		padding = paddingReserveBytes
	}
	dst = appendSegmentHeader(dst, raw, unpadded+padding)
	dst = appendPadded(dst, raw[headerLiterals:headerLiterals+paddingLiterals], padding)
	return append(dst, body...)
}

// appendPadded appends raw as literals that take 1+len(raw)+padding bytes.
func appendPadded(dst, raw []byte, padding int) []byte {
	for ; padding >= tagBytesMax; padding -= tagBytesMax {
		dst = appendLiteral(dst, raw[:1], tagBytesMax)
		raw = raw[1:]
	}
	return appendLiteral(dst, raw, 1+padding)
}

// appendLiteral appends an S2 literal of at most shortLiteralBytesMax bytes, with a tag of tagBytes.
func appendLiteral(dst, raw []byte, tagBytes int) []byte {
	tag := [tagBytesMax]byte{byte(len(raw)-1) << 2}
	if tagBytes > 1 {
		tag[0] = byte(shortLiteralBytesMax+tagBytes-2) << 2
		tag[1] = byte(len(raw) - 1)
	}
	return append(append(dst, tag[:tagBytes]...), raw...)
}

// appendSegmentHeader appends the header of the segment for raw, which holds raw[:headerLiterals].
func appendSegmentHeader(dst, raw []byte, storedBytes int) []byte {
	lengths := uint64(len(raw)) | uint64(storedBytes)<<segmentLengthBits
	dst = append(append(dst, segmentMarker...), raw[0])
	for i := 1; i < headerLiterals; i += 2 {
		digit := int(lengths & 3)
		lengths >>= 2
		dst = appendLiteral(dst, raw[i:i+1], 1+digit)
		dst = appendLiteral(dst, raw[i+1:i+2], 4-digit)
	}
	return dst
}

// decodeSegmentHeader returns the lengths of the segment at the start of src. ok is false if src
// does not start with a complete segment.
func decodeSegmentHeader(src []byte) (rawBytes, storedBytes int, ok bool) {
	if len(src) < segmentHeaderBytes || string(src[:len(segmentMarker)]) != segmentMarker {
		return 0, 0, false
	}
	var lengths uint64
	for i := range headerDigits {
		tag := src[len(segmentMarker)+1+i*digitBytes]
		digit := max(0, int(tag>>2)-shortLiteralBytesMax+1)
		lengths |= uint64(digit) << (2 * i)
	}
	rawBytes = int(lengths & (1<<segmentLengthBits - 1))
	storedBytes = int(lengths >> segmentLengthBits)
	return rawBytes, storedBytes, storedBytes >= segmentHeaderBytes && storedBytes <= len(src)
}

// presizedBytesMin is the size from which a value gets a buffer for the worst case at once. Growing it in steps
// would leave four times the size of an incompressible value as garbage.
const presizedBytesMin = 8 << 20
