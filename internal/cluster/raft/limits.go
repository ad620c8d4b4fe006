package raft

const (
	// ProposalsWaiting is how many proposals share one durable write at most. It is a good capacity for the queue to Run, too.
	ProposalsWaiting = 256
	// electionTicks is the silence, in ticks, after which a follower starts an election; the leader sends heartbeats
	// three times as often.
	electionTicks = 10
	// sickTicks is how long a node whose disk hangs leaves an election to the others, and how long it leads on after nobody has taken over.
	sickTicks = 10 * electionTicks
	// causeTicks is how long a reason waits for the change of the leader that it explains: an election that begins as late as can be, and one more.
	causeTicks = 4 * electionTicks
	// roomTicks is how long a step waits for room on the disk before it is tried again.
	roomTicks = electionTicks
	// messageBytesMax bounds the entries in one message, and in one step that comes from the log.
	messageBytesMax = 4 << 20
	// inflightBytesDefault bounds what is under way to one member that has not answered: it is in memory, for each of them.
	inflightBytesDefault = 64 << 20
	// uncommittedBytesDefault bounds the entries that a leader without a majority collects. Proposals wait then.
	uncommittedBytesDefault = 256 << 20
	// checkpointEveryDefault is how many entries are applied between snapshots: few enough to replay in milliseconds.
	checkpointEveryDefault = 1024
	// tailEntriesMax and tailBytesMax bound what stays of the log behind a snapshot: a member that lacks more needs the snapshot.
	tailEntriesMax = 8192
	tailBytesMax   = 64 << 20
	// passedBytesMax bounds the proposals that were passed on to a leader who has not confirmed them.
	passedBytesMax = 64 << 20
	// repeatTicks is the time, in ticks, after which they are sent again.
	repeatTicks = 3
)
