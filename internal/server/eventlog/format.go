package eventlog

import (
	"encoding/binary"
	"hash/crc32"
	"time"
)

// The layout of a slot, which is also documented in docs/format/events.md. Integers are
// little-endian.
const (
	slotBytes = 512 // one sector, so that a torn write cannot damage another event
	format    = 1

	checksumAt = 0  // 4 bytes: CRC-32C of the rest of the slot
	formatAt   = 4  // 1 byte
	numberAt   = 5  // 8 bytes
	timeAt     = 13 // 8 bytes: Unix time in nanoseconds
	termAt     = 21 // 8 bytes
	countAt    = 29 // 4 bytes
	textsAt    = 33 // kind, severity, node, database and text, each with a 2-byte length prefix

	textCount     = 5
	textsBytesMax = slotBytes - textsAt - 2*textCount
	// numberMax keeps event numbers exactly representable in JavaScript, and far from overflow.
	numberMax = 1 << 52
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// slotOf returns the index of the slot for the event with the given number.
func slotOf(number uint64) int { return int((number - 1) % EventsMax) }

// appendSlot appends the encoded slot for e, which must have been sanitized.
func appendSlot(dst []byte, e *Event) []byte {
	dst = append(dst, make([]byte, slotBytes)...)
	slot := dst[len(dst)-slotBytes:]
	slot[formatAt] = format
	binary.LittleEndian.PutUint64(slot[numberAt:], e.Number)
	binary.LittleEndian.PutUint64(slot[timeAt:], uint64(e.At.UnixNano()))
	binary.LittleEndian.PutUint64(slot[termAt:], e.Term)
	binary.LittleEndian.PutUint32(slot[countAt:], e.Count)
	rest := slot[textsAt:]
	for _, text := range [textCount]string{string(e.Kind), string(e.Severity), e.Node, e.Database, e.Text} {
		binary.LittleEndian.PutUint16(rest, uint16(len(text)))
		rest = rest[2+copy(rest[2:], text):]
	}
	binary.LittleEndian.PutUint32(slot[checksumAt:], crc32.Checksum(slot[formatAt:], castagnoli))
	return dst
}

// decodeSlot decodes a slot of slotBytes bytes. It returns false if the slot is empty, torn,
// corrupt or has another format version.
func decodeSlot(slot []byte) (Event, bool) {
	if slot[formatAt] != format || binary.LittleEndian.Uint32(slot[checksumAt:]) != crc32.Checksum(slot[formatAt:], castagnoli) {
		return Event{}, false
	}
	var texts [textCount]string
	rest := slot[textsAt:]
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
		Number: binary.LittleEndian.Uint64(slot[numberAt:]), At: time.Unix(0, int64(binary.LittleEndian.Uint64(slot[timeAt:]))),
		Term: binary.LittleEndian.Uint64(slot[termAt:]), Count: binary.LittleEndian.Uint32(slot[countAt:]),
		Kind: Kind(texts[0]), Severity: Severity(texts[1]), Node: texts[2], Database: texts[3], Text: texts[4],
	}
	return e.fitted(), e.Number > 0 && e.Number <= numberMax
}

// decodeFile returns the events of a file indexed by slot, and the number of the newest event.
func decodeFile(file []byte) (ring []Event, last uint64) {
	for i := range min(len(file)/slotBytes, EventsMax) {
		if e, ok := decodeSlot(file[i*slotBytes:][:slotBytes]); ok && slotOf(e.Number) == i {
			ring, last = put(ring, e), max(last, e.Number)
		}
	}
	return ring, last
}

// put stores e in its slot and returns the ring, which grows on demand.
func put(ring []Event, e Event) []Event {
	i := slotOf(e.Number)
	if i >= len(ring) {
		ring = append(ring, make([]Event, i+1-len(ring))...)
	}
	ring[i] = e
	return ring
}
