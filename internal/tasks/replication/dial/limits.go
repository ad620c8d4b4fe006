package dial

import "time"

const (
	// attemptTimeout limits an attempt at an address from the connection string, including the
	// login that remote.Client may perform first.
	attemptTimeout = 10 * time.Second
	// learnedAddressTimeout limits an attempt at an address learned from the other cluster. It is
	// short because a firewall may drop all packets to that address.
	learnedAddressTimeout = 3 * time.Second
	// LearnedAddressesMax limits the addresses that a node reports and that a Dialer remembers.
	LearnedAddressesMax = 16
	// textBytesMax limits the length of an address, a database ID or a node tag in a Response.
	// Response.Why may be twice as long.
	textBytesMax = 300
	// versionBytesMax limits how much of a server's version response is read.
	versionBytesMax = 4 << 10
)
