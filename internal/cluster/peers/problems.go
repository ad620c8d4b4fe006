package peers

import "bytes"

// DecodeProblems returns only the problems of a record; none if it cannot be read. Most records have none, which shows without decoding all their databases.
func DecodeProblems(text []byte) []Problem {
	if bytes.Contains(text, []byte(`"Problems":null`)) {
		return nil
	}
	r, _ := DecodeRecord(text)
	return r.Problems
}
