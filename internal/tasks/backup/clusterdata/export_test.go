package clusterdata

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
)

// The lists of database record properties.
var IncludedFields, SecretFields, ExcludedFields = includedFields, secretFields, excludedFields

// CaptureWithoutGuards returns an empty capture at index, with the head that older versions wrote.
func CaptureWithoutGuards(decisionID string, index uint64) []byte {
	var file bytes.Buffer
	out := newEncoder(&file)
	h := entryOf(headKind, "", head{Version: 1, DecisionID: decisionID, Index: index})
	out.add(&h)
	_, _ = out.end() // writing to a bytes.Buffer cannot fail
	return file.Bytes()
}

// Digest returns a hash that is equal for equal data, whether it was read from one capture or
// several. It ignores pending transactions, which depend on the state of the documents.
func (d *Data) Digest() string {
	sum := sha256.New()
	for _, e := range slices.SortedFunc(maps.Values(d.entries), compare) {
		if e.Kind != transactionKind {
			e.addTo(sum)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}
