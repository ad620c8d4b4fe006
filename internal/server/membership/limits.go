package membership

import "time"

const (
	// offerLeadAfter is after how many election timeouts a draining leader tries again to hand over: during each try the cluster decides nothing.
	offerLeadAfter = 3

	// drainLookFor is how long a draining node waits for its members before it says that they lag.
	drainLookFor = 2 * time.Second

	// drainQuietFor is how long no client must have written to a draining node.
	drainQuietFor = 2 * time.Second

	// downNoticedAfter is how long it takes, besides the silence of its connections, until a node that has stopped counts as unreachable.
	downNoticedAfter = 3 * time.Second

	// infoBytesMax bounds what another node says of itself.
	infoBytesMax = 64 << 10

	// retryEvery is how often a node retries to announce its address.
	retryEvery = 2 * time.Second

	// peersLookEvery is how often a caller that waits for other nodes checks whether they are reachable.
	peersLookEvery = 200 * time.Millisecond

	// replicaPollEvery is how often a draining node checks whether other replicas have its last writes.
	replicaPollEvery = 20 * time.Millisecond

	// compareEvery is how often the settings and builds of the nodes are compared.
	compareEvery = time.Second
)
