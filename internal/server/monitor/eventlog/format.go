package eventlog

import (
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

// The layout of a slot, which is also documented in docs/internals/format/events.md. Integers are
// little-endian. The fields follow the header of package ringfile.
const (
	slotBytes     = ringfile.SlotBytes
	formatVersion = 1

	timeOffset  = 13 // 8 bytes: Unix time in nanoseconds
	termOffset  = 21 // 8 bytes
	countOffset = 29 // 4 bytes
	textsOffset = 33 // kind, severity, node, database and text, each with a 2-byte length prefix

	textCount     = 5
	textsBytesMax = slotBytes - textsOffset - 2*textCount
)

// FileName is the name of the event log in the data directory.
const FileName = "events"

func ringFile(fs vfs.FS, path string) ringfile.File {
	return ringfile.File{FS: fs, Path: path, Slots: EventsMax, Format: formatVersion}
}

// slotIndex returns the index of the slot for the event with the given number.
func slotIndex(number uint64) int { return int((number - 1) % EventsMax) }

// appendSlot appends the encoded slot for e, which must have been sanitized.
func appendSlot(dst []byte, e *Event) []byte {
	dst = append(dst, make([]byte, slotBytes)...)
	slot := dst[len(dst)-slotBytes:]
	binary.LittleEndian.PutUint64(slot[timeOffset:], uint64(e.At.UnixNano()))
	binary.LittleEndian.PutUint64(slot[termOffset:], e.Term)
	binary.LittleEndian.PutUint32(slot[countOffset:], e.Count)
	rest := slot[textsOffset:]
	for _, text := range [textCount]string{string(e.Kind), string(e.Severity), e.Node, e.Database, e.Text} {
		binary.LittleEndian.PutUint16(rest, uint16(len(text)))
		rest = rest[2+copy(rest[2:], text):]
	}
	ringfile.Seal(slot, formatVersion, e.Number)
	return dst
}

// decodeSlot decodes a slot of slotBytes bytes. It returns false if the slot is empty, torn,
// corrupt or has another format version.
func decodeSlot(slot []byte) (Event, bool) {
	number, ok := ringfile.Verify(slot, formatVersion)
	if !ok {
		return Event{}, false
	}
	var texts [textCount]string
	rest := slot[textsOffset:]
	for i := range texts {
		if len(rest) < 2 {
			return Event{}, false
		}
		end := 2 + int(binary.LittleEndian.Uint16(rest))
		if end > len(rest) {
			return Event{}, false
		}
		texts[i], rest = string(rest[2:end]), rest[end:]
	}
	e := Event{
		Number: number, At: time.Unix(0, int64(binary.LittleEndian.Uint64(slot[timeOffset:]))),
		Term: binary.LittleEndian.Uint64(slot[termOffset:]), Count: binary.LittleEndian.Uint32(slot[countOffset:]),
		Kind: Kind(texts[0]), Severity: Severity(texts[1]), Node: texts[2], Database: texts[3], Text: texts[4],
	}
	return e.sanitized(), true
}

// storeInRing stores e in its slot and returns the ring, which grows on demand.
func storeInRing(ring []Event, e Event) []Event {
	i := slotIndex(e.Number)
	if i >= len(ring) {
		ring = append(ring, make([]Event, i+1-len(ring))...)
	}
	ring[i] = e
	return ring
}
