package sso

import (
	"time"
)

const (
	// TokenBytesMax limits a token. It leaves room for several hundred groups.
	TokenBytesMax = 32 << 10
	// MappingsMax limits the mappings of a cluster, all of which each request tests.
	MappingsMax = 1000
	// SessionMax is the longest Studio session.
	SessionMax = 12 * time.Hour
	// RefreshInterval bounds how long a node trusts a key that the provider has withdrawn.
	RefreshInterval = 5 * time.Minute

	// fetchIntervalMin keeps forged tokens from flooding the provider with requests for its keys.
	fetchIntervalMin = time.Second
	requestTimeout   = 5 * time.Second
	responseBytesMax = 1 << 20
	// cachedTokenBytesMax limits the total length of the tokens whose verification is remembered.
	cachedTokenBytesMax = 2 << 20
	// textBytesMax limits names, claims and their values. OpenID Connect has this limit for subjects.
	textBytesMax = 255
)
