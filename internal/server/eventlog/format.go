package eventlog

import (
	"encoding/binary"
	"hash/crc32"
	"time"
)

// The layout of a slot, which is also documented in docs/internals/format/events.md. Integers are
// little-endian.
const (
	slotBytes     = 512 // one sector, so that a torn write cannot damage another event
	formatVersion = 1

	checksumOffset = 0  // 4 bytes: CRC-32C of the rest of the slot
	formatOffset   = 4  // 1 byte
	numberOffset   = 5  // 8 bytes
	timeOffset     = 13 // 8 bytes: Unix time in nanoseconds
	termOffset     = 21 // 8 bytes
	countOffset    = 29 // 4 bytes
	textsOffset    = 33 // kind, severity, node, database and text, each with a 2-byte length prefix

	textCount     = 5
	textsBytesMax = slotBytes - textsOffset - 2*textCount
	// numberMax keeps event numbers exactly representable in JavaScript, and far from overflow.
	numberMax = 1 << 52
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// slotIndex returns the index of the slot for the event with the given number.
func slotIndex(number uint64) int { return int((number - 1) % EventsMax) }

// appendSlot appends the encoded slot for e, which must have been sanitized.
func appendSlot(dst []byte, e *Event) []byte {
	dst = append(dst, make([]byte, slotBytes)...)
	slot := dst[len(dst)-slotBytes:]
	slot[formatOffset] = formatVersion
	binary.LittleEndian.PutUint64(slot[numberOffset:], e.Number)
	binary.LittleEndian.PutUint64(slot[timeOffset:], uint64(e.At.UnixNano()))
	binary.LittleEndian.PutUint64(slot[termOffset:], e.Term)
	binary.LittleEndian.PutUint32(slot[countOffset:], e.Count)
	rest := slot[textsOffset:]
	for _, text := range [textCount]string{string(e.Kind), string(e.Severity), e.Node, e.Database, e.Text} {
		binary.LittleEndian.PutUint16(rest, uint16(len(text)))
		rest = rest[2+copy(rest[2:], text):]
	}
	binary.LittleEndian.PutUint32(slot[checksumOffset:], crc32.Checksum(slot[formatOffset:], castagnoli))
	return dst
}

// decodeSlot decodes a slot of slotBytes bytes. It returns false if the slot is empty, torn,
// corrupt or has another format version.
func decodeSlot(slot []byte) (Event, bool) {
	if slot[formatOffset] != formatVersion ||
		binary.LittleEndian.Uint32(slot[checksumOffset:]) != crc32.Checksum(slot[formatOffset:], castagnoli) {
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
		Number: binary.LittleEndian.Uint64(slot[numberOffset:]), At: time.Unix(0, int64(binary.LittleEndian.Uint64(slot[timeOffset:]))),
		Term: binary.LittleEndian.Uint64(slot[termOffset:]), Count: binary.LittleEndian.Uint32(slot[countOffset:]),
		Kind: Kind(texts[0]), Severity: Severity(texts[1]), Node: texts[2], Database: texts[3], Text: texts[4],
	}
	return e.sanitized(), e.Number > 0 && e.Number <= numberMax
}

// decodeFile returns the events of a file indexed by slot, and the newest event's sequence number.
func decodeFile(file []byte) (ring []Event, last uint64) {
	for i := range min(len(file)/slotBytes, EventsMax) {
		if e, ok := decodeSlot(file[i*slotBytes:][:slotBytes]); ok && slotIndex(e.Number) == i {
			ring, last = storeInRing(ring, e), max(last, e.Number)
		}
	}
	return ring, last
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
