package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options configures Open. Store, Machine and Logger are required.
type Options struct {
	Store   *raftstore.Store // must contain an identity and a snapshot
	Machine StateMachine     // must be in the state of the latest snapshot in Store
	Logger  *slog.Logger
	// Transport carries messages to the other members, and SnapshotSender sends them snapshots.
	// Both are nil for a node that never has peers.
	Transport      Transport
	SnapshotSender SnapshotSender
	// SessionID is a random number that must differ each time the log is opened. It distinguishes
	// forwarded proposals and ReadIndex requests across restarts.
	SessionID uint64
	// OnStatusChange, if not nil, is called with each new Status, on the goroutine that owns the
	// Log.
	OnStatusChange func(Status)
	// OnVote, if not nil, is called on the same goroutine with each candidacy and vote of this node.
	OnVote func(Vote)
	// OnDiskFull, if not nil, is called on the same goroutine when a full disk fails an attempt to
	// store the log.
	OnDiskFull func(error)
	// DiskStalled, if not nil, is called on each tick and reports whether this node's disk is
	// stalled. It must not block. A node with a stalled disk avoids being the leader
	// (disk_stall.go).
	DiskStalled func() bool
	// Abstains keeps the node out of elections until Log.EndAbstention (abstain.go).
	Abstains bool

	// Ticks drives the logical clock in Run. A follower starts an election after between one and
	// two times electionTicks ticks without a message from the leader. A single-node cluster may
	// use a channel that never ticks.
	Ticks <-chan time.Time
	// DurableIndex is the last entry whose effect the state machine has stored outside its
	// snapshots, or 0 if there is none. The entries up to it are known to be committed.
	DurableIndex uint64

	CheckpointEvery  int    // entries applied between snapshots; 0 means 1,024
	InflightBytesMax uint64 // limit of the unacknowledged entries per follower; 0 means up to 64 MiB; at least 4 MiB
	// UncommittedBytesMax limits a leader's uncommitted entries; further proposals wait. 0 means
	// up to 256 MiB.
	UncommittedBytesMax uint64
	// Memory records the entries that are being saved or applied, so that other work waits for them. The
	// log itself never waits. It may be nil.
	Memory *memory.Account
}

// Log is this node's replica of the Raft log. It persists entries and the hard state, sends and
// receives messages, and passes committed entries to the state machine. It is not safe for
// concurrent use.
type Log struct {
	node           *raft.RawNode
	id             uint64
	store          *raftstore.Store
	machine        StateMachine
	transport      Transport
	snapshotSender SnapshotSender
	onStatusChange func(Status)
	onVote         func(Vote)
	lastVote       Vote // the last argument of onVote
	diskStalled    func() bool
	ticks          <-chan time.Time
	logger         *slog.Logger

	confState           *raftpb.ConfState // configuration as of the last applied entry
	applied             uint64
	appliedTerm         uint64 // term of the last applied entry
	checkpointIndex     uint64 // index of the latest snapshot
	uncheckpointedBytes int    // size of the entries applied since then
	checkpointEvery     uint64 // entries between snapshots
	// a proposal that the leader holds back, because it has too many uncommitted entries or is
	// transferring leadership
	blockedProposal   *Proposal
	unsavedProposals  []unsavedProposal // accepted by the library, but not yet in the store
	confChangeTerm    uint64            // term of an unapplied configuration change that was proposed here, or 0
	snapshotsInFlight map[uint64]uint64 // snapshot index, by Raft ID of the receiver
	forwarder         proposalForwarder
	forwardReceiver   forwardReceiver
	reads             readIndexTracker
	lastStatus        Status
	formerTerm        uint64 // term in which lastStatus.Former was the leader
	expectedReason    expectedReason
	diskStall         diskStallState
	diskFull          diskFullState
	abstention        abstention
	onDiskFull        func(error)
	err               error // a fatal error that could not be returned; the next ProcessReady returns it

	inflightBytesMax    uint64
	uncommittedBytesMax uint64
	memory              memory.Reservation
}

// unsavedProposal is a proposal with the term in which the library accepted it.
type unsavedProposal struct {
	*Proposal
	term uint64
}

