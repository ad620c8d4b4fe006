package docstore

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// Expected is a write's precondition, for optimistic concurrency. The zero value matches anything.
type Expected struct {
	kind   expectation
	vector string
}

type expectation uint8

const (
	expectAny expectation = iota
	expectMissing
	expectExisting
	expectVector
)

// Any returns a precondition that always matches, so that the last write wins.
func Any() Expected { return Expected{} }

// Missing requires that the document does not exist. A tombstone counts as missing.
func Missing() Expected { return Expected{kind: expectMissing} }

// Existing requires that the document exists, with any change vector.
func Existing() Expected { return Expected{kind: expectExisting, vector: "*"} }

// At requires that the document has the given change vector. The order of its entries does not
// matter. An invalid vector matches no document. The empty string means Missing, as in the HTTP
// API.
func At(changeVector string) Expected {
	if changeVector == "" {
		return Missing()
	}
	return Expected{kind: expectVector, vector: changeVector}
}

// Vector returns the expected change vector. It is "*" for Existing, and empty for Any and Missing.
func (e Expected) Vector() string { return e.vector }

// String returns the change vector, or "any", "missing" or "*".
func (e Expected) String() string {
	switch e.kind {
	case expectMissing:
		return "missing"
	case expectVector, expectExisting:
		return e.vector
	case expectAny:
	}
	return "any"
}

// Check returns a *ConflictError unless changeVector matches e. changeVector is the stored vector
// of the document, or empty if it does not exist. id and verb are used only in the error.
func (e Expected) Check(verb, id, changeVector string) error {
	var actual []byte
	if changeVector != "" {
		actual = []byte(changeVector)
	}
	if e.matches(actual) {
		return nil
	}
	return &ConflictError{ID: id, Verb: verb, Expected: e.vector, Actual: changeVector}
}

// Matches reports whether a document extension with the given change vector matches e. An empty
// vector means that it does not exist.
func (e Expected) Matches(changeVector string) bool {
	if changeVector == "" {
		return e.matches(nil)
	}
	return e.matches([]byte(changeVector))
}

// matches reports whether a document with the given change vector matches e. nil means that it does
// not exist.
func (e Expected) matches(actual []byte) bool {
	switch e.kind {
	case expectMissing:
		return actual == nil
	case expectExisting:
		return actual != nil
	case expectVector:
		return actual != nil && (e.vector == string(actual) || sameVector(e.vector, string(actual)))
	case expectAny:
	}
	return true
}

// sameVector reports whether a and b are equal change vectors. An invalid vector equals nothing.
func sameVector(a, b string) bool {
	va, err := changevector.Parse(a)
	if err != nil {
		return false
	}
	vb, err := changevector.Parse(b)
	return err == nil && changevector.Compare(va, vb) == changevector.Equal
}

// Matches reports whether a document matches expected. If not, it also returns the actual change
// vector, which is empty for a missing document. The change vector of a document in conflict is the
// merge of all its versions.
func (s *Store) Matches(tx storage.Tx, id string, expected Expected) (ok bool, actual string, err error) {
	var buf [128]byte // longer IDs are allocated on the heap
	row, found, err := s.documents.Get(tx, appendFolded(buf[:0], id))
	switch {
	case err != nil:
		return false, "", err
	case !found:
		vector, err := s.conflictVector(tx, id)
		return err == nil && expected.matches(vector), string(vector), err
	case expected.matches(row.Field(fieldVector)):
		return true, "", nil
	}
	return false, string(row.Field(fieldVector)), nil
}

// IsVersion reports whether e requires a certain change vector.
func (e Expected) IsVersion() bool { return e.kind == expectVector }

// CheckExpected returns the *ConflictError that a write of a document would return, without writing.
func (s *Store) CheckExpected(tx *storage.WriteTx, verb, id string, expected Expected) error {
	if ok, _, err := s.Matches(tx, id, expected); ok || err != nil {
		return err
	}
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	if err != nil {
		return err
	}
	w.request.ID = id
	return w.checkExpected(verb, expected)
}
