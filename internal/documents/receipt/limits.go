package receipt

import "time"

const (
	// WriterBytesMax is the longest name of a writer: room for a UUID and a prefix.
	WriterBytesMax = 64

	// ResponseBytesMax is the largest response that is kept: that of about 5,000 puts. A larger write is still recognised.
	ResponseBytesMax = 1 << 20

	// Retention is how long a receipt stays after its writer's last write. A later retry is applied again.
	Retention = time.Hour
)
