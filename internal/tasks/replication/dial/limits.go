package dial

import "time"

const (
	// attemptTimeout limits an attempt at an address from the connection string, including the
	// login that remote.Client may perform first.
	attemptTimeout = 10 * time.Second
	// learnedTimeout limits an attempt at an address learned from the other cluster. It is short
	// because a firewall may drop all packets to that address.
	learnedTimeout = 3 * time.Second
	// LearnedMax limits the addresses that a node reports and that a Dialer remembers.
	LearnedMax = 16
	// textBytesMax limits the length of an address, a database ID or a node tag in a Response.
	// Response.Why may be twice as long.
	textBytesMax = 300
	// versionBytesMax limits how much of a server's version response is read.
	versionBytesMax = 4 << 10
)
