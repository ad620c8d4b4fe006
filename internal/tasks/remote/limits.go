package remote

import "time"

const (
	// responseBytesMax bounds what is read of a refusal or of a login.
	responseBytesMax = 64 << 10
	// messageBytesMax bounds what an error quotes of another server.
	messageBytesMax = 600
	// loginAttemptsMax allows for a node that replaces its login key just then.
	loginAttemptsMax = 3
	// handshakeTimeout bounds that of TLS.
	handshakeTimeout = 10 * time.Second
	// tokenUse is how long a token is used, of the 30 minutes that it lasts.
	tokenUse = 20 * time.Minute
)
