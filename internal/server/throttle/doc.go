// Package throttle slows down callers whose logins keep failing, by their address and by the name that they try.
//
// It does not know which names exist, so its delays cannot reveal that. Its memory is bounded, it starts no goroutine, and each node counts for itself.
package throttle
