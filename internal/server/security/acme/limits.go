package acme

import "time"

const (
	// AttemptTimeout limits the duration of one call to Obtain.
	AttemptTimeout = 15 * time.Minute
	// requestTimeout limits one request to the CA, and one DNS lookup.
	requestTimeout = 30 * time.Second
	// responseBytesMax limits a response from the CA. It is far larger than any certificate chain.
	responseBytesMax = 1 << 20
	// namesMax is the number of names that Let's Encrypt allows in one certificate.
	namesMax = 100
	// orderSearchMax limits the search for an order whose response was lost. It bounds both the
	// pages of the account's order list and the orders that are fetched.
	orderSearchMax = 20

	// The interval between polls doubles from pollIntervalFirst up to pollIntervalMax.
	pollIntervalFirst, pollIntervalMax = 100 * time.Millisecond, 5 * time.Second
	// The renewal window (ACME Renewal Information, ARI) is fetched as often as the CA requests,
	// between ariIntervalMin and ariIntervalMax (RFC 9773, section 4.3.2). ariIntervalDefault
	// applies if the CA requests no interval.
	ariIntervalMin, ariIntervalDefault, ariIntervalMax = time.Minute, 6 * time.Hour, 24 * time.Hour
	// After a rate limit error, the client waits as long as the CA requests, up to
	// rateLimitWaitMax. It waits rateLimitWaitDefault if the CA gives no duration.
	rateLimitWaitDefault, rateLimitWaitMax = time.Hour, 7 * 24 * time.Hour
)
