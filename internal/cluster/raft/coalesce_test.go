package raft

import (
	"fmt"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// The expected messages have the form to:prevIndex+entryCount@commit.
func TestCoalesce_MergesOnlyContiguousAppends(t *testing.T) {
	one := func(to, term, after uint64, bytes int) *raftpb.Message {
		return &raftpb.Message{
			Type: new(raftpb.MsgApp), To: &to, Term: &term, Index: &after, Commit: &after, Entries: []*raftpb.Entry{{Data: make([]byte, bytes)}},
		}
	}
	f := func(want string, messages ...*raftpb.Message) {
		t.Helper()
		var got []string
		for _, m := range coalesce(messages) {
			got = append(got, fmt.Sprintf("%d:%d+%d@%d", m.GetTo(), m.GetIndex(), len(m.Entries), m.GetCommit()))
		}
		if fmt.Sprint(got) != want || len(messages[0].Entries) != 1 {
			t.Errorf("coalesce = %v, want %s and the messages unchanged", got, want)
		}
	}
	f("[2:5+2@6 3:5+2@6]", one(2, 1, 5, 1), one(3, 1, 5, 1), one(2, 1, 6, 1), one(3, 1, 6, 1))
	f("[2:5+1@5 2:3+1@3]", one(2, 1, 5, 1), one(2, 1, 3, 1))               // the follower has rejected an append
	f("[2:5+1@5 2:6+1@6]", one(2, 1, 5, 1), one(2, 2, 6, 1))               // another term
	f("[2:5+1@5 2:6+1@6]", one(2, 1, 5, 1), one(2, 1, 6, messageBytesMax)) // too large
}
