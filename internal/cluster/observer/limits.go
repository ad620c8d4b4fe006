package observer

import "time"

const (
	// awayElectionTimeouts is the number of election timeouts of silence after which a node is
	// marked away, and its tasks move to other nodes. A node without a leader stops its own tasks
	// earlier, after one election timeout.
	awayElectionTimeouts = 2
	// reportAgeMin is the lower bound for every limit on the age of a report, whatever the settings
	// are. Even the report of a healthy node can be this old, given that it is created once per
	// second, sent once per second, and relayed.
	reportAgeMin = 3 * time.Second
)
