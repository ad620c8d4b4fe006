package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options configures Open. FS, Dir, Now, Rand, Logger and Ticks are required.
type Options struct {
	FS     vfs.FS
	Dir    string // directory of the log's storage environment; created if missing
	Now    func() time.Time
	Rand   *rand.Rand // owned by the Cluster after Open
	Logger *slog.Logger
	// Ticks drives Raft's logical clock. A follower starts an election after 10 ticks without a
	// message from the leader. A single-node cluster may use a channel that never ticks.
	Ticks <-chan time.Time
	// Network connects to other nodes. It is nil for a node that never has peers.
	Network transport.Network
	// Authenticator checks the credentials of other nodes. Nil means that nodes have no
	// credentials.
	Authenticator transport.Authenticator
	// Settings holds the settings that should be equal on all nodes. EqualAtJoin names the settings
	// that must be equal for a node to join.
	Settings    map[string]string
	EqualAtJoin []string
	// Build is the product version that this node reports to its peers. VersionMax is the highest
	// cluster version that this node agrees to; 0 means no limit.
	Build      string
	VersionMax int
	// Services lists, by name, the services that other nodes can connect to with Cluster.Dial, in
	// addition to the cluster's own.
	Services map[string]transport.Service
	// HeartbeatIdleTimeout is how long a heartbeat connection may be silent before this node
	// reconnects; 0 means 15 s. A few election timeouts are a good value.
	HeartbeatIdleTimeout time.Duration
	// DiskStalled, if not nil, reports whether this node's disk is stalled. It must not block. A
	// node with a stalled disk hands leadership to another node.
	DiskStalled func() bool
	// StallTimeout is how long a leader's Raft loop may be blocked before the node stops reporting
	// itself as the leader; 0 means forever. The loop shows that it is running only once per tick,
	// so the timeout must span many ticks.
	StallTimeout time.Duration

	// OnApplied, if not nil, is called for each command after this node has applied it. After a
	// restart it is called again for the commands that follow the latest snapshot. It must not
	// block.
	OnApplied func(AppliedCommand)
	// Intercept, if not nil, wraps each call of Propose.
	Intercept Interceptor

	NodeTag string // tag of a node that has no log yet (default A); afterwards the stored tag is used
	NodeURL string // URL of a node that has no log yet; may be empty until a SetNodeURL command

	Encryption values.Encryption // encrypts (seals) the stored values of encrypted databases

	Memory *memory.Budget // of the node; nil means no limit

	CommandBytesMax int // size limit of one command; 0 means 128 MiB
	SnapshotEvery   int // entries applied between snapshots; 0 means 1,024

	// a write or sync that takes longer is reported as slow; 0 means the storage default
	SlowIOAfter          time.Duration
	IgnoreInvalidJournal bool // open despite a corrupt journal, losing everything after the corruption
}

func (o *Options) setDefaults() {
	if o.NodeTag == "" {
		o.NodeTag = "A"
	}
	if o.CommandBytesMax == 0 {
		o.CommandBytesMax = commandBytesDefault
	}
}

// Cluster is this node's part of the cluster: its Raft log, and the State that results from
// applying the log. Its methods are safe for concurrent use.
type Cluster struct {
	logStuck       atomic.Pointer[LogStuckError] // the last failure on a full disk; see LogError
	hasCopiedFiles atomic.Bool                   // see copied_files.go
	diskFullSignal atomic.Pointer[chan struct{}]

	// transactionHolds records the databases whose cluster-wide transactions must stay in the value
	// store; see HoldTransactions.
	transactionHolds transactionHolds

	options         Options
	env             *storage.Env
	store           *raftstore.Store // owned by the Raft loop
	valueStore      *values.Store    // owned by the Raft loop
	valueReader     *values.Reader
	identity        atomic.Pointer[raftstore.Identity]
	address         atomic.Pointer[string] // where other nodes connect to this one
	encryption      values.Encryption
	commandBytesMax int
	now             func() time.Time
	published       atomic.Pointer[publishedState]
	leadership      atomic.Pointer[leaderState]
	elections       electionTracker
	guarantees      guaranteeHistory
	machine         *stateMachine // owned by the Raft loop
	log             *raft.Log     // owned by the Raft loop
	// endEpoch makes the Raft loop stop running the current log and open the next one, when this
	// node joins or leaves a cluster (see log_epoch.go). It is owned by the Raft loop.
	endEpoch         context.CancelFunc
	proposals        chan *raft.Proposal // to the Raft loop; if full, Propose blocks until its ctx ends
	loopCalls        chan func()         // functions for the Raft loop to run; see runOnLoop
	incomingMessages chan []byte         // Raft messages from peers; if full, their connections block
	endpoint         *transport.Endpoint // nil for a node without a network
	gossip           gossipState
	contacts         contactTracker
	stateSize        stateSize
	incarnations     incarnationTracker
	waitingReads     atomic.Int32 // calls of Barrier in progress
	refusals         refusalTracker
	// snapshotTransferID numbers the snapshots that this node receives, so that a transfer can
	// detect that a later one has replaced it. It is owned by the Raft loop.
	snapshotTransferID int64
	proposalDurations  measure.Histogram

	randMu sync.Mutex
	rand   *rand.Rand

	stop context.CancelFunc
	wg   sync.WaitGroup // all goroutines except the Raft loop
	done chan struct{}  // closed when the Raft loop has exited
	// loopErr is the error that stopped the Raft loop, or nil if Close stopped it. It is written
	// before done is closed.
	loopErr error
	close   func() error // calls shutDown once
}

