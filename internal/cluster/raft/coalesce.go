package raft

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// coalesce merges each MsgApp into the previous MsgApp for the same follower, if their entries are
// contiguous. The library creates one message per proposal, and each message costs a response and
// may cost the follower a durable write. coalesce merges into copies, and does not modify its
// input.
func coalesce(messages []*raftpb.Message) []*raftpb.Message {
	if len(messages) < 2 {
		return messages
	}
	out := make([]*raftpb.Message, 0, len(messages))
	extendable := map[uint64]*extendableAppend{} // by follower
	for _, m := range messages {
		switch to := m.GetTo(); {
		case m.GetType() != raftpb.MsgApp:
			delete(extendable, to) // later appends must not overtake this message
		case extendable[to].extend(m):
			continue
		default:
			m = &raftpb.Message{
				Type: m.Type, To: m.To, From: m.From, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit,
				Entries: slices.Clip(m.Entries),
			}
			extendable[to] = &extendableAppend{m, entryBytes(m)}
		}
		out = append(out, m)
	}
	return out
}

// extendableAppend is a copy of a MsgApp to which more entries may be added.
type extendableAppend struct {
	message *raftpb.Message
	bytes   int
}

// extend appends next.Entries, and reports whether it could. That requires the same term, entries
// that directly follow the existing ones, and a total of at most messageBytesMax. It reports false
// for a nil receiver.
func (a *extendableAppend) extend(next *raftpb.Message) bool {
	size := entryBytes(next)
	if a == nil || next.GetTerm() != a.message.GetTerm() || next.GetIndex() != a.message.GetIndex()+uint64(len(a.message.Entries)) ||
		a.bytes+size > messageBytesMax {
		return false
	}
	a.message.Entries, a.message.Commit, a.bytes = append(a.message.Entries, next.Entries...), next.Commit, a.bytes+size
	return true
}

func entryBytes(m *raftpb.Message) (n int) {
	for _, e := range m.Entries {
		n += len(e.GetData())
	}
	return n
}
