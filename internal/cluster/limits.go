package cluster

import "time"

const (
	// reservedBytesMax is the space in the log's data file that is reserved for deleting databases
	// when the disk is full. Each deletion takes a few hundred bytes.
	reservedBytesMax = 256 << 10
	// requestIDBytesMax limits the length of a request ID. A GUID has 36 bytes.
	requestIDBytesMax = 256
	// A command of at least reservedProposalBytesMin raises its account to proposalCopies times its size:
	// it is parsed, encoded, sent to each follower, saved, decoded and applied.
	reservedProposalBytesMin = 256 << 10
	proposalCopies           = 12
	// The encoded state may take 1/stateShare of the node's memory, but at least stateLimitBytesMin. A
	// checkpoint makes several copies of it.
	stateShare         = 16
	stateLimitBytesMin = 32 << 20
	// commandBytesDefault is the default of Options.CommandBytesMax. A larger command would block
	// the log for too long.
	commandBytesDefault = 128 << 20
	// encodedCommandBytesMax is the largest command that fits into transport.MessageBytesMax.
	encodedCommandBytesMax = 256 << 20
	// queuedCallsMax and queuedMessagesMax are the capacities of the Raft loop's queues. Senders
	// block when a queue is full.
	queuedCallsMax    = 16
	queuedMessagesMax = 1024
	// queuedBytesMax limits the queued Raft messages, apart from the last one of each connection.
	queuedBytesMax = 16 << 20
	// promotionLagMax is how many entries a learner may lag behind and still be promoted to voter.
	// A learner can catch up on that many entries quickly.
	promotionLagMax = 1000
	// reconcileInterval is the interval at which reconcileMembers checks the membership. It is also
	// the pause before a proposal, or a step of a membership change, is tried again.
	reconcileInterval = 100 * time.Millisecond
	// contactInterval is the interval between attempts to contact a node that does not respond, and
	// the timeout of each attempt.
	contactInterval = time.Second
	// removalNoticesMax is how many times the leader tries to notify a removed node. A node that is
	// down learns of its removal when it comes back and contacts the others.
	removalNoticesMax = 5
	// memberChangeTimeout limits a membership change that another node has forwarded, or that
	// reconcileMembers makes.
	memberChangeTimeout = 15 * time.Second
	// majorityTimeout is how long a request waits on a node that is partitioned from the majority.
	// It is long enough to reconnect when the other nodes have just come back.
	majorityTimeout = 3 * time.Second
	// readsWithoutMajorityMax is how many linearizable reads wait on such a node. Further reads fail
	// at once, except for background work, which has no deadline.
	readsWithoutMajorityMax = 1024
	// refusalGrace is how long an inconclusive refusal, which may be the refusing member's own
	// fault, must last before it counts toward excluding this node (see exclusion.go). The delay is
	// needed because a node that restarts after a power cut is refused until its old connections
	// have timed out.
	refusalGrace = 5 * time.Second
	// heartbeatPollInterval is the interval at which the leader checks which nodes have responded,
	// before a membership change.
	heartbeatPollInterval = 10 * time.Millisecond
	// pingTimeout is how long Ping waits for a node to respond. The checks before a promotion and
	// before an upgrade wait as long, and a quorumCheck waits at least as long.
	pingTimeout = 2 * time.Second

	// guaranteeStatesMax bounds the states that wait for TakeGuaranteeStates. Each change adds two,
	// and the server takes them within a fraction of a second.
	guaranteeStatesMax = 1024
	// loopCallTimeout is how long Cluster.Peers waits for the Raft loop, which is blocked while the
	// disk is stalled.
	loopCallTimeout = time.Second
	// stallRecoveryTicks is how many ticks a leader's Raft loop must run after a stall before the
	// node reports itself as the leader again. It is just over two election timeouts of 10 ticks.
	// Within that time, a leader that was replaced has seen a newer term, or has stepped down
	// because no majority responds to it (the Raft library's CheckQuorum).
	stallRecoveryTicks = 21
	// leaderChangesMax is how many leader changes are kept for callers of LeaderChanges.
	leaderChangesMax = 64
	// votersMax limits the number of voters. More voters make commits slower and hardly safer.
	// Further nodes stay learners, with the role state.Promotable, until a voter leaves.
	votersMax = 7
)

const (
	// releaseInterval is how often the free space of the log's file is returned to the disk, which takes a
	// sync. releaseRetryInterval applies while more is left.
	releaseInterval      = 30 * time.Second
	releaseRetryInterval = 2 * time.Second
	// diskReportAgeMax is how long a node's report of its free disk space counts.
	diskReportAgeMax = 30 * time.Second
)
