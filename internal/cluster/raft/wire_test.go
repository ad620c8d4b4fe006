package raft

import (
	"bytes"
	"testing"
)

func FuzzDecodeForwardMessage(f *testing.F) {
	f.Add(appendForwardMessage(nil, forwardMessage{kind: forwardedProposal, from: 1, session: 2, term: 3, data: []byte("{}")}))
	f.Add(appendForwardMessage(nil, forwardMessage{kind: forwardAck, seq: 4}))
	f.Fuzz(func(t *testing.T, message []byte) {
		m, err := decodeForwardMessage(message)
		if err != nil {
			return
		}
		if got := appendForwardMessage(nil, m); !bytes.Equal(got, message) {
			t.Errorf("got %x after a round trip, want %x", got, message)
		}
	})
}
