package observer

import "time"

const (
	// awayElectionTimeouts is the number of election timeouts of silence after which a node is
	// marked away. The node stops its own tasks after one election timeout.
	awayElectionTimeouts = 2
	// reportAgeMin is how old the report of a healthy node can be, given that it is created once
	// per second, sent once per second, and relayed. No setting makes the observer expect a more
	// recent report.
	reportAgeMin = 3 * time.Second
)
