package board

import "time"

// These limits bound the size of the database.
const (
	// A report is rejected if it would exceed one of these limits.
	jobsMax     = 32
	metricsMax  = 5000
	subjectsMax = 8 // lines of one chart; the style sheet has as many colors

	// Beyond these limits, the oldest entries are deleted.
	buildsMax = 30  // for each job
	pointsMax = 200 // for each line; a chart is about 300 pixels wide

	// idleMax is how long a job or metric is retained after the last report that mentions it.
	idleMax = 180 * 24 * time.Hour
)

// These limits bound the memory of the process.
const (
	chartsPerPage = 24
	viewersMax    = 16 // open event streams
	pagesMax      = 8  // concurrent requests for the page
	uploadsMax    = 4  // reports that are being decoded or are waiting to be stored

	// writeTimeout disconnects a browser that has stopped reading.
	writeTimeout = 30 * time.Second
)
