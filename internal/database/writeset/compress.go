package writeset

import (
	"github.com/klauspost/compress/s2"

	"github.com/rookerydb/rookery/internal/documents/bundle"
)

const (
	// compressedMarker starts a write set whose records follow as one block in the S2 format.
	compressedMarker = 4
	// compressedBytesMin is the size below which compression would not save a disk block.
	compressedBytesMin = 2 << 10
	// decompressedBytesMax keeps a damaged length from causing a huge allocation. A larger write
	// set stays uncompressed.
	decompressedBytesMax = 64 << 20
)

// Compress returns the compressed form of a write set, or data itself if that is no larger. Every
// node receives a write set and journals it twice, so compressing it once saves work overall.
func Compress(data []byte) []byte {
	if len(data) < compressedBytesMin || len(data) > decompressedBytesMax {
		return data
	}
	dst := make([]byte, 1+s2.MaxEncodedLen(len(data)))
	dst[0] = compressedMarker
	if n := 1 + len(s2.Encode(dst[1:], data)); n < len(data) {
		return dst[:n]
	}
	return data
}

// SizeBytes returns the size of a write set without compression.
func SizeBytes(data []byte) int {
	if isCompressed(data) {
		if n, err := s2.DecodedLen(data[1:]); err == nil {
			return n
		}
	}
	return len(data)
}

func isCompressed(data []byte) bool { return len(data) > 0 && data[0] == compressedMarker }

// decompress reverses Compress.
func decompress(data []byte) ([]byte, error) {
	if !isCompressed(data) {
		return data, nil
	}
	if n := SizeBytes(data); n > decompressedBytesMax {
		return nil, bundle.InvalidItem("a compressed write set claims to have %d bytes", n)
	}
	records, err := s2.Decode(nil, data[1:])
	if err != nil {
		return nil, bundle.InvalidItem("a write set does not decompress: %v", err)
	}
	return records, nil
}
