package gossip

import "bytes"

// DecodeProblems decodes only the Problems and Unreached fields of a record. It returns a zero
// Record if payload is invalid. Most records have neither field set, which it detects without
// decoding their databases.
func DecodeProblems(payload []byte) Record {
	if bytes.Contains(payload, []byte(`"Problems":null`)) && !bytes.Contains(payload, []byte(`"Unreached":`)) {
		return Record{}
	}
	r, _ := DecodeRecord(payload)
	return Record{Problems: r.Problems, Unreached: r.Unreached}
}
