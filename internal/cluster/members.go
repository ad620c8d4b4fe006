package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// MemberChange is a request to change the cluster's membership. Any node accepts it, and forwards
// it to the leader. The caller sets one of Add, Role, Remove, Reelect and CheckRemoval.
//
// A member in this sense is any node of the cluster, including a learner. The role state.Member is
// narrower, and means a voter.
type MemberChange struct {
	Add *NewNode `json:",omitempty"`
	// Role promotes a node to voter, or demotes it to learner.
	Role    *state.ChangeRole
	Remove  string `json:",omitempty"` // tag of the node to remove
	Reelect bool   `json:",omitempty"` // transfer leadership to another voter
	Request string `json:",omitempty"` // request ID, for deduplication
	// Force makes the change even if the nodes that respond would not be a majority afterwards.
	Force bool `json:",omitempty"`
	// CheckRemoval is the tag of a node whose removal is only checked; see Cluster.CheckRemoval.
	CheckRemoval string `json:",omitempty"`
}

// NewNode describes a node to add to the cluster.
type NewNode struct {
	Address string // host and port at which it listens for other nodes
	URL     string // URL of its HTTP API; if empty, the URL that the node reports
	Tag     string // if empty, the next unused tag
	// Watcher makes the node a permanent learner, which is not promoted to voter automatically.
	Watcher bool
}

// MemberResult is the result of a MemberChange.
type MemberResult struct {
	Index    uint64 // index of the log entry that made the change
	Tag      string
	Outcomes []state.Outcome // for a removal, the databases that were deleted because they had no other replica
}

// ChangeMembers changes the membership, and returns once the leader has made the change and this
// node has applied it.
//
// Errors: *JoinError, *UnsafeChangeError, the errors of the commands state.AddNode,
// state.ChangeRole and state.RemoveNode, and *NoMajorityError if too few nodes responded before ctx
// ended. If this node has forwarded the change, the leader's error arrives as a *RemoteError.
func (c *Cluster) ChangeMembers(ctx context.Context, change MemberChange) (result MemberResult, err error) {
	if c.endpoint == nil {
		return result, &JoinError{Reason: "this node does not connect to others"}
	}
	ctx, stop := c.withMajorityCheck(ctx)
	defer stop()
	for {
		lead := c.leadership.Load()
		switch {
		case lead.Role == raft.Leader:
			result, err = c.changeMembersAsLeader(ctx, change)
		case lead.Leader == 0:
			err = &raft.NoLeaderError{}
		default:
			var conn *transport.Conn
			if conn, err = c.endpoint.Dial(ctx, lead.Leader, membersService); err == nil {
				result = MemberResult{}
				err = roundTrip(ctx, conn, change, &result)
			} else {
				err = errors.Join(&raft.NoLeaderError{}, err)
			}
		}
		if !isNoLeader(err) || c.waitBeforeRetry(ctx) != nil {
			if err == nil {
				err = c.WaitIndex(ctx, result.Index)
			}
			if err != nil && ctx.Err() != nil {
				err = c.explainMissingMajority(err)
			}
			return result, err
		}
	}
}

// explainMissingMajority wraps err in a *NoMajorityError that names the unreachable voters, if this
// node cannot reach a majority.
func (c *Cluster) explainMissingMajority(err error) error {
	e := c.missingMajority()
	if e == nil {
		return err
	}
	e.Cause = err
	return e
}

// isNoLeader reports whether err means that the request did not reach a leader. Such a request had
// no effect, and can be retried.
func isNoLeader(err error) bool {
	_, isLocal := errors.AsType[*raft.NoLeaderError](err)
	remote, isRemote := errors.AsType[*RemoteError](err)
	return isLocal || isRemote && remote.NoLeader
}

// handleMemberChange serves membersService: it makes a change that another node has forwarded to
// the leader.
func (c *Cluster) handleMemberChange(ctx context.Context, request []byte) (any, error) {
	var change MemberChange
	if err := json.Unmarshal(request, &change); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, memberChangeTimeout)
	defer cancel()
	return c.changeMembersAsLeader(ctx, change)
}

