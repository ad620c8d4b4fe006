package target

import "time"

const (
	// NameBytesMax leaves room for a folder in the 1,024 bytes that S3 and Azure allow.
	NameBytesMax = 768
	// StallDefault is how long a connection may move no byte while a call waits for it.
	StallDefault = time.Minute
	// PartBytesDefault is the most that a lost connection costs: larger files are uploaded in parts.
	PartBytesDefault = 16 << 20

	// partsMax is the limit of S3. Parts grow to stay within it.
	partsMax = 10000
	// partsAtOnce fills a link with a long round trip. Parts are streamed, so they take no memory.
	partsAtOnce     = 4
	attemptsDefault = 6

	// depthMax ends the listing of folders that link to each other.
	depthMax = 16
	// copyBytes is the unit in which a folder is written.
	copyBytes = 128 << 10

	programOutputBytesMax = 64 << 10
	programTimeoutDefault = 10 * time.Second
	programTimeoutMax     = 5 * time.Minute
	// credentialsAgeMax is how long credentials without a stated end are used. Temporary ones last at least 15 minutes.
	credentialsAgeMax = 10 * time.Minute
	// renewalPause keeps a target that refuses for good, such as every Remove, from starting a program for each call.
	renewalPause = 10 * time.Second
)
