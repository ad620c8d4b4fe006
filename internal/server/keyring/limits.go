package keyring

import "time"

const (
	// masterTextBytesMax limits how much is read from a master key file or program. It covers 44
	// characters and a newline, with enough slack to detect that the content is something else.
	masterTextBytesMax = 1024
	// timeoutDefault is how long the master key program may run by default.
	timeoutDefault = 30 * time.Second
	// retryAfter is how long a failure to fetch the master key is cached, so that the program is
	// not started once for each of a hundred databases.
	retryAfter = 10 * time.Second
)
