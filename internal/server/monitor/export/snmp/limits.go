package snmp

const (
	// requestBytesMax is the size of the largest request. It holds variablesMax typical OIDs.
	requestBytesMax = 8 << 10
	// responseBytesMax is the UDP payload of one Ethernet frame. It avoids fragments, and limits the
	// traffic that a request with a forged source can cause.
	responseBytesMax = 1472
	// responseBytesMin is the size that every manager must accept (RFC 3417, section 3.2).
	responseBytesMin = 484
	// variablesMax limits the variables of a request or a response. More would not fit a response.
	variablesMax = 128

	// The following limits come from the standards.
	oidLengthMax      = 128
	stringBytesMax    = 255
	userBytesMax      = 32
	timeWindowSeconds = 150

	// communityBytesMax is the longest community that gosnmp can encode.
	communityBytesMax = 127
	// retiredNamesMax is how many deleted databases, or deleted indexes of one database, keep their
	// numbers in case they are created again.
	retiredNamesMax = 1024
)
