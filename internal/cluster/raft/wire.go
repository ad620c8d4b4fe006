package raft

import (
	"encoding/binary"
	"fmt"
)

// What members send to each other is a message of the Raft library, or one of ours about a proposal that was passed on. Numbers are big endian:
//
//	off  bytes  what
//	  0      1  kind
//	           kind raftMessage: the rest is a raftpb.Message
//	           kind leaderLeaves: 8 bytes, the term that ends, and 1 byte, why (announced, reason.go)
//	           others:
//	  1      8  Raft id of the sender
//	  9      8  number of the proposer's start
//	 17      8  term in which the proposer knows the leader
//	 25      8  number of the proposal, from 0 on in each start and term; of a taken, the first one that is not taken
//	 33      …  of a proposal, its data
const (
	raftMessage    = 0
	proposalPassed = 1
	proposalsTaken = 2
	leaderLeaves   = 3

	leaderLeavesBytes = 10
	passedDataOff     = 33
)

// passed is a message about proposals that were passed on to the leader.
type passed struct {
	kind                      byte
	from, start, term, number uint64
	data                      []byte
}

func appendPassed(dst []byte, p passed) []byte {
	dst = append(dst, p.kind)
	for _, n := range [...]uint64{p.from, p.start, p.term, p.number} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	return append(dst, p.data...)
}

// decodePassed reads a message of ours. Its data lies in b.
func decodePassed(b []byte) (p passed, err error) {
	if len(b) < passedDataOff || b[0] != proposalPassed && (b[0] != proposalsTaken || len(b) > passedDataOff) {
		return p, fmt.Errorf("a message of %d bytes is none", len(b))
	}
	p.kind = b[0]
	for i, n := range []*uint64{&p.from, &p.start, &p.term, &p.number} {
		*n = binary.BigEndian.Uint64(b[1+8*i:])
	}
	p.data = b[passedDataOff:]
	return p, nil
}
