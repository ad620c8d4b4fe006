package zdict

import "encoding/binary"

// FixCopiesChecksum recomputes the checksum of a file of copies, so that fuzzed inputs get past it.
func FixCopiesChecksum(file []byte) {
	if len(file) >= copiesHeaderBytes {
		binary.LittleEndian.PutUint64(file[copiesChecksumOff:], checksum(file, copiesChecksumOff))
	}
}

// FixRecordChecksum is like FixCopiesChecksum for a dictionary record.
func FixRecordChecksum(record []byte) {
	if len(record) >= recordHeaderBytes {
		binary.LittleEndian.PutUint64(record[recordChecksumOff:], checksum(record, recordChecksumOff))
	}
}
