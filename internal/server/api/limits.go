package api

import "time"

// Limits of requests and responses.
const (
	// multiGetCountMax is the maximum number of requests in one multi_get. A client session sends
	// at most a few dozen.
	multiGetCountMax = 1024
	// retryAfterSeconds is the Retry-After value for a database that is being compacted or
	// restored. Compacting a small database takes less time; a large one takes minutes.
	retryAfterSeconds = "5"
	// abandonCheckAfter is the wait for admission after which a request checks whether its client is
	// still connected. The check takes a system call, and clients rarely give up sooner.
	abandonCheckAfter = 250 * time.Millisecond
	// autoDrainBytes is the size below which net/http discards an unread body by itself.
	autoDrainBytes = 256 << 10
	// messageBytesMax limits the message of an error, which may quote the body. A response has three copies.
	messageBytesMax = 256 << 10
)
