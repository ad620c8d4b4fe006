package peers

import "bytes"

// DecodeProblems decodes only the Problems and Unreached fields of a record. It returns a zero
// Record if payload is invalid. Most records have neither field set, which it detects without
// decoding their databases.
func DecodeTrouble(text []byte) Record {
	if bytes.Contains(text, []byte(`"Problems":null`)) && !bytes.Contains(text, []byte(`"Unreached":`)) {
		return Record{}
	}
	r, _ := DecodeRecord(text)
	return Record{Problems: r.Problems, Unreached: r.Unreached}
}
