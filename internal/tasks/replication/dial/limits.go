package dial

import "time"

const (
	// attemptTimeout bounds the attempt at an address of the connection string, with its login.
	attemptTimeout = 10 * time.Second
	// learnedTimeout is that of an address which the other cluster has told. A firewall may drop all packets to it.
	learnedTimeout = 3 * time.Second
	// LearnedMax bounds the addresses that are told and remembered.
	LearnedMax = 16
	// textBytesMax bounds an address, an ID or a tag that the other side tells.
	textBytesMax = 300
	// versionBytesMax bounds what is read of a server's version.
	versionBytesMax = 4 << 10
)
