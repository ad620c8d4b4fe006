package cluster

import "time"

const (
	// keptBytesMax is the room in the log's data file that is kept for deletions of databases on a full disk: each takes a few hundred bytes.
	keptBytesMax = 256 << 10
	// requestIDBytesMax bounds a request id; a GUID has 36.
	requestIDBytesMax = 256
	// commandBytesDefault bounds one command in the log when Options says nothing: more would hold up the log for long.
	commandBytesDefault = 128 << 20
	// callsWaiting and messagesWaiting are how much may wait for the raft loop; more waits with whoever brings it.
	callsWaiting    = 16
	messagesWaiting = 1024
	// catchingUpEntries is how many entries a node may lack to begin voting: it gets them in a moment.
	catchingUpEntries = 1000
	// memberStep is the time between two looks at the members.
	memberStep = 100 * time.Millisecond
	// adoptEvery is the time after which a node that does not answer is asked again to join.
	adoptEvery = time.Second
	// tellMost is how often a removed node is told so. One that is not there hears it when it comes back and asks for the others.
	tellMost = 5
	// changeTimeout bounds a change of members that another node has asked for.
	changeTimeout = 15 * time.Second
	// majorityWait is how long a request waits on a node that is cut off: enough to reconnect when the others have just come back.
	majorityWait = 3 * time.Second
	// refusalGrace is how long a member must refuse this node without proof before that counts. A node
	// that restarts after a power cut is refused until its old connections have timed out.
	refusalGrace = 5 * time.Second
	// heartbeatPoll is the interval at which the leader checks who has responded before a membership change.
	heartbeatPoll = 10 * time.Millisecond
	// pingTimeout is how long Ping waits for a node.
	pingTimeout = 2 * time.Second
	// loopPatience is how long a look at the raft loop waits for it: it stands still while the disk hangs.
	loopPatience = time.Second
	// stalledTicks is how long a leader that stood still runs until it calls itself the leader again: within two election timeouts it has heard of a
	// newer term, or has missed its majority.
	stalledTicks = 21
	// leaderChangesMax is how many changes of the leader are kept for whoever polls them.
	leaderChangesMax = 64
	// votersMax is how many nodes vote at most: more make decisions slower, and hardly safer. Others stay as they are until one goes.
	votersMax = 7
)
