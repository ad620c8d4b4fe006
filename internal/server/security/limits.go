package security

import "time"

const (
	// nameLengthMax is the longest common name that X.509 allows (RFC 5280, appendix A.1).
	nameLengthMax = 64
	// recheckEvery is how long a stream may outlive the permission of its caller.
	recheckEvery = time.Second
	// renewCheckEvery is how often a node looks at the age of its certificate.
	renewCheckEvery = time.Minute
	// TokenLifetime is how long a join token lasts by default, and tokenLifetimeMax at most.
	TokenLifetime    = time.Hour
	tokenLifetimeMax = 365 * 24 * time.Hour
	// tokenKeptFor is how long an expired join token is remembered, so that a refusal can say that it has expired.
	tokenKeptFor = 7 * 24 * time.Hour
	// tokenUsesMax bounds the nodes that join with one token, as it remembers their keys.
	tokenUsesMax = 1000
	// clockSkewMax is how far the clock of a new node may be off. New certificates are backdated by twice as much.
	clockSkewMax = 5 * time.Minute
	// joinTimeout bounds one attempt to join, and strangerTimeout its steps before the token is checked.
	joinTimeout     = 40 * time.Second
	strangerTimeout = 10 * time.Second
	// joinsMax bounds the attempts to join that a node serves at a time.
	joinsMax = 256
	// callBackTimeout is how long a new node may take to answer at its own address.
	callBackTimeout = 3 * time.Second
	// chainMax is through how many rotations a client that knows only an old authority can still verify the nodes.
	chainMax = 4
	// authorityWarnBefore is how long before its end nodes warn of the authority, each authorityWarnEvery.
	authorityWarnBefore = 365 * 24 * time.Hour
	authorityWarnEvery  = 24 * time.Hour
	// retiredMax is how many retired authorities are remembered. A new node is sent them all.
	retiredMax = 32
	// renewAllTimeout is how long an immediate rotation waits for nodes that do not answer.
	renewAllTimeout = 5 * time.Second
	// hubAccessesMax bounds the certificates of sinks in one database, so that its administrator cannot use up those of the cluster.
	hubAccessesMax = 5000
	// hubAccessBytesMax bounds one of them with its paths: each snapshot of the cluster's state has them all.
	hubAccessBytesMax = 16 << 10
	// issuerHintBytesMax bounds the names of issuers in a handshake. With more, none are sent: TLS allows 64 KiB, and some clients take less.
	issuerHintBytesMax = 12 << 10
)
