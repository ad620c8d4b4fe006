package server

import "time"

const (
	// dirNameBytesMax bounds the name of a database's directory; most file systems allow 255 bytes.
	dirNameBytesMax = 200
	// newDatabaseBytes is the room that a new database must find on the disk: twice what its files take.
	newDatabaseBytes = 1 << 20
	// ticksPerElection is how many ticks of the cluster's clock make an election timeout.
	ticksPerElection = 10
	// retryEvery is how often a database that could not be opened is tried again, when the reason may pass by itself:
	// a full disk, or a reader of before that still has the files.
	retryEvery = 2 * time.Second
	// unlockRetryEvery is how often work on the files of a closed database looks whether its last reader has gone.
	unlockRetryEvery = 50 * time.Millisecond
	// unlockRetriesMax bounds that wait, to two minutes: no request should read longer.
	unlockRetriesMax = 2400
	// transactionsLookEvery is how often rows of cluster-wide transactions are looked for: those that no request waits for are written then, and
	// those that were written go.
	transactionsLookEvery = 2 * time.Second
	// transactionsBytes and transactionsMax bound the cluster-wide transactions that are written together.
	transactionsBytes = 8 << 20
	transactionsMax   = 1024
	// memoryLookEvery is how often memory is looked at: a second is quick for a machine that fills up, and costs some
	// hundredths of a thousandth of a processor.
	memoryLookEvery = time.Second
	// momentEvery is how often the state of the process is written down for those who look later, and momentsMax how many of these are kept: half an hour, in 40 KB.
	momentEvery = 5 * time.Second
	momentsMax  = 360
	// historyKept is how long the samples of databases and subscriptions are kept, and historySamplesMax how many those are, whatever the clock does: 5 KB for a busy database.
	historyKept       = 5 * time.Minute
	historySamplesMax = int(historyKept/momentEvery) + 1
	// historyLagTimeMax is how long one round of samples counts the lag of subscriptions: 2% of a core. Those that come later have a gap.
	historyLagTimeMax = 100 * time.Millisecond
	// tellEvery is how often a node tells the others how it is.
	tellEvery = time.Second
	// stuckAfter is how long a look at the databases may take until the disk is said to hang.
	stuckAfter = 5 * time.Second
	// slowShownFor is how long a slow disk operation stays a problem.
	slowShownFor = 5 * time.Minute
	// silentRounds is how many rounds a node of a small cluster may stay unheard of; where there are twice as many, one more.
	silentRounds = 3
	// watchPause is how long after a decision of the cluster it is looked at for events: thousands a second cost ten looks.
	watchPause = 100 * time.Millisecond
	// cutRounds is for how many rounds a node that is up must be out of reach until the link counts as cut. One that has just restarted is reached before.
	cutRounds = 3
	// pulseSilence is after how many election timeouts without a word another node is connected to anew.
	pulseSilence = 3
	// handOverLookEvery is how often a copy that is to be deleted looks whether others have all that it has: mostly they have it at once.
	handOverLookEvery = 20 * time.Millisecond
	// peersLookEvery is how often who waits for other nodes looks whether they can be reached.
	peersLookEvery = 200 * time.Millisecond
	// offerLeadAfter is after how many election timeouts a draining leader tries again to hand over: during each try the cluster decides nothing.
	offerLeadAfter = 3
	// drainLookFor is how long a draining node waits for its members before it says that they lag.
	drainLookFor = 2 * time.Second
	// drainQuietFor is how long no client must have written to a draining node.
	drainQuietFor = 2 * time.Second
	// downNoticedAfter is how long it takes, besides the silence of its connections, until a node that has stopped counts as unreachable.
	downNoticedAfter = 3 * time.Second
	// keyWait is how long a new replica of an encrypted database waits for its key, before it reports that it has none and tries again later.
	keyWait = 5 * time.Second
	// taskEventsMax is of how many tasks the same is told one by one: thousands of subscriptions would push all else out of the event log.
	taskEventsMax = 8
	// ownerWait is how long the owner of subscriptions may take to tell how they stand.
	ownerWait = 2 * time.Second
	// pinWait is how long retention waits for a restore that is still listing its target.
	pinWait = 5 * time.Second
	// pinAwayMax is how long a node that is away postpones retention. A lost node must not fill the targets.
	pinAwayMax = time.Hour
	// lagTimeMax is how long a node counts lag for one list of tasks; well below ownerWait.
	lagTimeMax = time.Second
	// subscriptionTriesMax is how often a change of a subscription is tried while others change it too.
	subscriptionTriesMax = 8
	// backupProblemStays is how long unprotected writes stay a problem after they are safe, so that a target which is just too slow does not flood the logs.
	backupProblemStays = time.Minute
	// unprovenLookEvery is how often, and how long after the start first, databases without a proven backup are looked for. The same ones are told of every unprovenTellEvery.
	unprovenLookEvery = time.Hour
	unprovenTellEvery = 24 * time.Hour
	// unprovenNamesMax is how many of them one warning names.
	unprovenNamesMax = 5
	// provingMax is how long a backup that runs, or waits for its turn, puts off the warning that the last proven one is too old.
	provingMax = 24 * time.Hour
	// trialWait is how long the test of a backup target may take, and trialTimes how many due times of a schedule it shows.
	trialWait  = 20 * time.Second
	trialTimes = 5
	// externalSessionsMax bounds the connections of one database on one node with other clusters.
	externalSessionsMax = 2000
	// sessionCheckEvery is how long such a connection may outlive the credentials that it came with.
	sessionCheckEvery = time.Second
	// linkPauseMin and linkPauseMax bound the pause between two attempts to connect. It starts small again after a connection that has lasted linkSettledAfter.
	linkPauseMin     = 200 * time.Millisecond
	linkPauseMax     = 30 * time.Second
	linkSettledAfter = 5 * time.Second
	// infoBytesMax bounds what another node says of itself.
	infoBytesMax = 64 << 10
)

// connectionTestTimeout bounds the test of a connection string.
const connectionTestTimeout = 20 * time.Second
