package clusterdata

import (
	"bytes"
)

// These variables export the lists of database record properties to the external tests.
var IncludedFields, SecretFields, ExcludedFields = includedFields, secretFields, excludedFields

// CaptureWithoutGuards returns an empty capture as of the given Raft log index. Its head is the one
// that older versions wrote, which did not list atomic guards.
func CaptureWithoutGuards(decisionID string, index uint64) []byte {
	var file bytes.Buffer
	out := newEncoder(&file)
	h := newEntry(headKind, "", head{Version: 1, DecisionID: decisionID, Index: index})
	out.add(&h)
	_, _ = out.finish() // writing to a bytes.Buffer cannot fail
	return file.Bytes()
}
