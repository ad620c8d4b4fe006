package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Options says what to open. FS, Dir, Now, Rand, Logger and Ticks are required.
type Options struct {
	FS     vfs.FS
	Dir    string // of the environment that holds the log; created when missing
	Now    func() time.Time
	Rand   *rand.Rand // owned by the cluster from here on
	Logger *slog.Logger
	// Ticks are the clock of elections: 10 of them without a word from the leader start one. A channel that
	// never ticks is fine for a cluster of one.
	Ticks <-chan time.Time
	// Network leads to other nodes; nil for a node that never meets any.
	Network transport.Network
	// Guard checks the credentials of other nodes; nil: there are none.
	Guard transport.Guard
	// Settings are those that should be equal on all nodes, and EqualAtJoin names those that must be for a node to join.
	Settings    map[string]string
	EqualAtJoin []string
	// Build is the version of the product, for other nodes. VersionMax is the highest cluster version that this node agrees to; 0: any.
	Build      string
	VersionMax int
	// Services are what other nodes can open a connection for with Dial, besides those of the cluster itself.
	Services map[string]transport.Service
	// PulseSilence is the time without a word after which another node is connected to anew; 0 means 15 s. Some election timeouts are good.
	PulseSilence time.Duration
	// DiskHangs, if there is one, says without waiting whether the disk of this node hangs. Such a node lets another one lead.
	DiskHangs func() bool
	// StalledAfter is how long the raft loop of a leader may stand still until the node stops calling itself the leader; 0 means forever. It must be many Ticks.
	StalledAfter time.Duration

	// Decided, if there is one, gets each decision once it is applied here; after a restart those come again that no snapshot has. It must not wait.
	Decided func(Decision)

	NodeTag string // of a node that has no log yet; default A. Later the log knows it.
	NodeURL string // likewise; may be empty until SetNodeURL

	Encryption values.Encryption // of what is kept of encrypted databases

	CommandBytesMax int // bound of one command; 0 means 128 MiB
	SnapshotEvery   int // entries applied between snapshots; 0 means 1,024

	SlowIOAfter          time.Duration // a write or sync that takes longer is reported as slow; 0 means storage's default
	IgnoreInvalidJournal bool          // open in spite of a damaged journal, losing what comes after the damage
}

func (o *Options) setDefaults() {
	if o.NodeTag == "" {
		o.NodeTag = "A"
	}
	if o.CommandBytesMax == 0 {
		o.CommandBytesMax = commandBytesDefault
	}
}

// Cluster is this node's part in the cluster: its log, and the State that the log has led to. Its methods may be called
// by any number of goroutines.
type Cluster struct {
	holds transactionHolds

	options         Options
	env             *storage.Env
	store           *raftstore.Store // the raft loop's
	values          *values.Rows     // likewise
	rows            *values.Reader
	identity        atomic.Pointer[raftstore.Identity]
	address         atomic.Pointer[string] // where other nodes connect to this one
	encryption      values.Encryption
	commandBytesMax int
	now             func() time.Time
	published       atomic.Pointer[published]
	lead            atomic.Pointer[leadership]
	elections       elections
	machine         *machine            // the raft loop's
	log             *raft.Log           // likewise
	endLife         context.CancelFunc  // likewise: ends the loop for the log at hand
	proposals       chan *raft.Proposal // to the raft loop; when it is full, Propose waits with its ctx
	calls           chan func()         // likewise
	received        chan []byte         // messages of other nodes; when it is full, they wait
	endpoint        *transport.Endpoint // nil for a node that never meets others
	gossip          gossip
	heard           heard
	runs            runs
	refusals        refusalTracker
	staging         int64 // the raft loop's: number of the snapshot that is coming in

	randMu sync.Mutex
	rand   *rand.Rand

	stop context.CancelFunc
	work sync.WaitGroup // goroutines besides the raft loop
	done chan struct{}  // closed when the raft loop has ended
	// failed is why the loop ended, when nobody asked it to. Written before done is closed.
	failed error
	close  func() error // once
}

