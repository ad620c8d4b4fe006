package zdict

import (
	"slices"

	"github.com/klauspost/compress/s2"
)

// EncodeFast appends the stored form of value to dst. It is compressed with S2, an extension of
// Snappy, if that saves at least an eighth, and plain otherwise. The output is deterministic. value
// must not overlap dst.
//
// EncodeFast uses no dictionary, takes about a fifth of the time of an Encoder, and saves about
// half as much. It is meant for long values, which are worth this cheap compression even if the
// user has not enabled compression for them.
func EncodeFast(dst, value []byte) []byte {
	if len(value) < CompressBytesMin || len(value) > RawBytesMax {
		return AppendPlain(dst, value)
	}
	if len(value) >= SegmentedBytesMin {
		// Most values shrink to less than half, so the buffer rarely has to grow again.
		return ReencodeFast(slices.Grow(dst, min(len(value), presizedBytesMin)/2), value, Previous{})
	}
	start := len(dst)
	dst = append(slices.Grow(dst, 1+s2.MaxEncodedLen(len(value))), kindFast)
	block := s2.Encode(dst[start+1:cap(dst)], value)
	if !savesEnough(1+len(block), len(value)) {
		return AppendPlain(dst[:start], value)
	}
	return dst[:start+1+len(block)]
}

// savesEnough reports whether a stored form is short enough to justify decompressing it on every
// read.
func savesEnough(storedBytes, rawBytes int) bool {
	return storedBytes <= rawBytes-rawBytes/savingsDivisor
}

// DecodeFast decodes the stored form of a value, and appends the value to dst. It accepts
// plain values and the output of EncodeFast, which need no Decoder. On error it returns dst
// unchanged, with a *CorruptError, or an *UnknownDictionaryError if the value was compressed with
// zstd.
func DecodeFast(dst, stored []byte) ([]byte, error) {
	h, body, err := DecodeHeader(stored)
	switch {
	case err != nil:
		return dst, err
	case !h.Compressed:
		return append(dst, body...), nil
	case !h.Fast:
		return dst, &UnknownDictionaryError{ID: h.Dictionary}
	}
	return appendFastDecoded(dst, h, body)
}

// decodeFastHeader reads the value's length from the start of an S2 block. It returns the whole
// block as rest, because the S2 decoder needs the length too.
func decodeFastHeader(block []byte) (h Header, rest []byte, err error) {
	raw, err := s2.DecodedLen(block)
	if err != nil || raw == 0 || raw > RawBytesMax {
		return h, nil, corruptValueError("its length is malformed")
	}
	if raw/fastExpansionMax > len(block) {
		return h, nil, corruptValueError("its declared length is too large for its data")
	}
	return Header{Compressed: true, Fast: true, RawBytes: raw}, block, nil
}

func appendFastDecoded(dst []byte, h Header, block []byte) ([]byte, error) {
	start := len(dst)
	grown := slices.Grow(dst, h.RawBytes)
	if _, err := s2.Decode(grown[start:start+h.RawBytes], block); err != nil {
		return dst, corruptValueError(err.Error())
	}
	return grown[:start+h.RawBytes], nil
}