// changeMembersAsLeader makes the change on this node, which must be the leader.
func (c *Cluster) changeMembersAsLeader(ctx context.Context, change MemberChange) (MemberResult, error) {
	p := Proposal{RequestID: change.Request}
	switch {
	case change.Reelect:
		return MemberResult{}, c.HandOver(ctx)
	case change.Add != nil:
		return c.addNode(ctx, p, *change.Add)
	case change.Role != nil:
		p.Command = *change.Role
		kind := raft.AddVoter
		if change.Role.Role != state.Member {
			kind = raft.AddLearner
		}
		return c.changeExistingMember(ctx, p, nodeChange{kind: kind, tag: change.Role.Tag, force: change.Force})
	case change.CheckRemoval != "":
		return MemberResult{}, c.newQuorumCheck(raft.Remove, change.CheckRemoval).wait(ctx)
	default:
		p.Command = state.RemoveNode{Tag: change.Remove}
		return c.changeExistingMember(ctx, p, nodeChange{kind: raft.Remove, tag: change.Remove, force: change.Force})
	}
}

// nodeChange is a change of one node that is already a member.
type nodeChange struct {
	kind  raft.ChangeType
	tag   string
	force bool // make the change without a quorumCheck
}

// changeExistingMember changes the role of a member, or removes the member.
func (c *Cluster) changeExistingMember(ctx context.Context, p Proposal, change nodeChange) (MemberResult, error) {
	kind, tag := change.kind, change.tag
	node, ok := c.State().Node(tag)
	if !ok {
		return MemberResult{}, &state.NodeMissingError{Tag: tag}
	}
	var quorum *quorumCheck
	if !change.force {
		quorum = c.newQuorumCheck(kind, tag)
	}
	if kind == raft.Remove && c.leadership.Load().Leader == node.ID() && c.State().VoterCount() > 1 {
		if err := quorum.wait(ctx); err != nil {
			return MemberResult{}, err
		}
		// A leader does not remove itself. The *raft.NoLeaderError below makes the caller send the
		// request to the next leader.
		if err := c.HandOver(ctx); err != nil {
			return MemberResult{}, err
		}
		return MemberResult{}, &raft.NoLeaderError{}
	}
	if kind == raft.AddVoter && node.Role != state.Member {
		if err := c.awaitFollower(ctx, node); err != nil {
			return MemberResult{}, err
		}
	}
	result, err := c.proposeConfChange(ctx, p, confChange{kind: kind, id: node.ID(), quorum: quorum})
	if kind != raft.Remove {
		result.Outcomes = nil
	}
	return MemberResult{Index: result.Index, Tag: tag, Outcomes: result.Outcomes}, err
}

