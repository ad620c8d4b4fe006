package keyring

// ReencodeKeyFile decodes b as a key file, and returns it encoded again.
func DecodeKeyFile(b []byte) ([]byte, error) {
	f, err := decodeKeyFile(b, "db")
	if err != nil {
		return nil, err
	}
	return appendKeyFile(nil, f), nil
}

// Layout holds the offset and size of each field according to the code, for comparison with the
// tables in docs/format/key.md.
var Layout = struct{ Head, Slot map[string][2]int }{
	Head: map[string][2]int{
		"magic": {magicOff, versionOff - magicOff}, "version": {versionOff, slotsOff - versionOff}, "slots": {slotsOff, 1},
		"zero": {slotsOff + 1, databaseOff - slotsOff - 1}, "database": {databaseOff, headerBytes - databaseOff},
	},
	Slot: map[string][2]int{
		"master": {masterOff, nonceOff - masterOff}, "nonce": {nonceOff, wrappedOff - nonceOff},
		"key": {wrappedOff, 32}, "tag": {wrappedOff + 32, slotBytes - wrappedOff - 32},
	},
}
