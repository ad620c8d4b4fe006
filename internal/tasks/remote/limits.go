package remote

import "time"

const (
	// responseBytesMax limits how much of an error or login response is read.
	responseBytesMax = 64 << 10
	// messageBytesMax limits how much of another server's message an error quotes.
	messageBytesMax = 600
	// loginAttemptsMax limits the login requests that are sent to obtain one token. A request must
	// be repeated if the node has rotated its public key since the client fetched that key.
	loginAttemptsMax = 3
	// handshakeTimeout limits the TLS handshake.
	handshakeTimeout = 10 * time.Second
	// tokenRenewAfter is how long a token is used. Tokens are valid for 30 minutes.
	tokenRenewAfter = 20 * time.Minute
)
