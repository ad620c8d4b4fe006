package raven

import "time"

const (
	// statisticsInterval is the time between two reads of the node and of each database.
	statisticsInterval = 5 * time.Second
	// collectionsInterval is longer, because a database can have thousands of collections.
	collectionsInterval = 30 * time.Second
	// collectionsMax limits the collections that are reported for a database; the largest are kept.
	// Any writer can create collections, and each takes memory in the history.
	collectionsMax = 1000
	// firstSampleTimeout is how long the first request waits for the sources that it has added.
	firstSampleTimeout = time.Second
	// rateWindow is the period over which rates are averaged.
	rateWindow = time.Minute
	// rootLengthMax limits the OID of the alerts, so that each variable fits the smallest response.
	rootLengthMax = 20
)
