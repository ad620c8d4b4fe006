package zdict

import "encoding/binary"

// FixChecksum recomputes the checksum of a file of copies, so that fuzzed inputs get past it.
func MendChecksum(file []byte) {
	if len(file) >= copiesHeaderBytes {
		binary.LittleEndian.PutUint64(file[copiesCheckOff:], checksum(file, copiesCheckOff))
	}
}

// FixRecordChecksum does the same for a dictionary record.
func MendRecordChecksum(record []byte) {
	if len(record) >= recordHeaderBytes {
		binary.LittleEndian.PutUint64(record[recordCheckOff:], checksum(record, recordCheckOff))
	}
}
