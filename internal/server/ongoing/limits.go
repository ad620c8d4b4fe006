package ongoing

import "time"

const (
	// externalSessionsMax bounds the connections of one database on one node with other clusters.
	externalSessionsMax = 2000

	// sessionCheckEvery is how long such a connection may outlive the credentials that it came with.
	sessionCheckEvery = time.Second

	// linkPauseMin and linkPauseMax bound the pause between two attempts to connect. It starts small again after a connection that has lasted linkSettledAfter.
	linkPauseMin     = 200 * time.Millisecond
	linkPauseMax     = 30 * time.Second
	linkSettledAfter = 5 * time.Second

	// connectionTestTimeout bounds the test of a connection string.
	connectionTestTimeout = 20 * time.Second
)
