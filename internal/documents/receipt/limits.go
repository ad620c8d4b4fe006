package receipt

import "time"

const (
	// WriterBytesMax limits a writer's name. It is enough for a UUID and a prefix.
	WriterBytesMax = 64

	// ResponseBytesMax limits the response that is stored, and is enough for the response to a
	// batch of about 5,000 puts. A write with a larger response gets a receipt without it, so its
	// retry is still detected.
	ResponseBytesMax = 1 << 20

	// Retention is how long a receipt is kept after its writer's last write. A later retry is
	// applied again.
	Retention = time.Hour
)
