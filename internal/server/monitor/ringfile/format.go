package ringfile

import (
	"encoding/binary"
	"hash/crc32"
)

// The layout of a slot. Integers are little-endian.
const (
	SlotBytes   = 512
	HeaderBytes = 13 // the rest of the slot belongs to the caller

	checksumOffset = 0 // 4 bytes: CRC-32C of the rest of the slot
	formatOffset   = 4 // 1 byte
	numberOffset   = 5 // 8 bytes

	// numberMax keeps numbers exactly representable in JavaScript, and far from overflow.
	numberMax = 1 << 52
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal writes the header of a slot whose content is complete.
func Seal(slot []byte, format byte, number uint64) {
	slot[formatOffset] = format
	binary.LittleEndian.PutUint64(slot[numberOffset:], number)
	binary.LittleEndian.PutUint32(slot[checksumOffset:], crc32.Checksum(slot[formatOffset:], castagnoli))
}

// Verify returns the number of a slot. It returns false if the slot is empty, torn, corrupt or has
// another format.
func Verify(slot []byte, format byte) (number uint64, ok bool) {
	if slot[formatOffset] != format ||
		binary.LittleEndian.Uint32(slot[checksumOffset:]) != crc32.Checksum(slot[formatOffset:], castagnoli) {
		return 0, false
	}
	number = binary.LittleEndian.Uint64(slot[numberOffset:])
	return number, number > 0 && number <= numberMax
}
