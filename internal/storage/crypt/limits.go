package crypt

import "math"

// Limits of the package.
const (
	// flushesMax limits the number of flushes since the environment was last opened, so that the
	// flush counter in the nonce cannot wrap.
	flushesMax = math.MaxUint32
	// scratchBytesMax is the largest scratch buffer that is kept for reuse. Longer overflow runs
	// and records are rare.
	scratchBytesMax = 1 << 20
)
