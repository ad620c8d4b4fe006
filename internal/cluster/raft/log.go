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

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options configures Open. Store, Machine and Logger are required.
type Options struct {
	Store   *raftstore.Store // must contain an identity and a snapshot
	Machine Machine          // must be in the state of the latest snapshot in Store
	Logger  *slog.Logger
	// Transport carries messages to the other members, and SnapshotSender sends them snapshots.
	// Both are nil for a node that never has peers.
	Transport Transport
	Courier   Courier
	// SessionID is a random number that must differ each time the log is opened.
	Start uint64
	// OnStatusChange, if not nil, is called with each new Status, on the goroutine that owns the
	// Log.
	Changed func(Status)
	// DiskStalled, if not nil, is called on each tick and reports whether this node's disk is
	// stalled. It must not block. A node with a stalled disk avoids being the leader
	// (disk_stall.go).
	Sick func() bool
	// Ticks drives the logical clock in Run. A follower starts an election after electionTicks
	// ticks without a message from the leader. A single-node cluster may use a channel that never
	// ticks.
	Ticks <-chan time.Time
	// DurableIndex is the last entry whose effect the state machine has stored outside its
	// snapshots, or 0 if there is none. The entries up to it are known to be committed.
	Decided uint64

	CheckpointEvery  int    // entries applied between snapshots; 0 means 1,024
	InflightBytesMax uint64 // limit of the unacknowledged entries per follower; 0 means 64 MiB; at least 4 MiB
	// limit of a leader's uncommitted entries, beyond which proposals wait; 0 means 256 MiB
	UncommittedBytesMax uint64
}

// Log is this node's replica of the Raft log. It persists entries and the hard state, sends and
// receives messages, and passes committed entries to the state machine. It is not safe for
// concurrent use.
type Log struct {
	node      *raft.RawNode
	id        uint64
	store     *raftstore.Store
	machine   Machine
	transport Transport
	courier   Courier
	changed   func(Status)
	sick      func() bool
	ticks     <-chan time.Time
	log       *slog.Logger

	members     *raftpb.ConfState // configuration as of the last applied entry
	applied     uint64
	appliedTerm uint64            // term of the last applied entry
	checkpoint  uint64            // index of the latest snapshot
	every       uint64            // entries between snapshots
	held        *Proposal         // waits because the leader has too many uncommitted entries
	unsaved     []proposed        // accepted by the library, but not yet in the store
	changing    uint64            // term of an unapplied configuration change that was proposed here, or 0
	sending     map[uint64]uint64 // snapshot index, by Raft ID of the receiver
	passing     passing
	taking      taking
	reading     reading
	told        Status
	formerTerm  uint64 // term in which reported.Former was the leader
	cause       cause
	sickness    sickness
	room        room
	broken      error // a fatal error that could not be returned; the next ProcessReady returns it

	inflightBytesMax    uint64
	uncommittedBytesMax uint64
}

// unsavedProposal is a proposal with the term in which the library accepted it.
type proposed struct {
	*Proposal
	term uint64
}

