package antientropy

import "time"

const (
	// A range ends after rangeIDsMax IDs or rangeBytesMax bytes, which limits the age of its snapshot.
	rangeIDsMax   = 2048
	rangeBytesMax = 8 << 20
	// suspectsMax is the number of IDs that share the waits for replication.
	suspectsMax = 8192
	// roundsMax limits the attempts to compare an ID that keeps changing.
	roundsMax = 5
	// DifferencesMax limits the differences that a Report lists. All are counted and repaired.
	DifferencesMax = 10_000
	// resendRowsMax limits the rows of counters and time series in one transaction of a repair.
	resendRowsMax = 256
	// deliveryTimeout limits a wait for replication.
	deliveryTimeout = time.Minute
	// requestTimeout limits any request. One can read or resend all time series of a document.
	requestTimeout = 10 * time.Minute
)
