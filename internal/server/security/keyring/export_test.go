package keyring

// ReencodeKeyFile decodes b as a key file, and returns it encoded again.
func ReencodeKeyFile(b []byte) ([]byte, error) {
	f, err := decodeKeyFile(b, "db")
	if err != nil {
		return nil, err
	}
	return appendKeyFile(nil, f), nil
}

// Layout holds the offset and size of each field according to the code, for comparison with the
// tables in docs/internals/format/key.md.
var Layout = struct{ Head, Slot map[string][2]int }{
	Head: map[string][2]int{
		"magic": {magicOff, versionOff - magicOff}, "version": {versionOff, slotCountOff - versionOff}, "slots": {slotCountOff, 1},
		"zero": {slotCountOff + 1, databaseIDOff - slotCountOff - 1}, "database": {databaseIDOff, headerBytes - databaseIDOff},
	},
	Slot: map[string][2]int{
		"master": {masterIDOff, nonceOff - masterIDOff}, "nonce": {nonceOff, wrappedOff - nonceOff},
		"key": {wrappedOff, 32}, "tag": {wrappedOff + 32, slotBytes - wrappedOff - 32},
	},
}