// published is a State with the bell for the one after it.
type published struct {
	state *state.State
	term  uint64        // of the log entry that led to it
	life  int           // of the node: it begins another one when it joins a cluster, whose indexes mean something else
	next  chan struct{} // closed when there is a newer State
}

// Result is what became of a command.
type Result struct {
	// Index is the log entry that did it: the first one's, when the request was repeated.
	Index uint64
	// Outcomes has one element for each database that a command about databases named, in its order.
	Outcomes []state.Outcome
	// Outcome is that of a values.Command.
	values.Outcome
	// Err is why nothing was done; nil when it was.
	Err error
}

// pending is a proposal on its way, and where its proposer waits.
type pending struct {
	ticket uint64
	term   uint64 // in which the log has taken it
	data   []byte
	begun  atomic.Bool    // the log takes it, or the proposer has withdrawn it: whoever is first
	answer chan Result    // capacity 1: the loop never waits for a proposer that has left
	sealed *values.Sealer // for the proposer alone; nil unless the command was sealed with it
}

// Open opens the log in o.Dir, or begins a new cluster of one. It returns when all that was decided before is applied
// and, in a cluster of one, this node leads it. Errors: storage's, *raftstore.CorruptError, *DecodeError,
// *NewerVersionError, *InvalidCommandError for a bad tag.
func Open(o Options) (*Cluster, error) {
	o.setDefaults()
	env, forgot, err := openEnv(o)
	if err != nil {
		return nil, fmt.Errorf("open cluster log: %w", err)
	}
	c := &Cluster{
		options: o, env: env, encryption: o.Encryption, commandBytesMax: o.CommandBytesMax, now: o.Now, rand: o.Rand,
		proposals: make(chan *raft.Proposal, raft.ProposalsWaiting), calls: make(chan func(), callsWaiting), received: make(chan []byte, messagesWaiting),
		done: make(chan struct{}),
	}
	c.address.Store(new(string))
	c.lead.Store(&leadership{next: make(chan struct{})})
	ctx, stop := context.WithCancel(context.Background())
	c.stop = stop
	c.close = sync.OnceValue(c.shutDown)
	if err := c.openLog(ctx, forgot); err != nil {
		stop()
		c.closeEndpoint()
		return nil, closeAfter(env, fmt.Errorf("open cluster log: %w", err))
	}
	stored := c.refusals.current.Load()
	go func() {
		defer close(c.done)
		c.failed = c.run(ctx)
		if c.failed != nil {
			o.Logger.Error("cluster log failed", "err", c.failed)
		}
	}()
	if c.endpoint != nil {
		c.work.Go(func() { c.keepMembers(ctx) })
		c.work.Go(func() { c.saveRefusals(ctx, stored) })
	}
	return c, nil
}

// openEnv opens the environment of the log. forgot says that it was damaged, and that what came after the damage was given up.
func openEnv(o Options) (env *storage.Env, forgot bool, err error) {
	of := storage.Options{FS: o.FS, Dir: o.Dir, Logger: o.Logger, Now: o.Now, Rand: o.Rand, SlowIOAfter: o.SlowIOAfter, KeptBytesMax: keptBytesMax}
	env, err = storage.Open(of)
	if o.IgnoreInvalidJournal && storage.IsInvalidJournal(err) {
		of.IgnoreInvalidJournal, forgot = true, true
		env, err = storage.Open(of)
	}
	return env, forgot, err
}

// closeAfter closes env and returns err; that env could not be closed either adds nothing to it.
func closeAfter(env *storage.Env, err error) error {
	_ = env.Close()
	return err
}

// Close stops the raft loop and closes the log. Proposals that wait are answered with *ClosedError. Calling it again
// returns the same.
func (c *Cluster) Close() error { return c.close() }

func (c *Cluster) shutDown() error {
	c.stop()
	c.closeEndpoint()
	<-c.done // it starts what work waits for
	c.work.Wait()
	c.elections.stopWatch()
	return c.env.Close()
}

