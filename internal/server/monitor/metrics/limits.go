package metrics

import "time"

const (
	// LabelsMax is the largest number of labels of a metric.
	LabelsMax = 4
	// HistoryInterval is the usual time between two samples of a History.
	HistoryInterval = 5 * time.Second
	// HistoryAgeMax is how long a History keeps samples. It is a little more than the half hour
	// that the longest alert rule and the charts cover.
	HistoryAgeMax = 31 * time.Minute
	// RecentPeriod is the part of a History that the routes of a database or subscription return.
	RecentPeriod = 5 * time.Minute
	// NoteBytesMax bounds a note, which may quote an error of any length.
	NoteBytesMax = 1024
)
