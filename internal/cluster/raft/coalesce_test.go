package raft

import (
	"fmt"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// Each input message has one entry, and is written as msgApp(to, term, prevIndex, size of the
// entry); its commit index equals prevIndex. The expected messages have the form
// to:prevIndex+entryCount@commit.
func TestCoalesce_MergesOnlyContiguousAppends(t *testing.T) {
	msgApp := func(to, term, prevIndex uint64, bytes int) *raftpb.Message {
		return &raftpb.Message{
			Type: new(raftpb.MsgApp), To: &to, Term: &term, Index: &prevIndex, Commit: &prevIndex, Entries: []*raftpb.Entry{{Data: make([]byte, bytes)}},
		}
	}
	check := func(want string, messages ...*raftpb.Message) {
		t.Helper()
		var got []string
		for _, m := range coalesce(messages) {
			got = append(got, fmt.Sprintf("%d:%d+%d@%d", m.GetTo(), m.GetIndex(), len(m.Entries), m.GetCommit()))
		}
		if fmt.Sprint(got) != want || len(messages[0].Entries) != 1 {
			t.Errorf("coalesce = %v, want %s and the messages unchanged", got, want)
		}
	}
	check("[2:5+2@6 3:5+2@6]", msgApp(2, 1, 5, 1), msgApp(3, 1, 5, 1), msgApp(2, 1, 6, 1), msgApp(3, 1, 6, 1))
	// not contiguous: the leader has gone back to an earlier index, as it does after a rejected
	// append
	check("[2:5+1@5 2:3+1@3]", msgApp(2, 1, 5, 1), msgApp(2, 1, 3, 1))
	check("[2:5+1@5 2:6+1@6]", msgApp(2, 1, 5, 1), msgApp(2, 2, 6, 1))               // another term
	check("[2:5+1@5 2:6+1@6]", msgApp(2, 1, 5, 1), msgApp(2, 1, 6, messageBytesMax)) // too large
}
