package state_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A change with an empty value deletes the record, and IfEtag(0) requires that the record does not
// exist. A state with security records is stored in format version 4.
func TestChangeSecurity_IsAtomicAndConditional(t *testing.T) {
	s, err := state.New("c", state.Node{Tag: "A"})
	if err != nil {
		t.Fatal(err)
	}
	apply := func(changes ...state.SecurityChange) error {
		var result state.Result
		s, result = state.Apply(s, state.Entry{Index: s.Index + 1, Command: state.ChangeSecurity{Changes: changes}})
		return result.Err
	}
	token := func(name, value string) state.SecurityChange {
		return state.SecurityChange{Kind: "token", Name: name, Value: []byte(value)}
	}
	if err := apply(token("a", "1").IfEtag(0)); err != nil || !s.Secured() {
		t.Fatalf("Secured() = %t, error %v, want true and nil", s.Secured(), err)
	}
	earlier := s
	if err := apply(token("b", "2"), token("a", "2").IfEtag(0)); fault.Of(err) != fault.Conflict || len(s.Security("token").Records) != 1 {
		t.Errorf("got %v and %v, want a conflict and no change", err, s.Security("token"))
	}
	if err := apply(token("b", "2"), token("a", "").IfEtag(earlier.Index)); err != nil {
		t.Fatal(err)
	}
	if got := earlier.Security("token").Records; len(got) != 1 || string(got["a"].Value) != "1" {
		t.Errorf("tokens of the earlier State = %v, want only a with the value 1, unmodified", got)
	}
	stored := state.AppendState(nil, s)
	decoded, err := state.DecodeState(stored)
	if err != nil || !bytes.HasPrefix(stored, []byte(`{"Version":4`)) {
		t.Fatalf("snapshot = %s, error %v, want a decodable snapshot of format version 4", stored, err)
	}
	if got := decoded.Security("token").Records; len(got) != 1 || got["b"].Etag != s.Index {
		t.Errorf("decoded tokens = %v, want only b with the latest etag", got)
	}
}
