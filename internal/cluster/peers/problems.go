package peers

import "bytes"

// DecodeTrouble returns only Problems and Unreached of a record; nothing if it cannot be read. Most records have neither, which shows without decoding all their databases.
func DecodeTrouble(text []byte) Record {
	if bytes.Contains(text, []byte(`"Problems":null`)) && !bytes.Contains(text, []byte(`"Unreached":`)) {
		return Record{}
	}
	r, _ := DecodeRecord(text)
	return Record{Problems: r.Problems, Unreached: r.Unreached}
}