// Open starts the log in o.Store. It returns once all entries that are known to be committed are
// applied and, in a single-node cluster, this node is the leader. On a full disk it may return
// earlier. Errors: *LibraryError, and the errors of the store and the state machine.
func Open(o Options) (l *Log, err error) {
	defer recoverLibrary(&err)
	if err := o.Store.RaiseCommit(o.Decided); err != nil && !storage.IsDiskFull(err) {
		return nil, err
	}
	snap, err := o.Store.Snapshot()
	if err != nil {
		return nil, err
	}
	if o.Transport == nil {
		o.Transport = nowhere{}
	}
	if o.CheckpointEvery == 0 {
		o.CheckpointEvery = checkpointEveryDefault
	}
	if o.InflightBytesMax == 0 {
		o.InflightBytesMax = inflightBytesDefault
	}
	if o.UncommittedBytesMax == 0 {
		o.UncommittedBytesMax = uncommittedBytesDefault
	}
	identity, _ := o.Store.Identity()
	index := snap.GetMetadata().GetIndex()
	l = &Log{
		id: identity.RaftID, store: o.Store, machine: o.Machine, transport: o.Transport, courier: o.Courier, changed: o.Changed, sick: o.Sick, ticks: o.Ticks, log: o.Logger,
		members: snap.GetMetadata().GetConfState(), applied: index, appliedTerm: snap.GetMetadata().GetTerm(), checkpoint: index, every: uint64(o.CheckpointEvery),
		sending: map[uint64]uint64{}, passing: passing{start: o.Start}, inflightBytesMax: o.InflightBytesMax, uncommittedBytesMax: o.UncommittedBytesMax,
	}
	if err := l.start(max(index, o.Decided)); err != nil {
		return nil, err
	}
	if err := l.replay(); err != nil {
		return nil, err
	}
	if l.room.pause > 0 { // the disk is too full to apply all committed entries
		if err := l.applyWhatFits(o.Decided); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// replay applies the entries that are known to be committed. A sole voter does not store its commit
// index, so it then elects itself, which commits the rest of its log. Whether this node is the sole
// voter is known only after the first step: the log may change the snapshot's configuration.
func (l *Log) replay() error {
	if err := l.Settle(); err != nil || !l.isAlone() {
		return err
	}
	if err := l.node.Campaign(); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return l.Settle()
}

// startNode creates the RawNode from the contents of the store. The entries up to committed are
// known to be committed.
func (l *Log) start(committed uint64) (err error) {
	l.node, err = raft.NewRawNode(&raft.Config{
		ID: l.id, ElectionTick: electionTicks, HeartbeatTick: electionTicks / 3, Storage: stored{l.store, l.members, committed}, Applied: l.applied,
		MaxSizePerMsg: messageBytesMax, MaxInflightMsgs: ProposalsWaiting, MaxInflightBytes: l.inflightBytesMax, MaxUncommittedEntriesSize: l.uncommittedBytesMax,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true, StepDownOnRemoval: true, Logger: libraryLogger{l.log},
	})
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	return nil
}

// isAlone reports whether this node is the only voter.
func (l *Log) isAlone() bool {
	voters := l.members.GetVoters()
	return len(voters) == 1 && voters[0] == l.id && len(l.members.GetVotersOutgoing()) == 0
}

// Tick advances the logical clock by one tick.
func (l *Log) Tick() {
	defer recoverLibrary(&l.broken)
	l.room.pause = max(0, l.room.pause-1)
	l.node.Tick()
	l.ageCause()
	l.tickSickness()
	l.repeatPassed()
	l.ageRead()
}

// Receive processes a message from another member. It drops invalid messages.
func (l *Log) Receive(message []byte) {
	defer recoverLibrary(&l.broken)
	if err := l.receive(message); err != nil {
		l.log.Debug("dropped a Raft message", "err", err)
	}
}

func (l *Log) receive(message []byte) error {
	if len(message) == 0 {
		return nil // a keepalive
	}
	if message[0] == leaderLeaves {
		return l.receiveAnnouncement(message)
	}
	if message[0] != raftMessage {
		return l.receivePassed(message)
	}
	m := &raftpb.Message{}
	if err := proto.Unmarshal(message[1:], m); err != nil {
		return err
	}
	if m.GetTo() != l.id {
		return errors.New("it is for the node that this one was in another cluster")
	}
	if m.GetType() == raftpb.MsgSnap {
		return errors.New("it is a snapshot, which lacks the rows of values")
	}
	if m.GetType() == raftpb.MsgHeartbeatResp {
		l.sickness.heard = m.GetFrom()
	}
	if l.declines(m) {
		return errors.New("it asks this node to lead, whose disk hangs")
	}
	l.noteTransfer(m)
	return l.node.Step(m)
}

// Propose appends p to the log, or forwards it to the leader. If the leader has too many
// uncommitted entries, p is held back and IsFull reports true. The only voter of a cluster rejects
// p while its disk is full.
func (l *Log) Propose(p *Proposal) {
	defer recoverLibrary(&l.broken)
	if p.Wanted == nil || p.Wanted() {
		l.propose(p)
	}
}

func (l *Log) propose(p *Proposal) {
	if why := l.refusal(); why != nil {
		p.Taken(0, why)
		return
	}
	status := l.node.BasicStatus()
	switch err := l.node.Propose(p.Data); {
	case err == nil:
		l.unsaved = append(l.unsaved, proposed{p, status.GetTerm()})
	case status.RaftState == raft.StateLeader:
		l.held = p
	case !l.pass(p, status):
		p.Taken(0, &NoLeaderError{})
	}
}

// Fail makes Run return err. It is for a node that must no longer take part in the cluster.
func (l *Log) Fail(why error) { l.broken = why }

// IsFull reports whether a proposal is held back. If so, Propose must not be called until
// ProcessReady has been able to append that proposal.
func (l *Log) IsFull() bool { return l.held != nil }

// ProcessReady does all the work that results from earlier calls: it saves, sends and applies until
// the library has nothing more to do. Work that fails on a full disk is postponed (disk_full.go).
// Errors: *LibraryError, and other errors of the store and the state machine.
func (l *Log) Settle() (err error) {
	defer recoverLibrary(&err)
	for {
		if l.broken != nil {
			return l.broken
		}
		if l.told.Role == Leader && !l.Leads() {
			l.tell() // report before saving the new term, because the disk may stall
		}
		if err := l.handleAll(); err != nil {
			return err
		}
		l.tell()
		if l.held == nil {
			return nil
		}
		p := l.held
		l.held = nil
		if l.propose(p); l.held != nil {
			return nil
		}
	}
}

// handleAllReady handles each Ready until the library has no more, or the disk is full.
func (l *Log) handleAll() error {
	l.startRead()
	for l.room.pause == 0 && l.node.HasReady() {
		ready := l.node.Ready()
		err := l.handle(&ready)
		if full, ok := errors.AsType[*storage.DiskFullError](err); ok {
			err = l.fallBack(full)
		}
		if err != nil {
			return err
		}
		l.startRead()
	}
	return nil
}

// Run drives the log with ticks, messages and proposals. It also runs each function from calls,
// which may use the Log. It returns nil when ctx ends, and an error if the log cannot continue.
//
// A function from calls that cancels ctx may have replaced the contents of the store, so Run does
// no more work after it.
func (l *Log) Run(ctx context.Context, proposals <-chan *Proposal, calls <-chan func()) error {
	defer l.refuseHeld()
	for ctx.Err() == nil {
		if err := l.Settle(); err != nil {
			return err
		}
		idle, err := l.tidy()
		if err != nil {
			return err
		}
		wanted := proposals
		if l.IsFull() {
			wanted = nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-l.ticks:
			l.Tick()
		case m := <-l.transport.Received():
			l.receiveQueued(m)
			l.proposeQueued(proposals)
		case p := <-wanted:
			l.Propose(p)
			l.proposeQueued(proposals)
		case call := <-calls:
			call()
		case <-idle:
		}
	}
	return nil
}

// failBlocked fails the proposal that is held back, if any, when Run returns.
func (l *Log) refuseHeld() {
	if p := l.held; p != nil {
		l.held = nil
		p.Taken(0, &NoLeaderError{})
	}
}

// receiveQueued processes a message and the ones queued after it, so that they share one durable
// write.
func (l *Log) receiveQueued(first []byte) {
	l.Receive(first)
	for n, bytes := 1, len(first); n < ProposalsWaiting && bytes < messageBytesMax && l.broken == nil; n++ {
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
	for range ProposalsWaiting {
		if l.IsFull() {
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
func (l *Log) tidy() (<-chan struct{}, error) {
	more, err := l.machine.Tidy()
	if _, full := errors.AsType[*storage.DiskFullError](err); full || err == nil && !more {
		return nil, nil
	}
	again := make(chan struct{})
	close(again)
	return again, err
}

// recoverLibrary converts the library's panics into errors. The library panics through its logger,
// and with errors from the store, which it cannot return. Both mean that this log is no longer
// consistent. Any other panic is raised again.
func recoverLibrary(err *error) {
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