// Open starts the log in o.Store. It returns once all entries that are known to be committed are
// applied and, in a single-node cluster, this node is the leader. On a full disk it may return
// earlier. Errors: *LibraryError, and the errors of the store and the state machine.
func Open(o Options) (l *Log, err error) {
	defer recoverLibraryPanic(&err)
	if err := o.Store.RaiseCommit(o.DurableIndex); err != nil && !storage.IsDiskFull(err) {
		return nil, err
	}
	snap, err := o.Store.Snapshot()
	if err != nil {
		return nil, err
	}
	if o.Transport == nil {
		o.Transport = noopTransport{}
	}
	if o.CheckpointEvery == 0 {
		o.CheckpointEvery = checkpointEveryDefault
	}
	if o.InflightBytesMax == 0 {
		o.InflightBytesMax = uint64(min(max(o.Memory.BytesMax()/inflightShare, messageBytesMax), inflightBytesDefault))
	}
	if o.UncommittedBytesMax == 0 {
		o.UncommittedBytesMax = uint64(min(max(o.Memory.BytesMax()/uncommittedShare, messageBytesMax), uncommittedBytesDefault))
	}
	identity, _ := o.Store.Identity()
	index := snap.GetMetadata().GetIndex()
	l = &Log{
		id: identity.RaftID, store: o.Store, machine: o.Machine, transport: o.Transport,
		snapshotSender: o.SnapshotSender, onStatusChange: o.OnStatusChange, diskStalled: o.DiskStalled,
		onVote: o.OnVote, onDiskFull: o.OnDiskFull, ticks: o.Ticks, logger: o.Logger,
		confState: snap.GetMetadata().GetConfState(), applied: index, appliedTerm: snap.GetMetadata().GetTerm(),
		checkpointIndex: index, checkpointEvery: uint64(o.CheckpointEvery),
		snapshotsInFlight: map[uint64]uint64{}, forwarder: proposalForwarder{session: o.SessionID},
		inflightBytesMax: o.InflightBytesMax, uncommittedBytesMax: o.UncommittedBytesMax,
		memory: o.Memory.NewReservation(), abstention: abstention{isActive: o.Abstains},
	}
	if err := l.startNode(max(index, o.DurableIndex)); err != nil {
		return nil, err
	}
	if err := l.replay(); err != nil {
		return nil, err
	}
	if l.diskFull.retryTicks > 0 { // the disk is too full to apply all committed entries
		if err := l.applyUntilDiskFull(o.DurableIndex); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// replay applies the entries that are known to be committed. A sole voter does not store its commit
// index, so it then elects itself, which commits the rest of its log. Whether this node is the sole
// voter is known only after the first ProcessReady, because the entries that it applies may change
// the configuration of the snapshot.
func (l *Log) replay() error {
	if err := l.ProcessReady(); err != nil || !l.isSoleVoter() {
		return err
	}
	if err := l.node.Campaign(); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return l.ProcessReady()
}

// startNode creates the RawNode from the contents of the store. The entries up to committed are
// known to be committed.
func (l *Log) startNode(committed uint64) (err error) {
	l.node, err = raft.NewRawNode(&raft.Config{
		ID: l.id, ElectionTick: electionTicks, HeartbeatTick: electionTicks / 3,
		Storage: storageOverlay{l.store, l.confState, committed}, Applied: l.applied,
		MaxSizePerMsg: messageBytesMax, MaxInflightMsgs: ProposalBatchMax, MaxInflightBytes: l.inflightBytesMax,
		MaxUncommittedEntriesSize: l.uncommittedBytesMax,
		CheckQuorum:               true, PreVote: true, DisableProposalForwarding: true, StepDownOnRemoval: true,
		Logger: libraryLogger{l.logger},
	})
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	return nil
}

// isSoleVoter reports whether this node is the only voter.
func (l *Log) isSoleVoter() bool {
	voters := l.confState.GetVoters()
	return len(voters) == 1 && voters[0] == l.id && len(l.confState.GetVotersOutgoing()) == 0
}

// Tick advances the logical clock by one tick.
func (l *Log) Tick() {
	defer recoverLibraryPanic(&l.err)
	l.diskFull.retryTicks = max(0, l.diskFull.retryTicks-1)
	l.node.Tick()
	l.expireReason()
	l.tickDiskStall()
	l.abstention.tick(l.node.BasicStatus().Lead != raft.None)
	l.resendForwarded()
	l.retryRead()
}

// Receive processes a message from another member. It drops invalid messages.
func (l *Log) Receive(message []byte) {
	defer recoverLibraryPanic(&l.err)
	if err := l.receive(message); err != nil {
		l.logger.Debug("dropped a Raft message", "err", err)
	}
}

// receive dispatches a message by its kind (wire.go). The error explains why the message was
// dropped: for example, it is addressed to a Raft ID that this node had in an earlier cluster, or
// it is a snapshot, which must arrive through InstallSnapshot.
func (l *Log) receive(message []byte) error {
	if len(message) == 0 {
		return nil // an empty message is a keepalive
	}
	if message[0] == stepDownNotice {
		return l.receiveAnnouncement(message)
	}
	if message[0] != raftMessage {
		return l.receiveForwarded(message)
	}
	m := &raftpb.Message{}
	if err := proto.Unmarshal(message[1:], m); err != nil {
		return err
	}
	if m.GetTo() != l.id {
		return errors.New("it is addressed to this node's identity in a former cluster")
	}
	if m.GetType() == raftpb.MsgSnap {
		return errors.New("it is a snapshot without the stored values")
	}
	if m.GetType() == raftpb.MsgHeartbeatResp {
		l.diskStall.lastResponder = m.GetFrom()
	}
	if l.declinesLeadership(m) {
		return errors.New("it transfers leadership to this node, whose disk is stalled")
	}
	if l.abstention.ignores(m) {
		return errors.New("it requests the vote of this node, which abstains")
	}
	l.detectTransfer(m)
	return l.node.Step(m)
}

// Propose appends p to the log, or forwards it to the leader. If this node is the leader, but has
// too many uncommitted entries or is transferring leadership, p is held back and HasBlockedProposal
// reports true. The only voter of a cluster rejects p while its disk is full.
func (l *Log) Propose(p *Proposal) {
	defer recoverLibraryPanic(&l.err)
	if p.Claim == nil || p.Claim() {
		l.propose(p)
	}
}

// propose is Propose without the call of p.Claim, which has already succeeded or is nil. The
// library's own forwarding is disabled, so the library refuses every proposal unless this node is
// the leader.
func (l *Log) propose(p *Proposal) {
	if cause := l.checkDiskFull(); cause != nil {
		p.OnAccepted(0, cause)
		return
	}
	status := l.node.BasicStatus()
	switch err := l.node.Propose(p.Data); {
	case err == nil:
		l.unsavedProposals = append(l.unsavedProposals, unsavedProposal{p, status.GetTerm()})
	case status.RaftState == raft.StateLeader:
		l.blockedProposal = p
	case !l.forward(p, status):
		p.OnAccepted(0, &NoLeaderError{})
	}
}

// Fail makes Run return err. It is for a node that must no longer take part in the cluster.
func (l *Log) Fail(err error) { l.err = err }

// HasBlockedProposal reports whether a proposal is held back. If so, Propose must not be called
// until ProcessReady has been able to append that proposal.
func (l *Log) HasBlockedProposal() bool { return l.blockedProposal != nil }

// ProcessReady does all the work that results from earlier calls: it saves, sends and applies until
// the library has nothing more to do. Work that fails on a full disk is postponed (disk_full.go).
// Errors: *LibraryError, and other errors of the store and the state machine.
func (l *Log) ProcessReady() (err error) {
	defer recoverLibraryPanic(&err)
	for {
		if l.err != nil {
			return l.err
		}
		if l.lastStatus.Role == Leader && !l.IsLeader() {
			l.reportStatus() // report the loss of leadership before saving the new term, because the disk may stall
		}
		if err := l.handleAllReady(); err != nil {
			return err
		}
		l.reportStatus()
		if l.blockedProposal == nil {
			return nil
		}
		p := l.blockedProposal
		l.blockedProposal = nil
		if l.propose(p); l.blockedProposal != nil {
			return nil
		}
	}
}

// handleAllReady handles each Ready until the library has no more, or the disk is full.
func (l *Log) handleAllReady() error {
	l.startRead()
	for l.diskFull.retryTicks == 0 && l.node.HasReady() {
		ready := l.node.Ready()
		err := l.handleReady(&ready)
		if full, ok := errors.AsType[*storage.DiskFullError](err); ok {
			err = l.restartFromDisk(full)
		}
		if err != nil {
			return err
		}
		l.startRead()
	}
	return nil
}

// Run drives the log with ticks, messages and proposals. It also runs each function that it
// receives on the calls channel; these functions may use the Log. It returns nil when ctx ends, and
// an error if the log cannot continue.
//
// If such a function cancels ctx, it may have replaced the contents of the store, so Run does no
// more work after that function returns.
func (l *Log) Run(ctx context.Context, proposals <-chan *Proposal, calls <-chan func()) error {
	defer l.failBlocked()
	for ctx.Err() == nil {
		if err := l.ProcessReady(); err != nil {
			return err
		}
		moreCleanup, err := l.cleanup()
		if err != nil {
			return err
		}
		incoming := proposals
		if l.HasBlockedProposal() {
			incoming = nil
		}
		ticks := l.ticks
		if l.isQuiescent() {
			ticks = nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
			l.Tick()
		case m := <-l.transport.Received():
			l.receiveQueued(m)
			l.proposeQueued(proposals)
		case p := <-incoming:
			l.Propose(p)
			l.proposeQueued(proposals)
		case call := <-calls:
			call()
		case <-moreCleanup:
		}
	}
	return nil
}

// isQuiescent reports whether ticks would have no effect, because this node leads a cluster without
// other members, and has nothing to retry. Skipping them lets an idle server sleep.
func (l *Log) isQuiescent() bool {
	return l.isSoleVoter() && len(l.confState.GetLearners()) == 0 && l.IsLeader() &&
		l.diskFull.retryTicks == 0 && l.expectedReason.ticks == 0 && l.reads.inFlight == nil && len(l.forwarder.unacked) == 0
}

// failBlocked fails the proposal that is held back, if any, when Run returns.
func (l *Log) failBlocked() {
	if p := l.blockedProposal; p != nil {
		l.blockedProposal = nil
		p.OnAccepted(0, &NoLeaderError{})
	}
}

// receiveQueued processes a message and the ones queued after it, so that they share one durable
// write.
func (l *Log) receiveQueued(first []byte) {
	l.Receive(first)
	for n, bytes := 1, len(first); n < ProposalBatchMax && bytes < messageBytesMax && l.err == nil; n++ {
		select {
		case m := <-l.transport.Received():
			bytes += len(m)
			l.Receive(m)
		default:
			return
		}
	}
}

// proposeQueued processes the queued proposals, so that they share one durable write.
func (l *Log) proposeQueued(proposals <-chan *Proposal) {
	for range ProposalBatchMax {
		if l.HasBlockedProposal() {
			return
		}
		select {
		case p := <-proposals:
			l.Propose(p)
		default:
			return
		}
	}
}

// cleanup runs one step of the state machine's background work. If work remains, it returns a
// closed channel, so that Run continues without blocking. Otherwise it returns nil. A full disk
// postpones the work until the next event.
func (l *Log) cleanup() (<-chan struct{}, error) {
	more, err := l.machine.Cleanup()
	if _, full := errors.AsType[*storage.DiskFullError](err); full || err == nil && !more {
		return nil, nil
	}
	ready := make(chan struct{})
	close(ready)
	return ready, err
}

// recoverLibraryPanic converts the library's panics into errors. The library panics through its
// logger, and with errors from the store, which it cannot return. Both mean that this log is no
// longer consistent. Any other panic is raised again.
func recoverLibraryPanic(err *error) {
	switch reason := recover().(type) {
	case nil:
	case *LibraryError:
		*err = reason
	case runtime.Error:
		panic(reason)
	case error:
		*err = fmt.Errorf("raft: %w", reason)
	default:
		panic(reason)
	}
}