// Tag returns the tag of this node.
func (c *Cluster) Tag() string { return c.identity.Load().Tag }

// NodeID returns a GUID that no other node has, whatever its tag.
func (c *Cluster) NodeID() string { return c.identity.Load().Instance }

// RaftID returns the number of this node's membership. It gets another one whenever it joins a cluster.
func (c *Cluster) RaftID() uint64 { return c.identity.Load().RaftID }

// State returns the newest State.
func (c *Cluster) State() *state.State { return c.published.Load().state }

// Term returns the term of the leader who decided the newest State.
func (c *Cluster) Term() uint64 { return c.published.Load().term }

// Changed returns the newest State and a channel that is closed when there is a newer one.
func (c *Cluster) Changed() (*state.State, <-chan struct{}) {
	p := c.published.Load()
	return p.state, p.next
}

// Ended is closed when no decision is possible any more: after Close, or when the log has failed.
func (c *Cluster) Ended() <-chan struct{} { return c.done }

// Failed returns why no decision is possible any more, or nil.
func (c *Cluster) Failed() error {
	select {
	case <-c.done:
		return c.failed
	default:
		return nil
	}
}

// Stats are figures of one moment.
type Stats struct {
	Index     uint64 // of the newest State
	Databases int    // also those being deleted
	Storage   storage.Stats
}

// Stats reads the figures.
func (c *Cluster) Stats() Stats {
	s := c.State()
	return Stats{Index: s.Index, Databases: s.DatabaseCount(), Storage: c.env.Stats()}
}

// publish makes s the newest State and rings. Only the raft loop calls it.
func (c *Cluster) publish(s *state.State, term uint64) {
	before := c.published.Load()
	c.published.Store(&published{state: s, term: term, life: before.life, next: make(chan struct{})})
	close(before.next)
}

// WaitIndex returns when this node has applied the log up to index. Errors: that of ctx, *ClosedError, *FailedError, *MovedError.
func (c *Cluster) WaitIndex(ctx context.Context, index uint64) error {
	return c.waitIndexIn(ctx, c.published.Load().life, index)
}

// waitIndexIn is WaitIndex for an index that was told in a life of this node.
func (c *Cluster) waitIndexIn(ctx context.Context, life int, index uint64) error {
	for {
		now := c.published.Load()
		if now.life != life {
			return &MovedError{}
		}
		if now.state.Index >= index {
			return nil
		}
		select {
		case <-now.next:
		case <-c.done:
			return c.ended()
		case <-ctx.Done():
			return fmt.Errorf("wait for cluster index %d: %w", index, ctx.Err())
		}
	}
}

// Propose puts p's command into the log and returns what became of it once it is applied here. Propose sets p.At and
// p.Ticket, and the ids of a CreateDatabase that has none. A refused command's error is returned as such.
//
// It goes to the leader, whoever that is. While there is none, or while one follows on another, Propose waits and tries again, as long as nothing was
// decided.
//
// An *UncertainError means that the command may still take effect: repeated with the same RequestID, it does so once. After any other error it did nothing and
// never will: that of ctx, *storage.DiskFullError, fault.TooLarge, *ClosedError, *FailedError, *raft.NoLeaderError when there was no leader until ctx ended.
// A node that is cut off does not wait for the deadline of ctx, and wraps the error in a *NoMajorityError.
//
// An excluded node returns an *ExcludedError. Nodes that were left out of a recovery may still form
// a majority, but whatever they decide is discarded when they rejoin.
func (c *Cluster) Propose(ctx context.Context, p Proposal) (Result, error) {
	if _, announces := p.Command.(state.SetNodeURL); !announces {
		if err := c.Excluded(); err != nil {
			return Result{}, err
		}
	}
	ctx, stop := c.untilCutOff(ctx)
	defer stop()
	if err := c.checkVersion(ctx, p.Command); err != nil {
		return Result{}, err
	}
	result, err := c.proposeUntilDone(ctx, p)
	return result, explainCutOff(ctx, err)
}

