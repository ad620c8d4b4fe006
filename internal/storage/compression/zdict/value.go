package zdict

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/compression/rlz"
)

// Header is the decoded header of a stored value.
type Header struct {
	Compressed bool
	Fast       bool   // encoded by EncodeFast; implies Compressed
	Compact    bool   // encoded by Decoder.EncodeCompact; implies Compressed
	Dictionary uint32 // 0 for none, and always 0 for a plain or fast value
	RawBytes   int    // uncompressed length of the value
}

// IsCompressed reports whether field is a stored value that was compressed in any way. field is the
// part of a table row that holds either a stored value or an encoded document.
func IsCompressed(field []byte) bool {
	return len(field) > 0 && field[0] >= kindCompressed && field[0] <= kindCompact
}

// AppendPlain appends the uncompressed stored form of value to dst.
func AppendPlain(dst, value []byte) []byte {
	dst = append(dst, kindPlain)
	return append(dst, value...)
}

// DecodeHeader decodes the header of a stored value, and returns the body that follows it. For a
// plain value, the body is the value itself. For a value from EncodeFast, it is the whole S2 block,
// including the length. DecodeHeader returns a *CorruptError if the header is malformed.
//
// RawBytes never exceeds what the body could expand to, nor RawBytesMax unless the value is plain.
func DecodeHeader(stored []byte) (h Header, body []byte, err error) {
	if len(stored) == 0 {
		return h, nil, corruptValueError("it is empty")
	}
	switch body = stored[1:]; stored[0] {
	case kindPlain:
		return Header{RawBytes: len(body)}, body, nil
	case kindCompressed:
		return decodeCompressedHeader(body)
	case kindCompact:
		return decodeCompactHeader(stored)
	case kindFast:
		return decodeFastHeader(body)
	default:
		return h, nil, corruptValueError("its kind is unknown")
	}
}

// decodeCompressedHeader decodes the header of a value that was compressed with zstd. body starts
// after the kind byte, and rest is the zstd blocks.
func decodeCompressedHeader(body []byte) (h Header, rest []byte, err error) {
	id, n := binary.Uvarint(body)
	if n <= 0 || id > 1<<32-1 {
		return h, nil, corruptValueError("its dictionary ID is malformed")
	}
	body = body[n:]
	raw, n := binary.Uvarint(body)
	if n <= 0 || raw == 0 || raw > RawBytesMax {
		return h, nil, corruptValueError("its length is malformed")
	}
	body = body[n:]
	if blocks := uint64(len(body)) / blockStoredBytesMin; raw > blocks*blockBytesMax {
		return h, nil, corruptValueError("its declared length is too large for its data")
	}
	return Header{Compressed: true, Dictionary: uint32(id), RawBytes: int(raw)}, body, nil
}

// appendHeader appends the header of a value that was compressed with dictionary id.
func appendHeader(dst []byte, kind byte, id uint32, rawBytes int) []byte {
	dst = append(dst, kind)
	dst = binary.AppendUvarint(dst, uint64(id))
	return binary.AppendUvarint(dst, uint64(rawBytes))
}

func corruptValueError(reason string) error {
	return &CorruptError{What: "compressed value", Reason: reason}
}

// DecodeBufferBytes returns the capacity that a buffer needs to decode the value without growing.
func (h Header) DecodeBufferBytes() int { return h.RawBytes + max(decodeSlackBytes, rlz.SlackBytes) }
