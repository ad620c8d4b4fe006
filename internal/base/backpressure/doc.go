// Package backpressure keeps streams of documents within the node's memory budget (ADR 0168).
//
// A stream runs for long, at the pace of a client or a peer, and any of its items may be huge. So it
// reserves memory for one item or batch at a time (Peak), finishes its earlier batches before it
// waits (Input), and keeps what waits for a connection out of the work pool (Spool).
//
// The package starts no goroutines, and its types are not safe for concurrent use.
package backpressure
