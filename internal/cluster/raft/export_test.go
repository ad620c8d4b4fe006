package raft

import (
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// ForwardedProposalMessage returns the message with which a member forwards its first proposal of a session and
// term.
func ForwardedProposalMessage(from, session, term uint64, data string) []byte {
	return appendForwardMessage(nil, forwardMessage{kind: forwardedProposal, from: from, session: session, term: term, data: []byte(data)})
}

// HeartbeatMessage returns a leader's heartbeat message.
func HeartbeatMessage(from, to, term uint64) []byte {
	b, err := proto.MarshalOptions{}.MarshalAppend([]byte{raftMessage}, &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: &from, To: &to, Term: &term})
	if err != nil {
		panic(err)
	}
	return b
}

// ProposeRaw proposes a configuration change directly to the library.
func (l *Log) ProposeRaw(c raftpb.ConfChangeI) error { return l.node.ProposeConfChange(c) }

// ConfState returns the configuration as of the last applied entry.
func (l *Log) ConfState() *raftpb.ConfState { return l.confState }

// Term returns the current term.
func (l *Log) Term() uint64 { return l.status().Term }
