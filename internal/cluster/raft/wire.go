package raft

import (
	"encoding/binary"
	"fmt"
)

// A message between members is a message of the Raft library, a notice that the leader steps down,
// a forwarded proposal or its acknowledgment (see proposalForwarder). Numbers are big endian:
//
//	off  bytes  what
//	  0      1  kind
//	           kind raftMessage: the rest is a raftpb.Message
//	           kind stepDownNotice: the term that ends (8 bytes), and an index into announcedReasons (1 byte)
//	           other kinds:
//	  1      8  Raft ID of the sender
//	  9      8  session ID of the proposer
//	 17      8  the proposer's current term; the leader accepts the proposal only in that term
//	 25      8  sequence number, from 0 in each session and term; in a forwardAck, the next one expected
//	 33      …  in a forwardedProposal, the entry's data
const (
	raftMessage       = 0
	forwardedProposal = 1
	forwardAck        = 2
	stepDownNotice    = 3

	stepDownNoticeBytes = 10
	forwardDataOff      = 33
)

// forwardMessage is a forwarded proposal, or the leader's acknowledgment.
type forwardMessage struct {
	kind                     byte
	from, session, term, seq uint64
	data                     []byte
}

func appendForwardMessage(dst []byte, m forwardMessage) []byte {
	dst = append(dst, m.kind)
	for _, n := range [...]uint64{m.from, m.session, m.term, m.seq} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	return append(dst, m.data...)
}

// decodeForwardMessage decodes a forwardMessage. Its data points into b.
func decodeForwardMessage(b []byte) (m forwardMessage, err error) {
	if len(b) < forwardDataOff || b[0] != forwardedProposal && (b[0] != forwardAck || len(b) > forwardDataOff) {
		return m, fmt.Errorf("invalid message of %d bytes", len(b))
	}
	m.kind = b[0]
	for i, n := range []*uint64{&m.from, &m.session, &m.term, &m.seq} {
		*n = binary.BigEndian.Uint64(b[1+8*i:])
	}
	m.data = b[forwardDataOff:]
	return m, nil
}
