package state_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Format version 9 is newer than this build knows, which is reported as fault.Unavailable. The
// corrupt snapshots are, in order: empty input, no cluster ID or nodes, a lower-case tag, unsorted
// nodes, a duplicate database, an invalid database name, an invalid database ID, an unknown
// deletion state, and a database without its opaque properties (Rest).
func TestDecodeState_RejectsCorruptAndNewerSnapshots(t *testing.T) {
	wantErrorKind := func(text string, kind fault.Kind) {
		t.Helper()
		if _, err := state.DecodeState([]byte(text)); err == nil || fault.Of(err) != kind {
			t.Errorf("DecodeState(%s) = %v, want kind %v", text, err, kind)
		}
	}
	const head = `{"Version":1,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A"}],"Databases":[`
	const db = `{"Name":"a","ID":"` + id1 + `","LockMode":"Unlock","Deletion":"No","Rest":{}}`
	if _, err := state.DecodeState([]byte(head + db + `]}`)); err != nil {
		t.Fatal(err)
	}
	wantErrorKind(``, fault.Corrupt)
	wantErrorKind(`{"Version":9}`, fault.Unavailable)
	// a later format may use other types for its fields
	wantErrorKind(`{"Version":9,"Index":"1-7","Nodes":{}}`, fault.Unavailable)
	wantErrorKind(`{"Version":1}`, fault.Corrupt)
	wantErrorKind(`{"Version":1,"ClusterID":"c","Nodes":[{"Tag":"a"}]}`, fault.Corrupt)
	wantErrorKind(`{"Version":1,"ClusterID":"c","Nodes":[{"Tag":"B"},{"Tag":"A"}]}`, fault.Corrupt)
	wantErrorKind(head+db+`,`+db+`]}`, fault.Corrupt)
	wantErrorKind(head+`{"Name":"../a"}]}`, fault.Corrupt)
	wantErrorKind(head+`{"Name":"a","ID":"x","LockMode":"Unlock","Deletion":"No","Rest":{}}]}`, fault.Corrupt)
	wantErrorKind(head+`{"Name":"a","ID":"`+id1+`","LockMode":"Unlock","Deletion":"Perhaps","Rest":{}}]}`, fault.Corrupt)
	wantErrorKind(head+`{"Name":"a","ID":"`+id1+`","LockMode":"Unlock","Deletion":"No"}]}`, fault.Corrupt)
}

func FuzzDecodeState(f *testing.F) {
	s := fixture{t: f, state: singleNodeState(f)}
	s.create("a", `{"Settings":{"x":"y"},"Other":[1]}`)
	s.applyWithRequestID("r", state.DeleteDatabases{Names: []string{"a"}})
	f.Add(state.AppendState(nil, s.state))
	f.Add(state.AppendState(nil, singleNodeState(f)))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := state.DecodeState(data)
		if err != nil {
			var newer *state.NewerVersionError
			if fault.Of(err) != fault.Corrupt && !errors.As(err, &newer) {
				t.Fatalf("kind of %v is %v, want Corrupt or a *NewerVersionError", err, fault.Of(err))
			}
			return
		}
		text := state.AppendState(nil, s)
		decoded, err := state.DecodeState(text)
		if err != nil || !bytes.Equal(state.AppendState(nil, decoded), text) {
			t.Fatalf("%s changed in a round trip (error: %v)", text, err)
		}
	})
}
