package export

import "time"

const (
	// ClassicExponentMin and ClassicExponentMax give the buckets of a classic histogram: one ends at
	// each power of two seconds in this range. Every bucket costs a series in the scraper.
	ClassicExponentMin = -12
	// ClassicExponentMax is the exponent of the last finite bucket.
	ClassicExponentMax = 4
	// histogramSeries is the number of series of a classic histogram: its finite buckets, the
	// infinite bucket, the sum and the count.
	histogramSeries = ClassicExponentMax - ClassicExponentMin + 1 + 3

	// tokenBytesMin is the length of the shortest token. A correct token is never throttled, so it
	// must be too long to guess.
	tokenBytesMin = 16
	// tokenFileBytesMax limits a token file. It leaves room for dozens of tokens.
	tokenFileBytesMax = 4096
	// tokenAgeMax is how long tokens are used before their file is read again.
	tokenAgeMax = time.Second
	// tokenReadTimeout is how long requests wait for that read before they use the previous tokens.
	tokenReadTimeout = 250 * time.Millisecond
)
