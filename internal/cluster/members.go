package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// MemberChange is a change of the cluster's members. Any node takes it, and has the leader do it.
type MemberChange struct {
	Add     *NewNode `json:",omitempty"`
	Role    *state.ChangeRole
	Remove  string `json:",omitempty"` // tag
	Reelect bool   `json:",omitempty"` // the leader hands over to another voter
	Request string `json:",omitempty"` // id of the request
	// Force makes the change even if the nodes that respond are no majority afterwards.
	Force bool `json:",omitempty"`
	// CheckRemoval is the tag of a node whose removal is only checked; see Cluster.CheckRemoval.
	CheckRemoval string `json:",omitempty"`
}

// NewNode says who shall join.
type NewNode struct {
	Address string // where it listens for other nodes, as host and port
	URL     string // of its HTTP API; empty: as it says itself
	Tag     string // empty: the next free one
	Watcher bool
}

// MemberResult is what became of a MemberChange.
type MemberResult struct {
	Index    uint64 // of the log entry that did it
	Tag      string
	Outcomes []state.Outcome // of a removal: the databases that had no copy elsewhere, and are gone
}

// ChangeMembers changes the members, and returns when the leader has done so. Errors: *JoinError, *UnsafeChangeError, those of the commands state.AddNode, state.ChangeRole and
// state.RemoveNode, *RemoteError where another node leads, *NoMajorityError when too few nodes answered until ctx ended.
func (c *Cluster) ChangeMembers(ctx context.Context, change MemberChange) (result MemberResult, err error) {
	if c.endpoint == nil {
		return result, &JoinError{Reason: "this node does not connect to others"}
	}
	ctx, stop := c.untilCutOff(ctx)
	defer stop()
	for {
		lead := c.lead.Load()
		switch {
		case lead.Role == raft.Leader:
			result, err = c.changeMembers(ctx, change)
		case lead.Leader == 0:
			err = &raft.NoLeaderError{}
		default:
			var conn *transport.Conn
			if conn, err = c.endpoint.Dial(ctx, lead.Leader, membersService); err == nil {
				result = MemberResult{}
				err = ask(ctx, conn, change, &result)
			} else {
				err = errors.Join(&raft.NoLeaderError{}, err)
			}
		}
		if !nothingDone(err) || c.awaitLeader(ctx) != nil {
			if err == nil {
				err = c.WaitIndex(ctx, result.Index)
			}
			if err != nil && ctx.Err() != nil {
				err = c.blameSilence(err)
			}
			return result, err
		}
	}
}

// blameSilence says which nodes do not answer, if that is why nothing was decided.
func (c *Cluster) blameSilence(err error) error {
	e := c.missingMajority()
	if e == nil {
		return err
	}
	e.Cause = err
	return e
}

// nothingDone reports whether a change of members can be tried again: who was asked does not lead.
func nothingDone(err error) bool {
	_, here := errors.AsType[*raft.NoLeaderError](err)
	remote, there := errors.AsType[*RemoteError](err)
	return here || there && remote.NoLeader
}

// answerMembers does what another node asks of the leader.
func (c *Cluster) answerMembers(ctx context.Context, question []byte) (any, error) {
	var change MemberChange
	if err := json.Unmarshal(question, &change); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	return c.changeMembers(ctx, change)
}

// changeMembers is ChangeMembers on the leader.
func (c *Cluster) changeMembers(ctx context.Context, change MemberChange) (MemberResult, error) {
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
		return c.changeMember(ctx, p, nodeChange{kind: kind, tag: change.Role.Tag, force: change.Force})
	case change.CheckRemoval != "":
		return MemberResult{}, c.newQuorumCheck(raft.Remove, change.CheckRemoval).wait(ctx)
	default:
		p.Command = state.RemoveNode{Tag: change.Remove}
		return c.changeMember(ctx, p, nodeChange{kind: raft.Remove, tag: change.Remove, force: change.Force})
	}
}

// nodeChange is a change of one node that is already a member.
type nodeChange struct {
	kind  raft.Change
	tag   string
	force bool // skip the quorum check
}

