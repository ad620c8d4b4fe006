package objstore

import "time"

const (
	// NameBytesMax limits the length of a file name. It leaves space for a folder within the 1,024
	// bytes that S3 and Azure allow.
	NameBytesMax = 768
	// StallTimeoutDefault is how long a connection may transfer nothing while a call waits for it.
	StallTimeoutDefault = time.Minute
	// PartBytesDefault is the size of the parts in which large files are uploaded, and therefore
	// the most data that must be sent again after a lost connection.
	PartBytesDefault = 16 << 20

	// partsMax is S3's limit on the number of parts. Parts grow to stay within it.
	partsMax = 10000
	// concurrentParts is enough to saturate a link with a long round trip. Parts are streamed, so
	// they take no memory.
	concurrentParts = 4
	attemptsDefault = 6

	// depthMax limits the depth of a listing, in case symbolic links form a cycle.
	depthMax = 16
	// copyBytes is the size of each write to a file in a local folder.
	copyBytes = 128 << 10

	programOutputBytesMax = 64 << 10
	programTimeoutDefault = 10 * time.Second
	programTimeoutMax     = 5 * time.Minute
	// credentialsAgeMax is how long credentials without an expiration time are used. Temporary
	// credentials last at least 15 minutes.
	credentialsAgeMax = 10 * time.Minute
	// renewalIntervalMin keeps a target that always refuses some request, such as every Remove,
	// from running the credentials program on each call.
	renewalIntervalMin = 10 * time.Second
)
