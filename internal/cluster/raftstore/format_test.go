package raftstore

import (
	"bytes"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// These encodings are a stored format, and must not change.
func TestFormat_EncodingsAreStable(t *testing.T) {
	check := func(name string, got []byte, want string) {
		t.Helper()
		if string(got) != want {
			t.Errorf("%s = %q, want %q", name, got, want)
		}
	}
	e := &raftpb.Entry{Index: proto.Uint64(9), Term: proto.Uint64(258), Type: raftpb.EntryConfChangeV2.Enum(), Data: []byte("data")}
	check("entry", appendEntry(nil, e), "\x00\x00\x00\x00\x00\x00\x01\x02\x02data")
	check("key", appendKey(nil, 258), "\x00\x00\x00\x00\x00\x00\x01\x02")
	check("hard state", appendHardState(nil, &raftpb.HardState{Term: proto.Uint64(1), Vote: proto.Uint64(2), Commit: proto.Uint64(3)}),
		"\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x03")
	check("entry ID", appendEntryID(nil, entryID{index: 5, term: 6}), "\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x06")
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add([]byte(""))
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x01\x02\x02data"))
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x01\x02\x00"))
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := decodeEntry(7, b)
		if err != nil {
			if fault.Of(err) != fault.Corrupt {
				t.Fatalf("decodeEntry = %v, want an error of kind Corrupt", err)
			}
			return
		}
		if roundTripped := appendEntry(nil, e); !bytes.Equal(roundTripped, b) {
			t.Fatalf("entry %q became %q in a round trip", b, roundTripped)
		}
		if term, err := entryTerm(b); err != nil || term != e.GetTerm() {
			t.Fatalf("term = %d, %v, want %d", term, err, e.GetTerm())
		}
	})
}

// FuzzDecodeState checks the binary values of stateTree: any input that decodes as a hard state, an
// entry ID or snapshot metadata survives a round trip. The seeds have the sizes of the first two.
func FuzzDecodeState(f *testing.F) {
	f.Add([]byte("0123456789012345"))
	f.Add([]byte("012345678901234567890123"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := decodeHardState(b); err == nil && !bytes.Equal(appendHardState(nil, h), b) {
			t.Fatal("hard state changed in a round trip")
		}
		if p, err := decodeEntryID(b); err == nil && !bytes.Equal(appendEntryID(nil, p), b) {
			t.Fatal("entry ID changed in a round trip")
		}
		m, err := decodeMetadata(b)
		if err != nil {
			return
		}
		text, err := appendMetadata(nil, m)
		if err != nil {
			t.Fatal(err)
		}
		if roundTripped, err := decodeMetadata(text); err != nil || !proto.Equal(m, roundTripped) {
			t.Fatalf("metadata changed in a round trip: %v", err)
		}
	})
}
