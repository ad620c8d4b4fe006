package report

const (
	// BytesMax limits an encoded report and a history table, which are read into memory.
	BytesMax = 2 << 20

	// samplesMax limits the samples of a report, which the board stores in one transaction.
	samplesMax = 5000

	// repetitionsMax limits the values from which a Parser computes one median.
	repetitionsMax = 1000

	// failuresMax limits the failures that a build lists by name. The log has the others.
	failuresMax = 10

	// nameBytesMax limits every string of a report. It is the limit of a time series tag.
	nameBytesMax = 255

	// valueMax keeps the arithmetic of charts far from overflow.
	valueMax = 1e18

	// lineBytesMax is the length at which a Parser truncates a line. Results are much shorter.
	lineBytesMax = 64 << 10
)
