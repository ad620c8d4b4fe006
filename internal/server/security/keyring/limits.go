package keyring

import "time"

const (
	// masterTextBytesMax limits how much is read from a master key file or program. It covers a key
	// in base64, which has 44 characters and a newline, with enough slack to detect that the
	// content is something else.
	masterTextBytesMax = 1024
	// defaultProgramTimeout is how long the master key program may run by default.
	defaultProgramTimeout = 30 * time.Second
	// fetchRetryDelay is how long a failure to fetch the master key is cached, so that a failing
	// program is not started again for every database.
	fetchRetryDelay = 10 * time.Second
)
