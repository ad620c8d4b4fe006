package membership

import "time"

const (
	// transferRetryElectionTimeouts is the number of election timeouts between two attempts of a
	// draining leader to transfer leadership. The cluster commits nothing during an attempt.
	transferRetryElectionTimeouts = 3

	// drainCheckTimeout is how long a draining node waits for the other members to catch up before
	// it reports that they lag.
	drainCheckTimeout = 2 * time.Second

	// drainQuietPeriod is how long a draining node must have received no writes from clients before
	// it is safe to stop.
	drainQuietPeriod = 2 * time.Second

	// downDetectionDelay is the time, in addition to the idle timeout of its connections, until a
	// stopped node counts as unreachable.
	downDetectionDelay = 3 * time.Second

	// nodeInfoBytesMax bounds the NodeInfo that is read from another node.
	nodeInfoBytesMax = 64 << 10

	// announceRetryInterval is the time between a node's attempts to announce its address.
	announceRetryInterval = 2 * time.Second

	// peerPollInterval is how often a caller that waits for other nodes checks whether they are
	// reachable. It is also the time between the steps of RunDrain.
	peerPollInterval = 200 * time.Millisecond

	// replicaPollInterval is how often a draining node checks whether other replicas have its last
	// writes.
	replicaPollInterval = 20 * time.Millisecond

	// compareInterval is how often the settings and builds of the nodes are compared.
	compareInterval = time.Second
)