// proposeUntilDone tries again for as long as that is safe and ctx lasts.
func (c *Cluster) proposeUntilDone(ctx context.Context, p Proposal) (Result, error) {
	var before error // why the last try did nothing, or may have done something
	for {
		result, err := c.proposeOnce(ctx, p)
		_, open := errors.AsType[*UncertainError](before)
		if _, untried := errors.AsType[*unqueuedError](err); untried && before != nil || open && isUntaken(err) {
			return result, before
		}
		_, noLeader := errors.AsType[*raft.NoLeaderError](err)
		_, uncertain := errors.AsType[*UncertainError](err)
		if !noLeader && (!uncertain || p.RequestID == "" && !planted.Is(planted.RepeatUncertain) || c.IsAlone()) || c.awaitLeader(ctx) != nil {
			if open && noLeader {
				err = before // "nothing was changed" is only true of this try
			}
			return result, err
		}
		if !open || uncertain {
			before = err
		}
	}
}

// isUntaken tells whether err says that the log has not taken a command, which says nothing of an earlier try.
func isUntaken(err error) bool {
	_, full := errors.AsType[*storage.DiskFullError](err)
	_, closed := errors.AsType[*ClosedError](err)
	_, failed := errors.AsType[*FailedError](err)
	return full || closed || failed
}

// unqueuedError reports a proposal that never reached the raft loop, as its ctx ended.
type unqueuedError struct{ error }

// Unwrap returns the error of the ctx.
func (e *unqueuedError) Unwrap() error { return e.error }

// proposeOnce is one try of Propose.
func (c *Cluster) proposeOnce(ctx context.Context, p Proposal) (Result, error) {
	waiting, err := c.prepare(ctx, p)
	if err != nil {
		return Result{}, err
	}
	defer waiting.sealed.Close()
	result, err := c.await(ctx, p, waiting)
	if err != nil || waiting.sealed == nil {
		return result, cmp.Or(err, result.Err)
	}
	opened := values.Result{Outcome: result.Outcome, Err: result.Err}
	if err := waiting.sealed.OpenResult(&opened, p.Command); err != nil {
		return Result{}, fmt.Errorf("read the outcome of %s: %w", p.Command.Type(), err)
	}
	result.Outcome, result.Err = opened.Outcome, opened.Err
	return result, result.Err
}

// await sends waiting to the raft loop, and returns its answer. The error says why there is none.
func (c *Cluster) await(ctx context.Context, p Proposal, waiting *pending) (Result, error) {
	unqueued := func() error { return &unqueuedError{fmt.Errorf("propose %s: %w", p.Command.Type(), ctx.Err())} }
	if ctx.Err() != nil {
		return Result{}, unqueued()
	}
	proposal := &raft.Proposal{Data: waiting.data, MakesRoom: makesRoom(p.Command), Wanted: waiting.begin, Taken: func(term uint64, err error) { c.machine.taken(waiting, term, err) }}
	select {
	case c.proposals <- proposal:
	case <-c.done:
		return Result{}, c.ended()
	case <-ctx.Done():
		return Result{}, unqueued()
	}
	return c.awaitAnswer(ctx, p, waiting)
}

// makesRoom tells whether cmd leads to free space on the disk.
func makesRoom(cmd state.Command) bool {
	switch cmd.(type) {
	case state.DeleteDatabases, state.ConfirmDeletion, state.AbandonRestore:
		return true
	}
	return false
}

// awaitAnswer waits for what becomes of a proposal that the raft loop has.
func (c *Cluster) awaitAnswer(ctx context.Context, p Proposal, waiting *pending) (Result, error) {
	var err error
	select {
	case result := <-waiting.answer:
		return named(result, p), nil
	case <-c.done:
		err = c.ended()
	case <-ctx.Done():
		err = ctx.Err()
	}
	return lastWord(p, waiting, err)
}

