// Package throttle delays callers whose logins keep failing. It counts failures both by source
// address and by the name that a caller tries.
//
// The package does not know which names exist, so its delays cannot reveal that. It uses bounded
// memory, and starts no goroutines. Each node counts failures independently.
package throttle
