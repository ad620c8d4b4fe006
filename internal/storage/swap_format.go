package storage

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/zeebo/xxh3"
)

// Names of the files that a compaction creates in the environment's directory.
const (
	compactDirName = "compact"         // the replacement environment; ignored until the marker exists
	droppedDirName = "compact.dropped" // the compact directory, while it is being deleted
	swapName       = "swap"            // the swap marker: the environment in compact/ is complete
)

// swapVersion is the marker format that this code writes, and the newest that it reads.
const swapVersion = 1

// swapMagic starts a marker. It is "rookswp1" as a little-endian integer.
const swapMagic uint64 = 0x317077736b6f6f72

// Field offsets in the marker, as documented in docs/internals/format/swap.md. All integers are
// little-endian, and unlisted bytes are zero. The magic, version and checksum must keep their
// offsets in all future versions.
const (
	swapMagicOff    = 0  // u64
	swapVersionOff  = 8  // u32, swapVersion
	swapOldOff      = 16 // 16 bytes, ID of the original environment
	swapNewOff      = 32 // 16 bytes, ID of the replacement
	swapSequenceOff = 48 // u64, sequence of the old environment's newest header
	swapChecksumOff = 56 // u64, XXH3-64 of all preceding bytes

	swapBytes = 64
)

// swapMarker is a decoded swap marker.
type swapMarker struct {
	old, new journal.EnvID
	// sequence is the sequence number of the old environment's newest header when it was copied.
	// Opening the environment writes a newer header, so a stale marker can never replace data that
	// was written after the copy.
	sequence uint64
}

// appendSwapMarker appends the encoding of m, which is swapBytes long, to dst.
func appendSwapMarker(dst []byte, m swapMarker) []byte {
	base := len(dst)
	dst = append(dst, make([]byte, swapBytes)...)
	b := dst[base:]
	binary.LittleEndian.PutUint64(b[swapMagicOff:], swapMagic)
	binary.LittleEndian.PutUint32(b[swapVersionOff:], swapVersion)
	copy(b[swapOldOff:], m.old[:])
	copy(b[swapNewOff:], m.new[:])
	binary.LittleEndian.PutUint64(b[swapSequenceOff:], m.sequence)
	binary.LittleEndian.PutUint64(b[swapChecksumOff:], xxh3.Hash(b[:swapChecksumOff]))
	return dst
}

// decodeSwapMarker is the inverse of appendSwapMarker. It returns a corruption error, or a
// *NewerFormatError whose Dir is not set.
func decodeSwapMarker(b []byte) (swapMarker, error) {
	switch {
	case len(b) != swapBytes:
		return swapMarker{}, corruption("invalid marker length")
	case binary.LittleEndian.Uint64(b[swapMagicOff:]) != swapMagic:
		return swapMarker{}, corruption("not a marker")
	case xxh3.Hash(b[:swapChecksumOff]) != binary.LittleEndian.Uint64(b[swapChecksumOff:]):
		return swapMarker{}, corruption("the checksum does not match")
	}
	if version := binary.LittleEndian.Uint32(b[swapVersionOff:]); version > swapVersion {
		return swapMarker{}, &NewerFormatError{Part: "compaction marker", Found: version, Readable: swapVersion}
	}
	return swapMarker{
		old:      journal.EnvID(b[swapOldOff : swapOldOff+16]),
		new:      journal.EnvID(b[swapNewOff : swapNewOff+16]),
		sequence: binary.LittleEndian.Uint64(b[swapSequenceOff:]),
	}, nil
}
