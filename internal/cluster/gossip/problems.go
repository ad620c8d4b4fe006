package gossip

import (
	"bytes"
	"time"
)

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

// DecodePublishedAt returns Record.PublishedAt without decoding the rest of payload, and reports
// whether payload has that field.
func DecodePublishedAt(payload []byte) (at time.Time, ok bool) {
	_, rest, _ := bytes.Cut(payload, []byte(`"PublishedAt":"`))
	text, _, _ := bytes.Cut(rest, []byte(`"`))
	err := at.UnmarshalText(text)
	return at, err == nil
}
