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
	// concurrentParts is the number of parts of a file that are uploaded at once. It is enough to
	// saturate a link with a long round trip. Parts are streamed, so they take no memory.
	concurrentParts = 4
	// attemptsDefault is the default of Backoff.Attempts.
	attemptsDefault = 6

	// depthMax limits the depth of a listing, in case symbolic links form a cycle.
	depthMax = 16
	// copyBytes is the size of each write to a file in a local folder.
	copyBytes = 128 << 10

	// programOutputBytesMax limits the output of a destination's Script. programTimeoutDefault and
	// programTimeoutMax are the default and the limit of Script.TimeoutInMs.
	programOutputBytesMax = 64 << 10
	programTimeoutDefault = 10 * time.Second
	programTimeoutMax     = 5 * time.Minute
	// credentialsAgeMax is the longest time for which credentials are used before they are renewed,
	// even if they have no expiration time. Temporary credentials last at least 15 minutes.
	credentialsAgeMax = 10 * time.Minute
	// renewalIntervalMin is the minimum time between two renewals of credentials that a refusal
	// triggers. It keeps a target that always refuses some request, such as every Remove, from
	// running its Script on each call.
	renewalIntervalMin = 10 * time.Second
)