// publishedState is a State together with the channel that signals its successor.
type publishedState struct {
	state   *state.State
	term    uint64        // term of the last log entry applied to state
	epoch   int           // log epoch; indexes of different epochs are unrelated (see log_epoch.go)
	changed chan struct{} // closed when there is a newer State
}

// Result is the result of applying a command.
type Result struct {
	// Index is the index of the command's log entry. For a retried request, it is the index of the
	// first attempt.
	Index uint64
	// Outcomes has one element for each database, or other item such as a node, that the command
	// named, in the same order.
	Outcomes []state.Outcome
	// Outcome is the result of a values.Command, which has no Outcomes. It is zero for other
	// commands.
	values.Outcome
	// Err is the reason why the command was rejected, or nil if it took effect.
	Err error
}

// pendingProposal is a proposal in flight, with the channel on which its proposer waits.
type pendingProposal struct {
	// random number that matches the applied log entry to this proposal; see Proposal.Ticket
	ticket  uint64
	term    uint64 // term in which the log accepted it
	data    []byte
	claimed atomic.Bool    // set when the log accepts the proposal or the proposer withdraws it; see claim
	result  chan Result    // capacity 1, so the Raft loop never blocks on a proposer that has left
	sealer  *values.Sealer // used only by the proposer; nil unless the command was sealed
}

// Open opens the log in o.Dir, or bootstraps a new single-node cluster. It returns once all entries
// that are known to be committed are applied and, in a single-node cluster, this node is the
// leader. Errors: storage errors, *raftstore.CorruptError, *state.DecodeError,
// *state.NewerVersionError, and *state.InvalidCommandError for an invalid tag.
func Open(o Options) (*Cluster, error) {
	o.setDefaults()
	env, truncated, err := openEnv(o)
	if err != nil {
		return nil, fmt.Errorf("open cluster log: %w", err)
	}
	c := &Cluster{
		options: o, env: env, encryption: o.Encryption, commandBytesMax: o.CommandBytesMax, now: o.Now, rand: o.Rand,
		proposals: make(chan *raft.Proposal, raft.ProposalBatchMax), loopCalls: make(chan func(), queuedCallsMax),
		incomingMessages: make(chan []byte, queuedMessagesMax),
		done:             make(chan struct{}),
	}
	c.address.Store(new(string))
	c.leadership.Store(&leaderState{changed: make(chan struct{})})
	ctx, stop := context.WithCancel(context.Background())
	c.stop = stop
	c.close = sync.OnceValue(c.shutDown)
	origin := c.detectCopiedFiles()
	if err := c.openLog(ctx, truncated); err != nil {
		stop()
		c.closeEndpoint()
		return nil, closeOnError(env, fmt.Errorf("open cluster log: %w", err))
	}
	storedRefusals := c.refusals.current.Load()
	go func() {
		defer close(c.done)
		c.loopErr = c.run(ctx)
		if c.loopErr != nil {
			o.Logger.Error("cluster log failed", "err", c.loopErr)
		}
	}()
	if c.endpoint != nil {
		c.wg.Go(func() { c.reconcileMembers(ctx) })
		c.wg.Go(func() { c.saveRefusals(ctx, storedRefusals) })
	}
	if origin != "" {
		c.wg.Go(func() { c.adoptFiles(ctx, origin) })
	}
	c.wg.Go(func() { c.releaseFreeSpace(ctx) })
	return c, nil
}

// openEnv opens the storage environment of the log. truncated reports whether the journal was
// corrupt and everything after the corruption was discarded.
func openEnv(o Options) (env *storage.Env, truncated bool, err error) {
	envOptions := storage.Options{
		KeepFilesOpen: true, // the node must be able to vote while descriptors are short
		FS:            o.FS, Dir: o.Dir, Logger: o.Logger, Now: o.Now, Rand: o.Rand, SlowIOAfter: o.SlowIOAfter,
		DeleteReserveBytesMax: reservedBytesMax, Sparse: true, SavesVersions: true,
	}
	env, err = storage.Open(envOptions)
	if o.IgnoreInvalidJournal && storage.IsInvalidJournal(err) {
		envOptions.IgnoreInvalidJournal, truncated = true, true
		env, err = storage.Open(envOptions)
	}
	return env, truncated, err
}

// closeOnError closes env after the failure err, and returns err. An error from Close is dropped,
// since it adds nothing to err.
func closeOnError(env *storage.Env, err error) error {
	_ = env.Close()
	return err
}

