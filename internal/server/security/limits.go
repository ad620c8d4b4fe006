package security

import "time"

const (
	// nameLengthMax limits the names of certificates, API keys, accounts and join tokens. It is the
	// longest common name that X.509 allows (RFC 5280, appendix A.1).
	nameLengthMax = 64
	// recheckInterval is how often the permissions of running requests are rechecked, which limits
	// how long a stream can outlive its caller's permission. A node also polls at this interval
	// during a rotation of the CA, and after it has failed to record its certificate.
	recheckInterval = time.Second
	// renewCheckInterval is how often a node checks whether its certificate is due for renewal.
	renewCheckInterval = time.Minute
	// JoinTokenLifetime is the default lifetime of a join token, and joinTokenLifetimeMax is the
	// longest.
	JoinTokenLifetime    = time.Hour
	joinTokenLifetimeMax = 365 * 24 * time.Hour
	// expiredTokenRetention is how long an expired join token is kept, so that it is rejected as
	// expired rather than unknown.
	expiredTokenRetention = 7 * 24 * time.Hour
	// tokenUsesMax limits the number of nodes that can join with one token, because the token's
	// record lists their keys.
	tokenUsesMax = 1000
	// clockSkewMax is the largest accepted clock difference for a joining node. New certificates
	// are backdated by twice this amount.
	clockSkewMax = 5 * time.Minute
	// joinTimeout limits one attempt to join, and preAuthTimeout limits its steps before the token
	// has been checked.
	joinTimeout    = 40 * time.Second
	preAuthTimeout = 10 * time.Second
	// seedStatusTimeout is how long a seed may take to report its status.
	seedStatusTimeout = 3 * time.Second
	// joinsMax limits the number of join attempts that a node serves concurrently.
	joinsMax = 256
	// dialBackTimeout is how long a joining node may take to respond at its advertised address.
	dialBackTimeout = 3 * time.Second
	// crossSignedMax limits the cross-signed certificates in authority.Chain. A client that trusts
	// only an old CA can still verify the nodes after this many rotations.
	crossSignedMax = 4
	// Nodes start to warn authorityWarnBefore ahead of the CA's expiration, and repeat the warning
	// every authorityWarnInterval.
	authorityWarnBefore   = 365 * 24 * time.Hour
	authorityWarnInterval = 24 * time.Hour
	// retiredAuthoritiesMax is the number of retired CAs that are kept. All of them are sent to a
	// joining node.
	retiredAuthoritiesMax = 32
	// renewAllTimeout is the longest that a request to rotate the CA waits for the nodes to renew
	// their certificates. It does not wait for nodes that are known to be down.
	renewAllTimeout = 5 * time.Second
	// hubAccessesMax limits the sink certificates of one database, so that its administrator cannot
	// use up state.SecurityRecordsMax, which all databases share.
	hubAccessesMax = 5000
	// hubAccessBytesMax limits the size of one HubAccess record, including its certificate and
	// paths, because every snapshot of the cluster state contains all of these records.
	hubAccessBytesMax = 16 << 10
	// issuerHintBytesMax limits the total size of the issuer names in a handshake. If they are
	// larger, none are sent. TLS allows 64 KiB, but some clients accept less.
	issuerHintBytesMax = 12 << 10
)
