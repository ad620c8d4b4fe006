package row

import (
	"encoding/binary"
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// Row is one parsed row. It points into the bytes from which it was parsed, usually a page. To use
// the row for longer than those bytes are valid, parse a copy of them.
type Row struct {
	bytes      []byte
	ends       [FieldsMax]uint32 // offset of the end of each field, relative to start
	start      uint32            // offset of the first field
	fieldCount uint8
}

// Kind returns the row kind in the header, which identifies the row's table.
func (r *Row) Kind() uint8 { return r.bytes[offKind] }

// Fields returns the number of fields.
func (r *Row) Fields() int { return int(r.fieldCount) }

// Field returns field i, without copying it. It panics if there is no such field.
func (r *Row) Field(i int) []byte {
	start, end := r.start, r.start+r.ends[:r.fieldCount][i]
	if i > 0 {
		start += r.ends[i-1]
	}
	return r.bytes[start:end:end]
}

// Bytes returns the whole row, including its header, without copying it.
func (r *Row) Bytes() []byte { return r.bytes }

// FieldBytes returns the total length of all fields.
func (r *Row) FieldBytes() int { return len(r.bytes) - int(r.start) }

// Append appends a row with the given kind and fields to dst.
func Append(dst []byte, kind uint8, fields ...[]byte) []byte {
	invariant.Assert(len(fields) <= FieldsMax, "row with %d fields", len(fields))
	base := len(dst)
	dst = binary.LittleEndian.AppendUint32(dst, magic)
	dst = append(dst, version, kind, uint8(len(fields)), 0)
	dst = append(dst, 0, 0, 0, 0, 0, 0, 0, 0)
	for _, f := range fields {
		dst = binary.AppendUvarint(dst, uint64(len(f)))
	}
	for _, f := range fields {
		dst = memory.Append(dst, f)
	}
	binary.LittleEndian.PutUint64(dst[base+offChecksum:], checksum(dst[base:]))
	return dst
}

// Decode decodes and fully verifies the row at the start of src, including its checksum. rest is
// the part of src after the row. Decode never panics, and allocates only for its error, which is a
// *CorruptError.
func Decode(src []byte) (r Row, rest []byte, err error) {
	if reason := r.Parse(src); reason != "" {
		return Row{}, src, &CorruptError{Reason: reason}
	}
	if err := r.Verify(); err != nil {
		return Row{}, src, err
	}
	return r, src[len(r.bytes):], nil
}

// Checksum returns the checksum stored in the header. Rows with equal checksums can be treated as
// identical.
func (r *Row) Checksum() uint64 { return binary.LittleEndian.Uint64(r.bytes[offChecksum:]) }

// Verify returns a *CorruptError if the row's bytes do not match the checksum in its header.
func (r *Row) Verify() error {
	memory.Prefault(r.bytes)
	if want, got := r.Checksum(), checksum(r.bytes); got != want {
		return &CorruptError{Reason: fmt.Sprintf("checksum is %016x, header says %016x", got, want)}
	}
	return nil
}

// Parse sets r to the row at the start of src, without verifying its checksum. It returns the
// reason if the row is malformed, and "" otherwise.
func (r *Row) Parse(src []byte) (reason string) {
	if len(src) < HeaderBytes {
		return "shorter than a row's header"
	}
	if binary.LittleEndian.Uint32(src[offMagic:]) != magic {
		return "no row begins here"
	}
	if src[offVersion] != version || src[offZero] != 0 {
		return "unknown version of the row format"
	}
	if src[offFields] > FieldsMax {
		return "too many fields"
	}
	r.fieldCount = src[offFields]
	off, total := HeaderBytes, uint64(0)
	ends := r.ends[:r.fieldCount]
	for i := range ends {
		if off < len(src) && src[off] < 0x80 { // Most lengths take one byte.
			total += uint64(src[off])
			off++
		} else if n, width := binary.Uvarint(src[off:]); width > 0 && n <= BytesMax {
			total += n
			off += width
		} else {
			return "invalid field length"
		}
		ends[i] = uint32(total)
	}
	if total > uint64(len(src)-off) {
		return "the fields extend beyond the end of the row"
	}
	r.start = uint32(off)
	end := off + int(total)
	r.bytes = src[:end:end]
	return ""
}

// PeekField returns the bytes at the position of field i of the row that starts src, even if the
// row is truncated or fails its checksum. Nothing is verified. ok is false if there is no such
// field, or if src ends before the field does.
func PeekField(src []byte, i int) (field []byte, ok bool) {
	if len(src) < HeaderBytes || binary.LittleEndian.Uint32(src[offMagic:]) != magic || i >= int(src[offFields]) ||
		src[offFields] > FieldsMax {
		return nil, false
	}
	start, length, off := uint64(0), uint64(0), HeaderBytes
	for f := range int(src[offFields]) {
		n, width := binary.Uvarint(src[off:])
		if width <= 0 || n > BytesMax {
			return nil, false
		}
		off += width
		if f < i {
			start += n
		} else if f == i {
			length = n
		}
	}
	if rest := uint64(len(src) - off); start > rest || length > rest-start {
		return nil, false
	}
	field = src[off+int(start):][:length]
	return field[:length:length], true
}

// checksum computes the checksum that belongs in the header of row. It hashes the bytes after the
// header, and uses the first 8 bytes of the header as the seed, so that it covers every byte except
// the checksum itself.
func checksum(row []byte) uint64 {
	return xxh3.HashSeed(row[HeaderBytes:], binary.LittleEndian.Uint64(row))
}
