package raft

const (
	// ProposalBatchMax limits how many proposals, or received messages, share one durable write. It
	// also limits the number of unacknowledged messages to a follower, and of unacknowledged
	// forwarded proposals. It is a good capacity for the channel that is passed to Run.
	ProposalBatchMax = 256
	// electionTicks is the election timeout in ticks. The leader sends three heartbeats in that
	// time.
	electionTicks = 10
	// diskStallTicks is how long a node with a stalled disk leaves an election to the other nodes.
	// It is also how long such a node keeps leading after a failed round of leadership transfers.
	diskStallTicks = 10 * electionTicks
	// abstainTicks is how long a node that abstains leaves an election to the others while all are running.
	abstainTicks = 8 * electionTicks
	// reasonTicks is how long an event, such as a transfer, counts as the reason for the next
	// leader change (see expectedReason). It covers an election that starts as late as possible,
	// after two election timeouts, and one more election.
	reasonTicks = 4 * electionTicks
	// diskFullRetryTicks is the pause before a Ready that failed on a full disk is retried.
	diskFullRetryTicks = electionTicks
	// messageBytesMax limits the size of the entries in one message, and in one batch that is read
	// from the log.
	messageBytesMax = 4 << 20
	// inflightBytesDefault limits the unacknowledged entries in flight to one follower. They are
	// held in memory for each follower. It also limits a follower's unacknowledged proposals.
	inflightBytesDefault = 64 << 20
	// uncommittedBytesDefault limits the uncommitted entries that a leader accumulates while it has
	// no majority. Further proposals wait.
	uncommittedBytesDefault = 256 << 20
	// On a small node, those two defaults are 1/share of the most that a memory account can hold.
	inflightShare    = 32
	uncommittedShare = 16
	// entryCopies estimates the memory for saving or applying an entry, as a multiple of its size.
	entryCopies = 4
	// checkpointEveryDefault is the number of entries applied between snapshots. Replaying that
	// many entries takes milliseconds.
	checkpointEveryDefault = 1024
	// checkpointBytes causes a checkpoint after fewer entries if they are large, as write sets can be.
	checkpointBytes = 64 << 20
	// tailEntriesMax and tailBytesMax limit the entries that are kept in the log after compaction.
	// A follower that is further behind needs a snapshot.
	tailEntriesMax = 8192
	tailBytesMax   = 64 << 20
	// resendTicks is the number of ticks after which unacknowledged forwarded proposals are sent
	// again.
	resendTicks = 3
	// resendBytesMax limits the proposals that are sent again without a sign that they were lost.
	resendBytesMax = 64 << 10
)
