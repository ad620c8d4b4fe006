package ongoing

import "time"

const (
	// externalSessionsMax bounds the number of connections with other clusters, per database and
	// node.
	externalSessionsMax = 2000

	// sessionCheckInterval is how often the credentials of a connection with another cluster are
	// checked, and thus how long the connection may outlive them.
	sessionCheckInterval = time.Second

	// reconnectBackoffMin and reconnectBackoffMax bound the delay between two attempts to connect.
	// The delay is reset after a connection that has lasted backoffResetAfter.
	reconnectBackoffMin = 200 * time.Millisecond
	reconnectBackoffMax = 30 * time.Second
	backoffResetAfter   = 5 * time.Second

	// connectionTestTimeout bounds the duration of Service.TestConnection.
	connectionTestTimeout = 20 * time.Second
)
