package security

import "time"

const (
	// nameLengthMax is the longest common name that X.509 allows (RFC 5280, appendix A.1).
	nameLengthMax = 64
	// recheckEvery is how long a stream may outlive the permission of its caller.
	recheckEvery = time.Second
	// renewCheckEvery is how often a node looks at the age of its certificate.
	renewCheckEvery = time.Minute
	// issuerHintBytesMax bounds the names of issuers in a handshake. With more, none are sent: TLS allows 64 KiB, and some clients take less.
	issuerHintBytesMax = 12 << 10
)
