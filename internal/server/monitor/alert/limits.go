package alert

import "time"

const (
	// ClearAfter is how long a condition must be false before its alert is cleared, so that a
	// flapping condition raises one alert.
	ClearAfter = 10 * time.Second
	// CrashWindow is the period in which CrashLoop counts unclean starts.
	CrashWindow = 15 * time.Minute
	// HintLifetime is how long a hint lasts after its latest example.
	HintLifetime = time.Hour
	// ExamplesMax is the number of examples that a hint keeps.
	ExamplesMax = 16
	// TextBytesMax limits the text of an alert or example, which may quote an error of any length.
	TextBytesMax = 600

	// startGrace is how long a node that has just started or joined may take to find its peers and
	// a leader before the holds begin.
	startGrace = 10 * time.Second
)
