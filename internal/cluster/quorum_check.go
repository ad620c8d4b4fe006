package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// UnsafeChangeError reports a membership change that was refused because too few nodes respond. A
// cluster that loses its majority through a change cannot commit the command that would undo it.
// MemberChange.Force overrides the refusal.
type UnsafeChangeError struct {
	Action      string   // promote, demote or remove
	Tag         string   // tag of the node to change
	Voters      int      // number of voters after the change
	Unreachable []string // tags of the voters that do not respond
}

// Kind is fault.Conflict and not fault.Unavailable, because failing over would not help: every node
// forwards the change to the same leader.
func (e *UnsafeChangeError) Kind() fault.Kind { return fault.Conflict }

func (e *UnsafeChangeError) Error() string {
	reason := "it does not respond"
	if responding := e.Voters - len(e.Unreachable); responding <= e.Voters/2 {
		reason = fmt.Sprintf("the cluster would lose its majority, which needs %d of %d voting nodes (not responding: %s)",
			e.Voters/2+1, e.Voters, strings.Join(e.Unreachable, ", "))
	}
	return fmt.Sprintf("cannot %s node %s because %s: start the nodes that are down or remove them first, "+
		"or override this check with --force (force=true)", e.Action, e.Tag, reason)
}

// IsUnsafeChange reports whether err is an *UnsafeChangeError of this node or of the leader.
func IsUnsafeChange(err error) bool {
	_, isLocal := errors.AsType[*UnsafeChangeError](err)
	remote, isRemote := errors.AsType[*RemoteError](err)
	return isLocal || isRemote && remote.UnsafeChange
}

// CheckRemoval asks the leader whether the cluster would keep its majority without the node with
// the given tag, and changes nothing. It returns the same errors as ChangeMembers, except that an
// unknown node is not an error.
func (c *Cluster) CheckRemoval(ctx context.Context, tag string) error {
	if c.endpoint == nil {
		return nil
	}
	_, err := c.ChangeMembers(ctx, MemberChange{CheckRemoval: tag})
	if fault.Of(err) == fault.NotFound {
		// A leader with an older build does not know the CheckRemoval field. It reads the request
		// as the removal of a node with an empty tag, which it does not find.
		return nil
	}
	return err
}

// quorumCheck decides on the leader whether a majority of the voters remains after a change.
//
// A voter counts only if the leader has received a Raft message from it after the check began. The
// state of the connection is not enough: a node that was killed a moment ago, is paused, or whose
// Raft loop hangs still looks connected. A nil *quorumCheck allows every change.
type quorumCheck struct {
	c             *Cluster
	kind          raft.ChangeType
	tag           string
	initialCounts map[uint64]uint64 // messages received from each node when the check began, by Raft ID
}

func (c *Cluster) newQuorumCheck(kind raft.ChangeType, tag string) *quorumCheck {
	return &quorumCheck{c: c, kind: kind, tag: tag, initialCounts: c.contacts.counts()}
}

// check returns an *UnsafeChangeError unless a majority of the future voters has responded since
// the check began. A node that is being promoted must have responded itself. A change that leaves
// the set of voters as it is always passes.
func (q *quorumCheck) check() error {
	if q == nil {
		return nil
	}
	st := q.c.State()
	isPromotion := q.kind == raft.AddVoter
	if node, ok := st.Node(q.tag); !ok || isPromotion == (node.Role == state.Member) {
		return nil // the node is unknown, or the change does not alter whether it votes
	}
	actions := map[raft.ChangeType]string{raft.AddVoter: "promote", raft.AddLearner: "demote", raft.Remove: "remove"}
	unsafeErr := &UnsafeChangeError{Action: actions[q.kind], Tag: q.tag}
	counts := q.c.contacts.counts()
	for _, n := range st.Nodes {
		isVoter := n.Role == state.Member
		if n.Tag == q.tag {
			isVoter = isPromotion
		}
		if !isVoter {
			continue
		}
		unsafeErr.Voters++
		if n.ID() != q.c.RaftID() && counts[n.ID()] == q.initialCounts[n.ID()] {
			unsafeErr.Unreachable = append(unsafeErr.Unreachable, n.Tag)
		}
	}
	if unsafeErr.Voters == 0 {
		return nil // the command itself rejects the removal of the last voter
	}
	if unsafeErr.Voters-len(unsafeErr.Unreachable) > unsafeErr.Voters/2 && !slices.Contains(unsafeErr.Unreachable, q.tag) {
		return nil
	}
	return unsafeErr
}

// wait returns nil as soon as check does, which takes one heartbeat in a healthy cluster. It
// returns the error of check if the nodes have not responded before ctx ends, or within the longer
// of pingTimeout and Options.HeartbeatIdleTimeout, which is several election timeouts. It returns a
// *raft.NoLeaderError if this node loses leadership.
func (q *quorumCheck) wait(ctx context.Context) error {
	if q.check() == nil {
		return nil
	}
	poll := time.NewTicker(heartbeatPollInterval)
	defer poll.Stop()
	timeout := time.NewTimer(max(pingTimeout, q.c.options.HeartbeatIdleTimeout))
	defer timeout.Stop()
	for {
		select {
		case <-poll.C:
		case <-timeout.C:
			return q.check()
		case <-ctx.Done():
			return q.check()
		}
		if q.c.leadership.Load().Role != raft.Leader {
			return &raft.NoLeaderError{}
		}
		if q.check() == nil {
			return nil
		}
	}
}
