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

// Options says what to start. Store, Machine and Logger are required.
type Options struct {
	Store   *raftstore.Store // has an identity and a snapshot
	Machine Machine          // is as the newest snapshot in Store left it
	Logger  *slog.Logger
	// Transport leads to the other members, and Courier brings them snapshots; nil where there are none.
	Transport Transport
	Courier   Courier
	// Start is a random number, another one each time that this log is opened.
	Start uint64
	// Changed hears, if it is not nil, of each new Status. The goroutine that the Log belongs to calls it.
	Changed func(Status)
	// Sick, if it is not nil, is asked at each tick whether the disk of this node hangs, and must not wait. Such a node avoids leading (sick.go).
	Sick func() bool
	// Ticks are the clock of Run: electionTicks of them without a word from the leader start an election. A channel that never
	// ticks is fine for a cluster of one.
	Ticks <-chan time.Time
	// Decided is the last entry whose effect the Machine has kept outside its snapshots; 0 when there is none.
	Decided uint64

	CheckpointEvery     int    // entries applied between snapshots; 0 means 1,024
	InflightBytesMax    uint64 // entries under way to one member that has not answered; 0 means 64 MiB, less than 4 MiB is not possible
	UncommittedBytesMax uint64 // entries that a leader collects without a majority; proposals wait then. 0 means 256 MiB
}

// Log is this node's part in the log of the cluster: it saves what must be durable, sends and takes messages, and hands over
// what was decided. For one goroutine.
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

	members     *raftpb.ConfState // as of the last applied entry
	applied     uint64
	appliedTerm uint64            // of that entry
	checkpoint  uint64            // index of the newest snapshot
	every       uint64            // entries between snapshots
	held        *Proposal         // waits for room among the entries that no majority has confirmed
	unsaved     []proposed        // that the library has taken, and the store has not
	changing    uint64            // term of a change of members that was proposed here and is not applied yet
	sending     map[uint64]uint64 // snapshots under way: the Raft id of who gets it, and its index
	passing     passing
	taking      taking
	reading     reading
	told        Status
	formerTerm  uint64 // of told.Former
	cause       cause
	sickness    sickness
	room        room  // on the disk
	broken      error // what the library could not return; the next Settle does

	inflightBytesMax    uint64
	uncommittedBytesMax uint64
}

// proposed is a proposal that the library took in a term.
type proposed struct {
	*Proposal
	term uint64
}

// Open starts the log in o.Store. It returns when all that is known to be decided is applied and, in a cluster of one, this node
// leads it, unless the disk is full. Errors: *LibraryError, the store's and the Machine's.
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
	if l.room.pause > 0 { // there is no room to apply all that was decided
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

// start gives the library the log as it is in the store, of which all up to committed is known to be decided.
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

// isAlone reports whether this node decides by itself.
func (l *Log) isAlone() bool {
	voters := l.members.GetVoters()
	return len(voters) == 1 && voters[0] == l.id && len(l.members.GetVotersOutgoing()) == 0
}

// Tick moves the clock on by one tick.
func (l *Log) Tick() {
	defer recoverLibrary(&l.broken)
	l.room.pause = max(0, l.room.pause-1)
	l.node.Tick()
	l.ageCause()
	l.tickSickness()
	l.repeatPassed()
	l.ageRead()
}

// Receive takes a message of another member. One that makes no sense is dropped.
func (l *Log) Receive(message []byte) {
	defer recoverLibrary(&l.broken)
	if err := l.receive(message); err != nil {
		l.log.Debug("dropped a message of the cluster", "err", err)
	}
}

func (l *Log) receive(message []byte) error {
	if len(message) == 0 {
		return nil // a sign of life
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

// Propose puts p into the log, or passes it on to the leader. While there is too much that no majority has confirmed, p waits, and
// IsFull is true. While the disk is full, a node alone refuses p.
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

// Fail ends Run with why: this node must not take part any more.
func (l *Log) Fail(why error) { l.broken = why }

// IsFull reports whether Propose must not be called: the last proposal waits, until Settle has made room.
func (l *Log) IsFull() bool { return l.held != nil }

// Settle does all that follows from what has happened. What the disk has no room for is put off (room.go). Errors: *LibraryError, and other
// ones of the store and the Machine.
func (l *Log) Settle() (err error) {
	defer recoverLibrary(&err)
	for {
		if l.broken != nil {
			return l.broken
		}
		if l.told.Role == Leader && !l.Leads() {
			l.tell() // before the new term is saved: the disk may hang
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

// handleAll does what the library asks for until it asks for nothing, or the disk has no room for it.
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

// Run does all of that as ticks, messages and proposals come, and calls each function of calls, which may use the Log. It ends with ctx (nil), or when the log
// cannot go on. A function that ends ctx may have replaced the store: nothing is done after it.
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

// refuseHeld answers who waits for room when nobody makes any.
func (l *Log) refuseHeld() {
	if p := l.held; p != nil {
		l.held = nil
		p.Taken(0, &NoLeaderError{})
	}
}

// receiveQueued takes a message and those behind it, so that they share one durable write.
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

// proposeQueued takes what else is there, so that all of it shares one durable write.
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

// tidy lets the Machine tidy up. The channel it returns is closed while there is more to do, so that the loop comes back as
// soon as nobody waits; a full disk puts it off until something else has happened.
func (l *Log) tidy() (<-chan struct{}, error) {
	more, err := l.machine.Tidy()
	if _, full := errors.AsType[*storage.DiskFullError](err); full || err == nil && !more {
		return nil, nil
	}
	again := make(chan struct{})
	close(again)
	return again, err
}

// recoverLibrary makes an error of what the library panics with: what it says through its logger, and errors of the store, which
// it cannot return. Both mean that this log is not what it was. Any other panic goes on.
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