// awaitFollower waits briefly for node to acknowledge some of this leader's log, and rejects the
// promotion if it does not. Such a node may never have learned that it was added, and the
// reconciler repeats the adoption only for nodes that are not voters. After a promotion, the
// cluster would count on a vote that never comes.
func (c *Cluster) awaitFollower(ctx context.Context, node state.Node) error {
	ticker := time.NewTicker(reconcileInterval)
	defer ticker.Stop()
	for range pingTimeout / reconcileInterval {
		result := make(chan []raft.Progress, 1)
		if err := c.runOnLoop(ctx, func() { result <- c.log.Followers() }); err != nil {
			return err
		}
		if slices.ContainsFunc(<-result, func(m raft.Progress) bool { return m.RaftID == node.ID() && m.Match > 0 }) {
			return nil
		}
		if c.leadership.Load().Role != raft.Leader {
			return &raft.NoLeaderError{}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return &state.InvalidCommandError{
		Field: "Role", Reason: "cannot be raised while node " + node.Tag + " does not follow the leader: start the node, and try again",
	}
}

// proposeUncheckedConfChange is proposeConfChange without a quorum check. id is the Raft ID of the
// node to change.
func (c *Cluster) proposeUncheckedConfChange(ctx context.Context, p Proposal, kind raft.ChangeType, id uint64) (Result, error) {
	return c.proposeConfChange(ctx, p, confChange{kind: kind, id: id})
}

// confChange is a change to the Raft configuration.
type confChange struct {
	kind   raft.ChangeType
	id     uint64       // the Raft ID of the node
	quorum *quorumCheck // nil: the change is not checked
}

// proposeConfChange is Propose for a command that also changes the Raft configuration. Only one
// configuration change can be in progress, so it waits for earlier ones. If change has a quorum
// check, the command is proposed only once the check passes.
func (c *Cluster) proposeConfChange(ctx context.Context, p Proposal, change confChange) (Result, error) {
	for {
		if err := change.quorum.wait(ctx); err != nil {
			return Result{}, err
		}
		pending, err := c.prepare(ctx, p)
		if err != nil {
			return Result{}, err
		}
		proposal := &raft.Proposal{
			Data: pending.data, Claim: pending.claim, OnAccepted: func(term uint64, err error) { c.machine.onAccepted(pending, term, err) },
		}
		propose := func() {
			// Another change may have been applied since the wait, so check again. On the Raft
			// loop, nothing can be applied between the check and the proposal. This prevents two
			// changes that are each safe alone, but not together, from both passing. If the check
			// fails, the proposal fails with a *raft.ConfChangePendingError, so that the enclosing
			// for loop starts over.
			if change.quorum.check() == nil {
				c.log.ProposeConfChange(proposal, change.kind, change.id)
			} else if proposal.Claim() {
				proposal.OnAccepted(0, &raft.ConfChangePendingError{})
			}
		}
		if err := c.runOnLoop(ctx, propose); err != nil {
			return abandonProposal(p, pending, err)
		}
		result, err := c.awaitResult(ctx, p, pending)
		err = cmp.Or(err, result.Err)
		if _, busy := errors.AsType[*raft.ConfChangePendingError](err); !busy || c.waitBeforeRetry(ctx) != nil {
			return result, err
		}
	}
}

// addNode adds a node as a learner, and returns once the node has accepted its membership (see
// adopt). The node catches up and is promoted to voter in the background.
//
// Each membership gets a new random Raft ID. The mutation ReuseRaftID is a deliberate bug for
// tests: it derives the ID from the address, so that a node that rejoins gets its old ID again.
func (c *Cluster) addNode(ctx context.Context, proposal Proposal, newNode NewNode) (MemberResult, error) {
	peer, err := c.probeNode(ctx, newNode.Address)
	if err != nil {
		return MemberResult{}, err
	}
	st := c.State()
	// The node may be a member already. Match it by Raft ID, because the State has no instance ID
	// for the cluster's first node.
	if node, ok := st.NodeByID(peer.RaftID); ok && peer.ClusterID == st.ClusterID {
		return MemberResult{Index: st.Index, Tag: node.Tag}, nil
	}
	if err := c.completeRemoval(ctx, peer, newNode.Address); err != nil {
		return MemberResult{}, err
	}
	// If this node is still alone, first raise the cluster to the highest version that both nodes
	// support.
	if err := c.raiseVersionIfSingleNode(ctx, newNodeBuild(peer).SupportedVersion()); err != nil {
		return MemberResult{}, err
	}
	if err := c.checkJoiningNodeVersion(peer, newNode.Address); err != nil {
		return MemberResult{}, err
	}
	if err := c.rejectRebuiltMember(newNode, peer); err != nil {
		return MemberResult{}, err
	}
	raftID := c.randomNonzero()
	if mutation.Is(mutation.ReuseRaftID) {
		raftID = 1000 + uint64(newNode.Address[0])
	}
	proposal.Command = state.AddNode{
		Tag: newNode.Tag, URL: cmp.Or(newNode.URL, peer.URL), Address: newNode.Address, Instance: peer.Instance, RaftID: raftID, Watcher: newNode.Watcher,
	}
	result, err := c.proposeUncheckedConfChange(ctx, proposal, raft.AddLearner, raftID)
	if exists, ok := errors.AsType[*state.NodeExistsError](err); ok && exists.Same {
		return c.adoptAgain(ctx, exists.Tag, cmp.Or(newNode.URL, peer.URL), newNode.Address)
	}
	if err != nil {
		return MemberResult{}, err
	}
	tag := result.Outcomes[0].Name
	// Check again: the cluster version may have been raised just before AddNode was committed. The
	// node is not adopted yet, so it can simply be removed.
	if refused := c.checkJoiningNodeVersion(peer, newNode.Address); refused != nil {
		_, err := c.proposeUncheckedConfChange(ctx, Proposal{Command: state.RemoveNode{Tag: tag}}, raft.Remove, raftID)
		return MemberResult{}, errors.Join(refused, err)
	}
	node, _ := c.State().Node(tag)
	return MemberResult{Index: result.Index, Tag: tag}, c.adoptWithRetry(ctx, node)
}

// completeRemoval makes the peer at address leave if it was removed but has not learned that yet.
// Such a node would refuse its adoption and be removed again, which would give up the tag and the
// replicas that were reserved for it.
func (c *Cluster) completeRemoval(ctx context.Context, peer transport.Identity, address string) error {
	st := c.State()
	if peer.ClusterID != st.ClusterID || !slices.ContainsFunc(st.Removed, func(n state.Node) bool { return n.ID() == peer.RaftID }) {
		return nil
	}
	req := c.newJoinRequest()
	req.RaftID, req.Removed = peer.RaftID, true
	err := c.sendJoinRequest(ctx, state.Node{RaftID: peer.RaftID, Instance: peer.Instance, Address: address}, req)
	if err == nil {
		return nil
	}
	// A node that leaves closes its connections, so only the response may have been lost.
	if current, probeErr := c.probeNode(ctx, address); probeErr != nil || current.RaftID != peer.RaftID {
		return probeErr
	}
	return &JoinError{Node: address, Reason: fmt.Sprintf("it has not learned of its removal: %v", err), Remedy: "try again"}
}

// adoptAgain is addNode for a node that was added earlier but not adopted. The node may have
// restarted at another address, which it cannot announce before it knows its cluster, so adoptAgain
// first updates the address in the State.
func (c *Cluster) adoptAgain(ctx context.Context, tag, url, address string) (MemberResult, error) {
	if node, _ := c.State().Node(tag); node.URL != url || node.Address != address {
		if _, err := c.SetAddress(ctx, "", tag, url, address); err != nil {
			return MemberResult{}, err
		}
	}
	node, _ := c.State().Node(tag)
	return MemberResult{Index: c.State().Index, Tag: tag}, c.adoptWithRetry(ctx, node)
}

// joinRequest is the request that a cluster sends to a node's joinService.
type joinRequest struct {
	ClusterID  string
	Recoveries []string `json:",omitempty"`
	RaftID     uint64
	Tag        string
	Adopt      bool // join under RaftID and Tag; if false, only check whether that is possible
	Removed    bool // the member with RaftID was removed from the cluster
}

// newJoinRequest returns a request that identifies this cluster.
func (c *Cluster) newJoinRequest() joinRequest {
	st := c.State()
	return joinRequest{ClusterID: st.ClusterID, Recoveries: st.Recoveries}
}

// joinResponse is the response to a joinRequest.
type joinResponse struct{ Member bool } // whether the node is in the requesting cluster

// probeNode returns the identity of the node at address, and checks that it can join.
func (c *Cluster) probeNode(ctx context.Context, address string) (transport.Identity, error) {
	conn, err := c.endpoint.DialAddress(ctx, address, joinService)
	if err != nil {
		if refused, ok := errors.AsType[*transport.RefusedError](err); ok {
			return transport.Identity{}, &JoinError{Node: address, Reason: refused.Reason, Remedy: refused.Remedy}
		}
		return transport.Identity{}, &JoinError{
			Node: address, Reason: fmt.Sprintf("no connection: %v", err),
			Remedy: "check ServerUrl.Tcp there, and the network between the nodes",
		}
	}
	peer := conn.Peer
	if err := roundTrip(ctx, conn, c.newJoinRequest(), &joinResponse{}); err != nil {
		return peer, &JoinError{Node: address, Reason: err.Error()}
	}
	return peer, nil
}

// adoptWithRetry retries adopt for up to contactInterval. The node may have been removed a moment
// ago, and refuses until it has learned that.
func (c *Cluster) adoptWithRetry(ctx context.Context, n state.Node) error {
	ctx, cancel := context.WithTimeout(ctx, contactInterval)
	defer cancel()
	for {
		err := c.adopt(ctx, n)
		if err == nil || ctx.Err() != nil {
			return err
		}
		timer := time.NewTimer(reconcileInterval)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return err
		}
	}
}

// adopt instructs a node to join this cluster. It is idempotent.
func (c *Cluster) adopt(ctx context.Context, n state.Node) error {
	req := c.newJoinRequest()
	req.RaftID, req.Tag, req.Adopt = n.ID(), n.Tag, true
	return c.sendJoinRequest(ctx, n, req)
}

// sendJoinRequest sends req to the joinService of n. It fails if a node with a different instance
// ID now listens at the address of n.
func (c *Cluster) sendJoinRequest(ctx context.Context, n state.Node, req joinRequest) error {
	conn, err := c.endpoint.DialAddress(ctx, n.Address, joinService)
	if err != nil { // the node may have announced a newer address
		conn, err = c.endpoint.Dial(ctx, n.ID(), joinService)
	}
	if err != nil {
		return err
	}
	if n.Instance != "" && conn.Peer.Instance != n.Instance {
		_ = conn.Close()
		return &JoinError{Node: n.Address, Reason: "another node is there now"}
	}
	return roundTrip(ctx, conn, req, &joinResponse{})
}

// handleJoin serves joinService.
func (c *Cluster) handleJoin(ctx context.Context, request []byte) (any, error) {
	var req joinRequest
	if err := json.Unmarshal(request, &req); err != nil {
		return nil, err
	}
	c.recordRemoval(req)
	var response joinResponse
	return &response, c.runOnLoopErr(ctx, func() (err error) {
		response.Member, err = c.join(req)
		return err
	})
}

// join carries out req on the Raft loop. It reports whether this node is now a member of the
// requesting cluster.
func (c *Cluster) join(req joinRequest) (bool, error) {
	st, identity := c.machine.state, *c.identity.Load()
	sameCluster, order := st.ClusterID == req.ClusterID, state.CompareRecoveries(st.Recoveries, req.Recoveries)
	isMember := sameCluster && order == state.RecoveriesEqual
	switch {
	case req.Removed:
		if isMember && identity.RaftID == req.RaftID {
			return false, c.leave()
		}
		return false, nil
	case isMember && req.Adopt && identity.RaftID != req.RaftID:
		if st.Index > 0 {
			return true, &JoinError{Reason: "it is in the cluster as node " + identity.Tag}
		}
		// This node was added before, and was removed again before it received any of the log. It
		// may therefore join under the new Raft ID.
	case isMember:
		return true, nil
	case sameCluster && order == state.RecoveriesBehind:
		// This node was left out of a recovery. It may rejoin, and its databases are moved aside.
	case sameCluster:
		return false, &JoinError{
			Reason: "the cluster was recovered there without this node",
			Remedy: "let this node join that one, or that one join with an empty data directory",
		}
	case len(st.Nodes) > 1:
		return false, &JoinError{
			Reason: "it belongs to another cluster that has other nodes", Remedy: "remove it there first", Forming: c.IsForming(),
		}
	case st.DatabaseCount() > 0:
		return false, &JoinError{
			Reason: fmt.Sprintf("it has %d databases, which are unknown to the cluster", st.DatabaseCount()),
			Remedy: "let the empty node join this one instead, or export the databases, delete them here, and import them later",
		}
	}
	if !req.Adopt {
		return false, nil
	}
	identity.Tag, identity.RaftID, identity.ClusterID, identity.Recoveries, identity.Former = req.Tag, req.RaftID, req.ClusterID, req.Recoveries, true
	c.options.Logger.Info("joined a cluster", "cluster", req.ClusterID, "node", req.Tag)
	return true, c.replaceLog(raftstore.Batch{Identity: &identity})
}

// leave makes this node a new single-node cluster, with the default tag A, after its removal. The
// files of its databases stay on disk, but the new State does not list them.
func (c *Cluster) leave() error {
	c.options.Logger.Warn("this node was removed from its cluster, and is alone now", "node", c.Tag())
	previous := c.identity.Load()
	// Use a new Raft ID, so that messages in flight to the old ID are dropped.
	batch := c.bootstrapBatch("A", c.randomNonzero(), c.options.NodeURL)
	if batch.Identity != nil {
		batch.Identity.Instance, batch.Identity.Starts, batch.Identity.Runs = previous.Instance, previous.Starts, previous.Runs
	}
	return c.replaceLog(batch)
}

// HandOver transfers leadership to another voter, for example before a shutdown. It does nothing if
// this node is not the leader or is the only voter. It returns once this node is no longer the
// leader, or ctx has ended.
func (c *Cluster) HandOver(ctx context.Context) error {
	for c.leadership.Load().Role == raft.Leader {
		hasTarget := make(chan bool, 1)
		err := c.runOnLoop(ctx, func() {
			var best raft.Progress
			for _, follower := range c.log.Followers() {
				// Active followers are preferred, not required: the Raft library's periodic
				// CheckQuorum marks all followers inactive until they respond to the next
				// heartbeat.
				if follower.IsVoter &&
					(follower.RecentActive && !best.RecentActive || follower.RecentActive == best.RecentActive && follower.Match >= best.Match) {
					best = follower
				}
			}
			if best.RaftID != 0 {
				c.log.TransferLeadership(best.RaftID)
			}
			hasTarget <- best.RaftID != 0
		})
		if err != nil || !<-hasTarget {
			return err
		}
		if err := c.waitBeforeRetry(ctx); err != nil {
			return err
		}
	}
	return nil
}
