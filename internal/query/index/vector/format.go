package vector

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

// The trees of the index. docs/internals/format/vector.md describes their encoding.
const (
	fieldsTree      = iota // field -> header
	valuesTree             // field, member, piece -> part of a vector
	assignmentsTree        // field, member -> partition number
	centroidsTree          // field, partition number -> centroid
	partitionsTree         // field, partition number -> codes
	treeCount
)

var treeNames = [treeCount]string{"vector/fields", "vector/values", "vector/assignments", "vector/centroids", "vector/partitions"}

// A member identifies a vector by its row and, in the low 16 bits, its position in that row. In the
// root, it is a partition number.
type member uint64

func newMember(row uint32, ordinal int) member { return member(row)<<16 | member(ordinal) }

func (m member) row() uint32 { return uint32(m >> 16) }

// partitionNo is the number of a partition. Numbers are not reused.
type partitionNo = member

const rootNo partitionNo = 0

const (
	keyBytes   = 8 // the field in the two high bytes, and a member or partition number
	memberBits = 48
)

func appendKey(dst []byte, field uint16, m member) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(field)<<memberBits|uint64(m))
}

// decodeKey returns field 0, which is never used, if the key is too short.
func decodeKey(key []byte) (field uint16, m member) {
	if len(key) < keyBytes {
		return 0, 0
	}
	n := binary.BigEndian.Uint64(key)
	return uint16(n >> memberBits), member(n & (1<<memberBits - 1))
}

// header describes the vectors of one field.
type header struct {
	vectorType    embedding.Type
	dimensions    int
	vectors       int
	lastPartition partitionNo
	recenterAt    partitionNo // the root is encoded again once lastPartition reaches this number
}

const (
	offType          = 0
	offDimensions    = 1
	offVectors       = 3
	offLastPartition = 11
	offRecenterAt    = 19
	headerBytes      = 27
)

func appendHeader(dst []byte, h header) []byte {
	dst = binary.LittleEndian.AppendUint16(append(dst, byte(h.vectorType)), uint16(h.dimensions))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(h.vectors))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(h.lastPartition))
	return binary.LittleEndian.AppendUint64(dst, uint64(h.recenterAt))
}

func decodeHeader(src []byte) (header, error) {
	if len(src) != headerBytes {
		return header{}, corrupt("a header has %d bytes", len(src))
	}
	h := header{
		vectorType:    embedding.Type(src[offType]),
		dimensions:    int(binary.LittleEndian.Uint16(src[offDimensions:])),
		vectors:       int(binary.LittleEndian.Uint64(src[offVectors:])),
		lastPartition: partitionNo(binary.LittleEndian.Uint64(src[offLastPartition:])),
		recenterAt:    partitionNo(binary.LittleEndian.Uint64(src[offRecenterAt:])),
	}
	isKnownType := h.vectorType >= embedding.Single && h.vectorType <= embedding.Binary
	if !isKnownType || h.dimensions < 1 || h.dimensions > embedding.DimensionsMax || h.vectors < 0 {
		return header{}, corrupt("a header is invalid")
	}
	return h, nil
}

// checkShape compares v with the header. Callers validate their vectors against their own record of
// the field, so a difference means corruption.
func (h *header) checkShape(v embedding.Vector) error {
	if v.Type != h.vectorType || v.Dimensions != h.dimensions {
		return corrupt("a header does not match its field")
	}
	return nil
}

// width returns the number of dimensions of a rotated vector.
func (h *header) width() int { return (h.dimensions + 63) &^ 63 }

func (h *header) valueBytes() int { return h.vectorType.SizeBytes(h.dimensions) }

// pieces returns the number of pieces of a stored vector, and the size of all but the last.
func (h *header) pieces() (count, sizeBytes int) {
	count = (h.valueBytes() + pieceBytesMax - 1) / pieceBytesMax
	return count, (h.valueBytes() + count - 1) / count
}

func corrupt(format string, args ...any) error {
	return fault.Errorf(fault.Corrupt, "vector index: "+format, args...)
}
