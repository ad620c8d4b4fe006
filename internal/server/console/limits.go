package console

import "time"

// These limits allow a script to visit every index of a large node. All other limits are the
// defaults of package script.
const (
	stepsMax    = 1_000_000
	callsMax    = 1024
	durationMax = 10 * time.Second

	// responseBytesMax limits the total size of the responses that a script reads. They stay in
	// memory until it ends, and do not count toward the engine's memory limit.
	responseBytesMax = 32 << 20
)