// changeMember decides about a node that is a member.
func (c *Cluster) changeMember(ctx context.Context, p Proposal, change nodeChange) (MemberResult, error) {
	kind, tag := change.kind, change.tag
	node, ok := c.State().Node(tag)
	if !ok {
		return MemberResult{}, &state.NodeMissingError{Tag: tag}
	}
	var quorum *quorumCheck
	if !change.force {
		quorum = c.newQuorumCheck(kind, tag)
	}
	if kind == raft.Remove && c.lead.Load().Leader == node.ID() && c.State().Voters() > 1 {
		if err := quorum.wait(ctx); err != nil {
			return MemberResult{}, err
		}
		if err := c.HandOver(ctx); err != nil { // a leader that is to go leaves the work to another one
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

// awaitFollower refuses a vote for a node that has taken nothing from this leader's log. It may never have heard that it was added, and a voter is not told again:
// the cluster would count a vote that never comes.
func (c *Cluster) awaitFollower(ctx context.Context, node state.Node) error {
	clock := time.NewTicker(memberStep)
	defer clock.Stop()
	for range pingTimeout / memberStep {
		known := make(chan []raft.Member, 1)
		if err := c.call(ctx, func() { known <- c.log.Members() }); err != nil {
			return err
		}
		if slices.ContainsFunc(<-known, func(m raft.Member) bool { return m.RaftID == node.ID() && m.Matches > 0 }) {
			return nil
		}
		if c.lead.Load().Role != raft.Leader {
			return &raft.NoLeaderError{}
		}
		select {
		case <-clock.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return &state.InvalidCommandError{Field: "Role", Why: "cannot be raised while node " + node.Tag + " does not follow the leader: start the node, and try again"}
}

// proposeChange is Propose for a command that changes who takes part in the log. Members change one after the other, so it waits for its turn.
func (c *Cluster) proposeChange(ctx context.Context, p Proposal, kind raft.Change, id uint64) (Result, error) {
	return c.proposeConfChange(ctx, p, confChange{kind: kind, id: id})
}

// confChange is a change of the Raft configuration.
type confChange struct {
	kind   raft.Change
	id     uint64       // the Raft ID of the node
	quorum *quorumCheck // nil: the change is not checked
}

// proposeConfChange is proposeChange with an optional quorum check.
func (c *Cluster) proposeConfChange(ctx context.Context, p Proposal, change confChange) (Result, error) {
	for {
		if err := change.quorum.wait(ctx); err != nil {
			return Result{}, err
		}
		waiting, err := c.prepare(ctx, p)
		if err != nil {
			return Result{}, err
		}
		proposal := &raft.Proposal{Data: waiting.data, Wanted: waiting.begin, Taken: func(term uint64, err error) { c.machine.taken(waiting, term, err) }}
		propose := func() {
			// Another change may have been applied since the wait. On the Raft loop none can come between
			// the check and the proposal, so two changes that are only safe one at a time cannot both pass.
			if change.quorum.check() == nil {
				c.log.ProposeChange(proposal, change.kind, change.id)
			} else if proposal.Wanted() {
				proposal.Taken(0, &raft.ChangeWaitsError{})
			}
		}
		if err := c.call(ctx, propose); err != nil {
			return lastWord(p, waiting, err)
		}
		result, err := c.awaitAnswer(ctx, p, waiting)
		err = cmp.Or(err, result.Err)
		if _, busy := errors.AsType[*raft.ChangeWaitsError](err); !busy || c.awaitLeader(ctx) != nil {
			return result, err
		}
	}
}

// addNode takes a node in. It returns when the node is adopted; it catches up, and begins to vote, behind the caller's back.
func (c *Cluster) addNode(ctx context.Context, p Proposal, n NewNode) (MemberResult, error) {
	peer, err := c.lookAt(ctx, n.Address)
	if err != nil {
		return MemberResult{}, err
	}
	now := c.State()
	if node, ok := now.NodeByID(peer.RaftID); ok && peer.ClusterID == now.ClusterID { // the State has no instance of the first node
		return MemberResult{Index: now.Index, Tag: node.Tag}, nil
	}
	if err := c.raiseIfAlone(ctx, buildOf(peer).Reach()); err != nil { // a new cluster begins with all features that both nodes have
		return MemberResult{}, err
	}
	if err := c.checkNewcomer(peer, n.Address); err != nil {
		return MemberResult{}, err
	}
	if err := c.checkRebuilt(n, peer); err != nil {
		return MemberResult{}, err
	}
	id := c.newTicket()
	if planted.Is(planted.ReuseID) {
		id = 1000 + uint64(n.Address[0])
	}
	p.Command = state.AddNode{
		Tag: n.Tag, URL: cmp.Or(n.URL, peer.URL), Address: n.Address, Instance: peer.Instance, RaftID: id, Watcher: n.Watcher,
	}
	result, err := c.proposeChange(ctx, p, raft.AddLearner, id)
	if exists, ok := errors.AsType[*state.NodeExistsError](err); ok && exists.Same {
		return c.adoptAgain(ctx, exists.Tag, cmp.Or(n.URL, peer.URL), n.Address)
	}
	if err != nil {
		return MemberResult{}, err
	}
	tag := result.Outcomes[0].Name
	if refused := c.checkNewcomer(peer, n.Address); refused != nil { // the version was raised a moment before; the node has heard nothing yet
		_, err := c.proposeChange(ctx, Proposal{Command: state.RemoveNode{Tag: tag}}, raft.Remove, id)
		return MemberResult{}, errors.Join(refused, err)
	}
	node, _ := c.State().Node(tag)
	return MemberResult{Index: result.Index, Tag: tag}, c.adoptSoon(ctx, node)
}

// adoptAgain is addNode for a node that was taken in and has not heard of it. It may have restarted at another address, which it cannot announce before it knows its cluster.
func (c *Cluster) adoptAgain(ctx context.Context, tag, url, address string) (MemberResult, error) {
	if node, _ := c.State().Node(tag); node.URL != url || node.Address != address {
		if _, err := c.SetAddress(ctx, "", tag, url, address); err != nil {
			return MemberResult{}, err
		}
	}
	node, _ := c.State().Node(tag)
	return MemberResult{Index: c.State().Index, Tag: tag}, c.adoptSoon(ctx, node)
}

// joinQuestion is what a cluster says to a node.
type joinQuestion struct {
	ClusterID  string
	Recoveries []string `json:",omitempty"`
	RaftID     uint64
	Tag        string
	Adopt      bool // become that node of the cluster; else the question is only whether it could
	Removed    bool // you are not that node any more
}

// question is what this cluster says to a node.
func (c *Cluster) question() joinQuestion {
	now := c.State()
	return joinQuestion{ClusterID: now.ClusterID, Recoveries: now.Recoveries}
}

// joinAnswer is what the node says.
type joinAnswer struct{ Member bool } // it is in that cluster

// lookAt finds out who is at an address, and whether it can join.
func (c *Cluster) lookAt(ctx context.Context, address string) (transport.Identity, error) {
	conn, err := c.endpoint.DialAddress(ctx, address, joinService)
	if err != nil {
		if refused, ok := errors.AsType[*transport.RefusedError](err); ok {
			return transport.Identity{}, &JoinError{Node: address, Reason: refused.Reason, Remedy: refused.Remedy}
		}
		return transport.Identity{}, &JoinError{
			Node: address, Reason: fmt.Sprintf("no connection: %v", err), Remedy: "check ServerUrl.Tcp there, and what lies between the nodes",
		}
	}
	peer := conn.Peer
	if err := ask(ctx, conn, c.question(), &joinAnswer{}); err != nil {
		return peer, &JoinError{Node: address, Reason: err.Error()}
	}
	return peer, nil
}

// adoptSoon is adopt for a node that may have been removed just now, and not have heard of it.
func (c *Cluster) adoptSoon(ctx context.Context, n state.Node) error {
	ctx, cancel := context.WithTimeout(ctx, adoptEvery)
	defer cancel()
	for {
		err := c.adopt(ctx, n)
		if err == nil || ctx.Err() != nil {
			return err
		}
		timer := time.NewTimer(memberStep)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return err
		}
	}
}

// adopt tells a node that it belongs to this cluster. Doing it again does no harm.
func (c *Cluster) adopt(ctx context.Context, n state.Node) error {
	q := c.question()
	q.RaftID, q.Tag, q.Adopt = n.ID(), n.Tag, true
	return c.tellNode(ctx, n, q)
}

func (c *Cluster) tellNode(ctx context.Context, n state.Node, q joinQuestion) error {
	conn, err := c.endpoint.DialAddress(ctx, n.Address, joinService)
	if err != nil { // the node itself may have said where it is now
		conn, err = c.endpoint.Dial(ctx, n.ID(), joinService)
	}
	if err != nil {
		return err
	}
	if n.Instance != "" && conn.Peer.Instance != n.Instance {
		_ = conn.Close()
		return &JoinError{Node: n.Address, Reason: "another node is there now"}
	}
	return ask(ctx, conn, q, &joinAnswer{})
}

// answerJoin does what a cluster asks of this node.
func (c *Cluster) answerJoin(ctx context.Context, question []byte) (any, error) {
	var q joinQuestion
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	c.noteRemoval(q)
	var answer joinAnswer
	return &answer, c.onLoop(ctx, func() (err error) {
		answer.Member, err = c.join(q)
		return err
	})
}

// join does what q says, on the raft loop. It reports whether this node is a member of that cluster.
func (c *Cluster) join(q joinQuestion) (bool, error) {
	now, id := c.machine.state, *c.identity.Load()
	sameCluster, kinship := now.ClusterID == q.ClusterID, state.Compare(now.Recoveries, q.Recoveries)
	isMember := sameCluster && kinship == state.Same
	switch {
	case q.Removed:
		if isMember && id.RaftID == q.RaftID {
			return false, c.leave()
		}
		return false, nil
	case isMember && q.Adopt && id.RaftID != q.RaftID:
		if now.Index > 0 {
			return true, &JoinError{Reason: "it is in the cluster as node " + id.Tag}
		}
		// It was taken in before, and removed before it heard anything of the log.
	case isMember:
		return true, nil
	case sameCluster && kinship == state.Behind: // it is welcome back, and its databases are put aside
	case sameCluster:
		return false, &JoinError{
			Reason: "the cluster was recovered there without this node", Remedy: "let this node join that one, or that one join with an empty data directory",
		}
	case len(now.Nodes) > 1:
		return false, &JoinError{Reason: "it is a node of another cluster, which has others", Remedy: "remove it there first", Forming: c.IsForming()}
	case now.DatabaseCount() > 0:
		return false, &JoinError{
			Reason: fmt.Sprintf("it has %d databases, which the cluster knows nothing of", now.DatabaseCount()),
			Remedy: "let the empty node join this one instead, or export the databases, delete them here, and import them later",
		}
	}
	if !q.Adopt {
		return false, nil
	}
	id.Tag, id.RaftID, id.ClusterID, id.Recoveries, id.Former = q.Tag, q.RaftID, q.ClusterID, q.Recoveries, true
	c.options.Logger.Info("joined a cluster", "cluster", q.ClusterID, "node", q.Tag)
	return true, c.move(raftstore.Batch{Identity: &id})
}

// leave makes this node alone again, after it was removed. Files of its databases stay; nobody knows them any more.
func (c *Cluster) leave() error {
	c.options.Logger.Warn("this node was removed from its cluster, and is alone now", "node", c.Tag())
	before := c.identity.Load()
	b := c.alone("A", c.newTicket(), c.options.NodeURL) // an id that was never used: what is still under way to the node that it was is not for this one
	if b.Identity != nil {
		b.Identity.Instance, b.Identity.Starts, b.Identity.Runs = before.Instance, before.Starts, before.Runs
	}
	return c.move(b)
}

// HandOver lets another node lead, if this one does and there is another one that can: before it stops. It returns when that has happened, or ctx has ended.
func (c *Cluster) HandOver(ctx context.Context) error {
	for c.lead.Load().Role == raft.Leader {
		known := make(chan bool, 1)
		err := c.call(ctx, func() {
			var best raft.Member
			for _, m := range c.log.Members() {
				// Active followers are preferred, not required: each quorum check marks all of them inactive until the next heartbeat.
				if m.Votes && (m.Active && !best.Active || m.Active == best.Active && m.Matches >= best.Matches) {
					best = m
				}
			}
			if best.RaftID != 0 {
				c.log.TransferLeadership(best.RaftID)
			}
			known <- best.RaftID != 0
		})
		if err != nil || !<-known {
			return err
		}
		if err := c.awaitLeader(ctx); err != nil {
			return err
		}
	}
	return nil
}
