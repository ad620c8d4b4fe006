package gossip

import "bytes"

// DecodeProblems returns a Record with only the Problems and Unreached fields of payload, or a zero
// Record if payload is invalid. Most records have neither field set. DecodeProblems detects that
// with a byte search, and so avoids decoding their databases.
func DecodeProblems(payload []byte) Record {
	if bytes.Contains(payload, []byte(`"Problems":null`)) && !bytes.Contains(payload, []byte(`"Unreached":`)) {
		return Record{}
	}
	r, _ := DecodeRecord(payload)
	return Record{Problems: r.Problems, Unreached: r.Unreached}
}
