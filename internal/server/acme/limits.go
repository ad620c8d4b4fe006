package acme

import "time"

const (
	// AttemptTimeout bounds one call of Obtain.
	AttemptTimeout = 15 * time.Minute
	// requestTimeout bounds one request to the authority, and one DNS lookup.
	requestTimeout = 30 * time.Second
	// responseBytesMax is far above a chain of certificates.
	responseBytesMax = 1 << 20
	// namesMax is what Let's Encrypt allows in one certificate.
	namesMax = 100
	// searchedMax is how many pages of the account's orders, and how many of these, are read to find one whose response was lost.
	searchedMax = 20

	// The pause between two looks at something in progress doubles from the first of these to the second.
	pollFirst, pollMax = 100 * time.Millisecond, 5 * time.Second
	// The authority is asked for the renewal window as often as it wants, within these bounds (RFC 9773, 4.3.2).
	askShortest, askDefault, askMax = time.Minute, 6 * time.Hour, 24 * time.Hour
	// A rate limit is obeyed as long as the authority says, within these bounds.
	limitedDefault, limitedMax = time.Hour, 7 * 24 * time.Hour
)
