package transform

import (
	"time"

	"github.com/rookerydb/rookery/internal/query/script"
)

// A document fails if it exceeds any of these limits.
const (
	// stepsMax and timeMax limit one run of a script. They are higher than the limits for a patch,
	// because no write waits for the script.
	stepsMax = 1_000_000
	timeMax  = 10 * time.Second
	// hostCallsMax limits the calls of host functions in one run, such as load(). The rows that
	// loadTo emits count toward rowsMax instead.
	hostCallsMax = 16 << 10
	// rowsMax and outputBytesMax limit the output for one document: the number of loadTo calls, and
	// the total size of their JSON.
	rowsMax        = 64 << 10
	outputBytesMax = 64 << 20
	// entriesMax limits the time series entries that are read at once, to about 60 MB.
	entriesMax = 1 << 20
	// memoryWaitMax limits the wait of a script for memory. The task then starts its batch again.
	memoryWaitMax = 30 * time.Second
	// targetBytesMax limits the name of a target, such as a table, a collection or a topic.
	targetBytesMax = 255
)

// scratchBytesMax limits the scratch memory that is kept for the next document.
const scratchBytesMax = 1 << 20

var scriptLimits = script.Limits{
	Steps: stepsMax, Time: timeMax, HostCalls: hostCallsMax, ResultBytes: outputBytesMax, MemoryBytes: 2 * outputBytesMax,
}
