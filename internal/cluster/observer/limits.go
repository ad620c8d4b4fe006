package observer

import "time"

const (
	// awayElections is after how many election timeouts of silence a node is away. It stops its own tasks after one.
	awayElections = 2
	// reportAgeMin is how old the report of a healthy node can be: it is made each second, sent each second, and passed on. No setting makes the observer expect a newer one.
	reportAgeMin = 3 * time.Second
)
