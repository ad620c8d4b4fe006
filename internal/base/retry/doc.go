// Package retry provides the waiting part of a retry loop: Backoff computes exponentially growing
// delays, Jitter spreads them, and Sleep waits for one unless the context ends first.
// ParseAfterHeader reads the delay that an HTTP server requests.
//
// The loop itself stays with the caller, which knows what is worth another attempt and what to
// report in between. The package has no state and starts no goroutines.
package retry
