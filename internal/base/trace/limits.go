package trace

import "time"

const (
	// QueueSpansMax limits the finished spans that wait for the exporter. Further spans are dropped.
	QueueSpansMax = 2048
	// CommitsMax limits the sampled commits that a database remembers.
	CommitsMax = 1024
	// commitAgeMax limits how long after a commit spans are added to its trace. Otherwise a new index
	// or subscription would extend traces that ended days ago.
	commitAgeMax = 10 * time.Minute
	// childrenMax limits the children of a span, so that one bulk insert cannot fill the queue.
	childrenMax = 128
	// valueBytesMax limits the value of an attribute. A longer value is truncated.
	valueBytesMax = 2048
)
