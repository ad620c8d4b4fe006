package transform

import (
	"time"

	"github.com/rookerydb/rookery/internal/query/script"
)

// Beyond these bounds a document fails.
const (
	// stepsMax and timeMax bound one run of a script. No write waits for it, so they are higher than those of a patch.
	stepsMax = 1_000_000
	timeMax  = 10 * time.Second
	// callsMax bounds the calls that read the database, such as load.
	callsMax = 16 << 10
	// rowsMax and rowBytesMax bound what one document becomes: the calls of loadTo, and the JSON of them all.
	rowsMax     = 64 << 10
	rowBytesMax = 64 << 20
	// entriesMax bounds the entries of a time series that are read at once: some 60 MB.
	entriesMax = 1 << 20
	// targetBytesMax bounds the name of a table, collection, topic and the like.
	targetBytesMax = 255
)

// keptBytesMax is how much scratch memory stays for the next document.
const keptBytesMax = 1 << 20

var scriptLimits = script.Limits{Steps: stepsMax, Time: timeMax, HostCalls: callsMax, ResultBytes: rowBytesMax, MemoryBytes: 2 * rowBytesMax}
