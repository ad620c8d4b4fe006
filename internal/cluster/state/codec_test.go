package state_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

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
	wantErrorKind(`{"Version":9}`, fault.Unavailable) // newer than this build
	// a later format may use other types for its fields
	wantErrorKind(`{"Version":9,"Index":"1-7","Nodes":{}}`, fault.Unavailable)
	wantErrorKind(`{"Version":1}`, fault.Corrupt)                                                   // no cluster ID or nodes
	wantErrorKind(`{"Version":1,"ClusterID":"c","Nodes":[{"Tag":"a"}]}`, fault.Corrupt)             // lower-case tag
	wantErrorKind(`{"Version":1,"ClusterID":"c","Nodes":[{"Tag":"B"},{"Tag":"A"}]}`, fault.Corrupt) // unsorted nodes
	wantErrorKind(head+db+`,`+db+`]}`, fault.Corrupt)                                               // duplicate database
	wantErrorKind(head+`{"Name":"../a"}]}`, fault.Corrupt)                                          // invalid database name
	// invalid database ID
	wantErrorKind(head+`{"Name":"a","ID":"x","LockMode":"Unlock","Deletion":"No","Rest":{}}]}`, fault.Corrupt)
	// unknown deletion state
	wantErrorKind(head+`{"Name":"a","ID":"`+id1+`","LockMode":"Unlock","Deletion":"Perhaps","Rest":{}}]}`, fault.Corrupt)
	// no opaque properties (Rest)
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
