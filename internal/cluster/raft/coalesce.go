package raft

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// coalesce merges each MsgApp into the previous MsgApp for the same follower, if their entries are
// contiguous. The library creates one message per proposal, and each message costs a response and
// may cost the follower a durable write. coalesce does not modify messages.
func coalesce(messages []*raftpb.Message) []*raftpb.Message {
	if len(messages) < 2 {
		return messages
	}
	out := make([]*raftpb.Message, 0, len(messages))
	open := map[uint64]*openAppend{} // by follower
	for _, m := range messages {
		switch to := m.GetTo(); {
		case m.GetType() != raftpb.MsgApp:
			delete(open, to) // later appends must not overtake this message
		case open[to].extend(m):
			continue
		default:
			m = &raftpb.Message{
				Type: m.Type, To: m.To, From: m.From, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit,
				Entries: slices.Clip(m.Entries),
			}
			open[to] = &openAppend{m, entryBytes(m)}
		}
		out = append(out, m)
	}
	return out
}

// openAppend is a copy of a MsgApp to which more entries may be added.
type openAppend struct {
	m     *raftpb.Message
	bytes int
}

// extend adds the entries of next to a, and reports whether it could. It reports false if a is nil.
func (a *openAppend) extend(next *raftpb.Message) bool {
	size := entryBytes(next)
	if a == nil || next.GetTerm() != a.m.GetTerm() || next.GetIndex() != a.m.GetIndex()+uint64(len(a.m.Entries)) ||
		a.bytes+size > messageBytesMax {
		return false
	}
	a.m.Entries, a.m.Commit, a.bytes = append(a.m.Entries, next.Entries...), next.Commit, a.bytes+size
	return true
}

func entryBytes(m *raftpb.Message) (n int) {
	for _, e := range m.Entries {
		n += len(e.GetData())
	}
	return n
}