// lastWord says what is known of a command whose proposer waits no longer, because of err.
func lastWord(p Proposal, waiting *pending, err error) (Result, error) {
	if waiting.begin() {
		return Result{}, &unqueuedError{fmt.Errorf("propose %s: %w", p.Command.Type(), err)} // the log will not take it any more
	}
	select {
	case result := <-waiting.answer:
		return named(result, p), nil
	default:
		return Result{}, &UncertainError{Command: p.Command.Type(), Cause: err}
	}
}

// named tells an answer of the log, which knows no commands, which one it is about.
func named(r Result, p Proposal) Result {
	if open, ok := r.Err.(*UncertainError); ok { //nolint:errorlint // the machine's own, not one that a command wraps
		r.Err = &UncertainError{Command: p.Command.Type(), Cause: open.Cause}
	}
	return r
}

// begin reports whether the caller is the first to call it: the log, which takes the proposal then, or its proposer, who withdraws it.
func (p *pending) begin() bool { return p.begun.CompareAndSwap(false, true) }

// ended says why the loop has ended. c.done must be closed.
func (c *Cluster) ended() error {
	if c.failed != nil {
		return &FailedError{Cause: c.failed}
	}
	return &ClosedError{}
}

// prepare refuses what cannot be decided in any State, puts time and chance into p, and encodes it.
func (c *Cluster) prepare(ctx context.Context, p Proposal) (*pending, error) {
	if len(p.RequestID) > requestIDBytesMax {
		return nil, &state.InvalidCommandError{Field: "raft-request-id", Why: fmt.Sprintf("is longer than %d bytes", requestIDBytesMax)}
	}
	if cmd, ok := p.Command.(state.CreateDatabase); ok {
		if err := state.ValidateName(cmd.Name); err != nil {
			return nil, err
		}
		p.Command = c.withIDs(cmd)
	}
	if cmd, ok := p.Command.(values.Command); ok {
		if err := values.Check(cmd); err != nil {
			return nil, err
		}
	}
	p.At, p.Ticket = c.now().UTC(), c.newTicket()
	sealed, err := c.seal(ctx, &p)
	if err != nil {
		return nil, err
	}
	data, err := AppendProposal(nil, p)
	if err == nil && len(data) > c.commandBytesMax {
		err = fault.Errorf(fault.TooLarge,
			"the command has %d bytes, the limit is %d (Cluster.MaxSizeOfSingleRaftCommandInMb)",
			len(data), c.commandBytesMax)
	}
	if err != nil {
		sealed.Close()
		return nil, err
	}
	return &pending{ticket: p.Ticket, data: data, answer: make(chan Result, 1), sealed: sealed}, nil
}

// seal seals what p says of an encrypted database. The sealer is nil where there was nothing to seal.
func (c *Cluster) seal(ctx context.Context, p *Proposal) (*values.Sealer, error) {
	about, ok := p.Command.(values.Command)
	if !ok {
		return nil, nil
	}
	d, err := c.State().Find(values.DatabaseOf(about))
	if err != nil && len(c.State().Nodes) > 1 { // it may be one that this node does not know yet, and encrypted
		if err := c.Barrier(ctx); err != nil {
			return nil, err
		}
		d, err = c.State().Find(values.DatabaseOf(about))
	}
	if err != nil {
		return nil, err
	}
	if !d.Encrypted {
		return nil, nil
	}
	sealed, s, err := c.encryption.Seal(d, about)
	p.Command, p.SealedFor = sealed, d.ID
	return s, err
}

// newRand returns a generator for one part of the cluster.
func (c *Cluster) newRand() *rand.Rand {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	return rand.New(rand.NewPCG(c.rand.Uint64(), c.rand.Uint64()))
}

func (c *Cluster) withIDs(cmd state.CreateDatabase) state.CreateDatabase {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	for _, id := range []*string{&cmd.DatabaseID, &cmd.TopologyID, &cmd.ClusterTransactionID} {
		if *id == "" {
			*id = state.NewDatabaseID(c.rand)
		}
	}
	return cmd
}

// newTicket returns a number that no other proposal in the log is likely to have, not even one from before a restart.
func (c *Cluster) newTicket() uint64 {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	return max(c.rand.Uint64(), 1)
}