// Close stops the Raft loop and closes the log. Pending proposals fail with a *ClosedError. Further
// calls return the same result as the first.
func (c *Cluster) Close() error { return c.close() }

func (c *Cluster) shutDown() error {
	c.stop()
	c.closeEndpoint()
	<-c.done // wait for the Raft loop first, because it adds goroutines to wg
	c.wg.Wait()
	c.elections.stopStallTimer()
	return c.env.Close()
}

// Tag returns the tag of this node.
func (c *Cluster) Tag() string { return c.identity.Load().Tag }

// NodeID returns this node's instance ID, a GUID that identifies the node independently of its tag.
func (c *Cluster) NodeID() string { return c.identity.Load().Instance }

// RaftID returns this node's Raft ID. The node gets a new one each time it joins a cluster.
func (c *Cluster) RaftID() uint64 { return c.identity.Load().RaftID }

// State returns the latest published State.
func (c *Cluster) State() *state.State { return c.published.Load().state }

// Term returns the term of the last entry that was applied to the latest State.
func (c *Cluster) Term() uint64 { return c.published.Load().term }

// Changed returns the latest State and a channel that is closed when there is a newer one.
func (c *Cluster) Changed() (*state.State, <-chan struct{}) {
	p := c.published.Load()
	return p.state, p.changed
}

// Done returns a channel that is closed when the Raft loop has exited, after Close or a failure of
// the log. The node applies no commands after that.
func (c *Cluster) Done() <-chan struct{} { return c.done }

// LoopError returns the error that stopped the Raft loop. It returns nil while the loop runs, and
// if Close stopped it.
func (c *Cluster) LoopError() error {
	select {
	case <-c.done:
		return c.loopErr
	default:
		return nil
	}
}

// Stats holds statistics of the cluster at one point in time.
type Stats struct {
	Index     uint64 // index of the latest State
	Databases int    // includes databases that are being deleted
	Storage   storage.Stats
}

// Stats returns the current statistics.
func (c *Cluster) Stats() Stats {
	s := c.State()
	return Stats{Index: s.Index, Databases: s.DatabaseCount(), Storage: c.env.Stats()}
}

// publish makes s the latest State and wakes the waiters. Only the Raft loop calls it.
func (c *Cluster) publish(s *state.State, term uint64) {
	previous := c.published.Load()
	c.published.Store(&publishedState{state: s, term: term, epoch: previous.epoch, changed: make(chan struct{})})
	close(previous.changed)
}

// AppliedIndex returns an index that includes every entry whose values the caller has seen. The
// index of State can be lower, because the Raft loop stores the values of a batch before it publishes
// the State. Errors: the error of ctx, *ClosedError, *FailedError.
func (c *Cluster) AppliedIndex(ctx context.Context) (uint64, error) {
	err := c.runOnLoop(ctx, func() {}) // waits for the current batch
	return c.State().Index, err
}

// WaitIndex blocks until this node has applied the log up to index. Errors: the error of ctx,
// *ClosedError, *FailedError, *LogReplacedError.
func (c *Cluster) WaitIndex(ctx context.Context, index uint64) error {
	return c.waitIndexInEpoch(ctx, c.published.Load().epoch, index, nil)
}

// waitIndexInEpoch is WaitIndex for an index of the given log epoch. It returns a *LogReplacedError
// once that epoch has ended, and a *LogStuckError once diskFull, which may be nil, is closed.
func (c *Cluster) waitIndexInEpoch(ctx context.Context, epoch int, index uint64, diskFull <-chan struct{}) error {
	for {
		current := c.published.Load()
		if current.epoch != epoch {
			return &LogReplacedError{}
		}
		if current.state.Index >= index {
			return nil
		}
		select {
		case <-current.changed:
		case <-c.done:
			return c.stoppedError()
		case <-diskFull:
			return c.logStuck.Load()
		case <-ctx.Done():
			return fmt.Errorf("wait for cluster index %d: %w", index, ctx.Err())
		}
	}
}

// newRand returns a separate random generator for one component, seeded from c.rand.
func (c *Cluster) newRand() *rand.Rand {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	return rand.New(rand.NewPCG(c.rand.Uint64(), c.rand.Uint64()))
}

// withRandomIDs returns cmd with random IDs in place of its empty ones.
func (c *Cluster) withRandomIDs(cmd state.CreateDatabase) state.CreateDatabase {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	for _, id := range []*string{&cmd.DatabaseID, &cmd.TopologyID, &cmd.ClusterTransactionID} {
		if *id == "" {
			*id = state.NewDatabaseID(c.rand)
		}
	}
	return cmd
}

// randomNonzero returns a nonzero random number, for use as a proposal's ticket, a Raft ID, a
// session ID or the number of an incarnation. It is unlikely to equal any earlier result, including
// results from before a restart.
func (c *Cluster) randomNonzero() uint64 {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	return max(c.rand.Uint64(), 1)
}
